package aof

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
)

// Damage says where a file cannot be understood, and why.
type Damage struct {
	Offset int64 // of the command that is broken
	// Good is the offset behind the last command that is whole and, if it belongs to a
	// transaction, has its EXEC before it.
	Good int64
	// Truncated: the file ends too early; nothing in it is wrong.
	Truncated bool
	Reason    string
}

func (d *Damage) Error() string { return fmt.Sprintf("at offset %d: %s", d.Offset, d.Reason) }

// Reader takes a file of commands apart, without running them.
type Reader struct {
	r    io.Reader
	size int64 // offset at which the file ends
	torn int64 // from there on damage is what a loss of power has left

	buf  []byte // read; buf[at:] is not used yet
	at   int
	base int64 // offset of buf[0] in the file

	failed error // of r
	good   int64
	multi  bool
	here   Place // of at, in the history of replication; ID "": unknown
	place  Place // of good
	times  func(unix int64) (more bool)
	each   func(command []byte, at Place)
}

// readAtLeast is how much is asked for at once.
const readAtLeast = 256 << 10

// NewReader reads a file from offset at on, where a command begins, to t.End. r stands
// at that offset.
func NewReader(r io.Reader, at int64, t Tail) *Reader {
	return &Reader{r: r, size: t.End, torn: t.Synced, base: at, good: at}
}

// Times sets a function that is told of each annotation of a time, in unix seconds;
// when it returns false the file ends there.
func (r *Reader) Times(f func(unix int64) (more bool)) { r.times = f }

// Commands sets a function that Next calls with each command and the place before it. During the call, Offset is the
// beginning of the command.
func (r *Reader) Commands(f func(command []byte, at Place)) { r.each = f }

// Good is the offset behind the last command that is whole, with its transaction.
func (r *Reader) Good() int64 { return r.good }

// InMulti reports whether the last command that was read belongs to a transaction without its EXEC.
func (r *Reader) InMulti() bool { return r.multi }

// Offset is how far the file was used.
func (r *Reader) Offset() int64 { return r.base + int64(r.at) }

// Place is where the data of the file is in the history of replication at Good: commands
// behind an annotation of a place are the bytes of that history's stream.
func (r *Reader) Place() Place { return r.place }

// Next appends whole commands to dst: one at least, and more until there are some 64
// KiB. At the end of the file it returns io.EOF, at what it cannot understand a
// *Damage, in both cases after all that comes before.
func (r *Reader) Next(dst []byte) ([]byte, error) {
	before := len(dst)
	for len(dst)-before < bufferedUpTo {
		n, err := r.frame()
		if err == nil && n > 0 {
			if r.each != nil {
				r.each(r.buf[r.at:r.at+n], r.here)
			}
			dst = append(dst, r.buf[r.at:r.at+n]...)
			r.at += n
			r.here.Offset += int64(n)
			r.settle()
			continue
		}
		if err == nil { // an annotation
			continue
		}
		if len(dst) > before {
			return dst, nil // it is found again
		}
		return dst, err
	}
	return dst, nil
}

// settle notes that what was used until now can stay.
func (r *Reader) settle() {
	if !r.multi {
		r.good, r.place = r.Offset(), r.here
	}
}

// frame finds the end of the next command. n is 0 if it was an annotation, which is
// used then.
func (r *Reader) frame() (n int, err error) {
	if r.at == len(r.buf) && !r.more(1) {
		if r.multi || r.failed != nil {
			return 0, r.ended()
		}
		return 0, io.EOF
	}
	switch r.buf[r.at] {
	case '*':
	case '#':
		return 0, r.annotation()
	default:
		return 0, r.damage(false, fmt.Sprintf("expected a command, found %q", r.buf[r.at]))
	}
	args, n, err := r.number('*', 0)
	if err == nil && args < 1 {
		err = r.damage(false, "empty command")
	}
	word, from := []byte(nil), 0
	for i := int64(0); i < args && err == nil; i++ {
		var size int64
		size, from, err = r.number('$', n)
		if err != nil {
			break
		}
		if size > r.size-r.base-int64(r.at+from)-2 { // no memory is taken for what is not there
			return 0, r.ended()
		}
		n = from + int(size) + 2
		if !r.more(n) {
			return 0, r.ended()
		}
		if r.buf[r.at+n-2] != '\r' || r.buf[r.at+n-1] != '\n' {
			return 0, r.damage(false, "argument is not terminated by CRLF")
		}
		if i == 0 {
			word = r.buf[r.at+from : r.at+n-2]
		}
	}
	if err != nil {
		return 0, err
	}
	if args == 1 {
		err = r.bracket(word)
	}
	return n, err
}

// bracket notes where transactions begin and end.
func (r *Reader) bracket(word []byte) error {
	switch {
	case len(word) == 5 && bytes.EqualFold(word, multiWord):
		if r.multi {
			return r.damage(false, "nested MULTI")
		}
		r.multi = true
	case len(word) == 4 && bytes.EqualFold(word, execWord):
		if !r.multi {
			return r.damage(false, "EXEC without MULTI")
		}
		r.multi = false
	}
	return nil
}

var multiWord, execWord = []byte("MULTI"), []byte("EXEC")

// maxNumber is the longest line with a number.
const maxNumber = 32

// number reads a line "<sign><digits>\r\n" that begins n bytes behind the command's
// first, and returns where the next one begins.
func (r *Reader) number(sign byte, n int) (value int64, next int, err error) {
	if len(r.buf)-r.at-n < maxNumber {
		r.more(n + maxNumber) // as far as the file goes
	}
	line := r.buf[r.at+n : min(r.at+n+maxNumber, len(r.buf))]
	end := bytes.IndexByte(line, '\n')
	switch {
	case len(line) > 0 && line[0] != sign:
		return 0, 0, r.damage(false, fmt.Sprintf("expected %q, found %q", sign, line[0]))
	case end < 0 && len(line) < maxNumber:
		return 0, 0, r.ended()
	case end > 1 && line[end-1] == '\r':
		if value, ok := decimal(line[1 : end-1]); ok {
			return value, n + end + 1, nil
		}
	}
	if end >= 0 {
		line = line[:end+1]
	}
	return 0, 0, r.damage(false, fmt.Sprintf("invalid length %q", line))
}

// decimal reads a number without allocating.
func decimal(b []byte) (n int64, ok bool) {
	if len(b) > 18 {
		return 0, false
	}
	for _, c := range b {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + int64(c-'0')
	}
	return n, len(b) > 0
}

// annotation uses the line that begins with '#'.
func (r *Reader) annotation() error {
	for n := 1; ; n++ {
		if !r.more(n) {
			return r.ended()
		}
		if r.buf[r.at+n-1] == '\n' {
			line := bytes.TrimSuffix(r.buf[r.at:r.at+n-1], []byte{'\r'})
			if digits, ok := bytes.CutPrefix(line, []byte(timePrefix)); ok && r.times != nil {
				unix, err := strconv.ParseInt(string(digits), 10, 64)
				if err != nil {
					return r.damage(false, "invalid timestamp annotation")
				}
				if !r.times(unix) {
					r.size, r.buf = r.Offset(), r.buf[:r.at]
					return io.EOF
				}
			}
			if p, ok := parsePlace(line); ok {
				r.here = p
			}
			r.at += n
			r.settle()
			return nil
		}
		if n == maxAnnotation {
			return r.damage(false, "unterminated annotation")
		}
	}
}

// more makes sure that n bytes of the command are there, or all that the file has. It
// reports false if those are fewer.
func (r *Reader) more(n int) bool {
	if r.at+n <= len(r.buf) {
		return true
	}
	rest := len(r.buf) - r.at
	left := r.size - r.base - int64(len(r.buf)) // not read yet
	want := int(min(int64(max(n-rest, readAtLeast)), left))
	if cap(r.buf) < rest+want || cap(r.buf) > 4*readAtLeast && rest+want <= readAtLeast {
		grown := make([]byte, rest, rest+want)
		copy(grown, r.buf[r.at:])
		r.buf = grown
	} else {
		r.buf = r.buf[:copy(r.buf, r.buf[r.at:])]
	}
	r.base += int64(r.at)
	r.at = 0
	got, err := io.ReadFull(r.r, r.buf[rest:rest+want])
	r.buf = r.buf[:rest+got]
	if err != nil {
		r.size = r.base + int64(len(r.buf))
		if err != io.EOF && err != io.ErrUnexpectedEOF { // those: shorter than it was said to be
			r.failed = err
		}
	}
	return n <= len(r.buf)
}

// ended is the error of a file that ends within a command.
func (r *Reader) ended() error {
	if r.failed != nil {
		return r.failed
	}
	return r.damage(true, "unexpected end of file")
}

// damage is the error for the command under way.
func (r *Reader) damage(truncated bool, reason string) error {
	at := r.Offset()
	if at >= r.torn {
		truncated = true
	}
	return &Damage{Offset: at, Good: r.good, Truncated: truncated, Reason: reason}
}
