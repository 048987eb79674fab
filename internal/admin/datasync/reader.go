package datasync

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"

	"clusternode/resp"
)

// maxWord bounds the arguments that are held in memory: command names, keys and options.
const maxWord = 8 << 20

var errMalformed = errors.New("malformed command in the replication stream")

// commandReader reads commands one argument at a time, so that their size does not matter.
type commandReader struct {
	in     *bufio.Reader
	offset int64 // bytes consumed
	left   int64 // unread arguments of the current command
}

// header reads a line such as "*3" or "$5".
func (r *commandReader) header(prefix byte) (int64, error) {
	line, err := r.in.ReadSlice('\n')
	if err != nil {
		return 0, err
	}
	r.offset += int64(len(line))
	if len(line) >= 4 && line[0] == prefix && line[len(line)-2] == '\r' {
		if n, ok := resp.ParseInt(line[1 : len(line)-2]); ok && n >= 0 {
			return n, nil
		}
	}
	return 0, fmt.Errorf("%w: %q", errMalformed, shown(line))
}

// next starts a command.
func (r *commandReader) next() (err error) {
	r.left, err = r.header('*')
	return err
}

// size starts an argument, and returns its length. Its body must be read next.
func (r *commandReader) size() (int64, error) {
	if r.left == 0 {
		return 0, fmt.Errorf("%w: too few arguments", errMalformed)
	}
	r.left--
	return r.header('$')
}

// body copies the n bytes of the argument to w.
func (r *commandReader) body(w io.Writer, n int64) error {
	for n > 0 {
		if _, err := r.in.Peek(1); err != nil {
			return err
		}
		part, _ := r.in.Peek(int(min(n, int64(r.in.Buffered()))))
		if _, err := w.Write(part); err != nil {
			return err
		}
		r.skip(len(part))
		n -= int64(len(part))
	}
	return r.lineEnd()
}

func (r *commandReader) skip(buffered int) {
	_, _ = r.in.Discard(buffered) // Discarding buffered bytes cannot fail.
	r.offset += int64(buffered)
}

func (r *commandReader) lineEnd() error {
	end, err := r.in.Peek(2)
	if err != nil {
		return err
	}
	if string(end) != "\r\n" {
		return fmt.Errorf("%w: an argument is longer than announced", errMalformed)
	}
	r.skip(2)
	return nil
}

// word reads an argument into the memory of dst.
func (r *commandReader) word(dst []byte) ([]byte, error) {
	n, err := r.size()
	if err != nil {
		return nil, err
	}
	if n > maxWord {
		return nil, fmt.Errorf("a key or option has %d bytes, and sync supports at most %d", n, maxWord)
	}
	return r.bytes(dst, n)
}

// bytes reads the n bytes of the argument into the memory of dst.
func (r *commandReader) bytes(dst []byte, n int64) ([]byte, error) {
	dst = slices.Grow(dst[:0], int(n))[:n]
	if _, err := io.ReadFull(r.in, dst); err != nil {
		return nil, err
	}
	r.offset += n
	return dst, r.lineEnd()
}

// keyword reads an argument in lower case.
func (r *commandReader) keyword() (string, error) {
	word, err := r.word(nil)
	for i, c := range word {
		if 'A' <= c && c <= 'Z' {
			word[i] += 'a' - 'A'
		}
	}
	return string(word), err
}

func (r *commandReader) number() (int64, error) {
	word, err := r.word(nil)
	if err != nil {
		return 0, err
	}
	n, ok := resp.ParseInt(word)
	if !ok {
		return 0, fmt.Errorf("%w: %q is not an integer", errMalformed, shown(word))
	}
	return n, nil
}

// value reads an argument into a blob.
func (r *commandReader) value(b *blob) error {
	n, err := r.size()
	if err != nil {
		return err
	}
	b.reset()
	return r.body(b, n)
}

// discard skips n arguments.
func (r *commandReader) discard(n int64) error {
	for range n {
		size, err := r.size()
		if err == nil {
			err = r.body(io.Discard, size)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// forward copies n arguments to an encoder.
func (r *commandReader) forward(to encoder, n int64) error {
	for range n {
		size, err := r.size()
		if err != nil {
			return err
		}
		to.header('$', size)
		if err := r.body(to.w, size); err != nil {
			return err
		}
		to.lineEnd()
	}
	return nil
}
