package format

import "bytes"

// FlushDetector reads a replication stream in pieces of any size, and finds commands that may be FLUSHALL or FLUSHDB.
// Those may be renamed, so any command with their arguments counts. The zero value is at the start of a command.
type FlushDetector struct {
	found      bool
	args, left int64 // of the current command; left includes the current argument
	inHeader   bool
	size       int64    // the number in the current or last header
	skip       int64    // the rest of the current argument, with its CRLF
	word       [10]byte // an argument that may be a keyword and is split between pieces
}

// Clean reports whether the stream so far consists of complete commands, none of which can be a flush.
func (d *FlushDetector) Clean() bool { return !d.found && d.left == 0 && !d.inHeader }

// Scan reads the next piece. It does not touch the bytes of long values.
func (d *FlushDetector) Scan(p []byte) {
	for len(p) > 0 && !d.found {
		if d.left == 0 && !d.inHeader {
			if n := ordinaryCommand(p); n > 0 {
				p = p[n:]
				continue
			}
		}
		if d.skip == 0 {
			p = d.header(p)
			continue
		}
		n := min(d.skip, int64(len(p)))
		mayBeKeyword := (d.left == d.args || d.args == 2) && d.size >= 4 && d.size+2 <= int64(len(d.word))
		if mayBeKeyword {
			copy(d.word[d.size+2-d.skip:], p[:n])
		}
		p = p[n:]
		d.skip -= n
		if d.skip > 0 {
			return
		}
		if mayBeKeyword {
			d.found = d.suggestsFlush(d.word[:d.size])
		} else {
			d.found = d.args == 1
		}
		d.left--
	}
}

// ordinaryCommand is the fast path. It returns the length of a complete command with 3 to 9 words whose name does not
// begin with F, or else 0.
func ordinaryCommand(p []byte) int {
	const header = len("*3\r\n")
	if len(p) < header || p[0] != '*' || p[1] < '3' || p[1] > '9' || p[2] != '\r' {
		return 0
	}
	at := header
	for word := range p[1] - '0' {
		if at >= len(p) || p[at] != '$' {
			return 0
		}
		size := 0
		for at++; at < len(p) && p[at]-'0' <= 9 && size < len(p); at++ {
			size = size*10 + int(p[at]-'0')
		}
		start := at + 2
		at = start + size + 2
		if at > len(p) || word == 0 && p[start]|0x20 == 'f' {
			return 0
		}
	}
	return at
}

// header reads the line before a command or an argument, and returns the rest of p. Invalid input counts as a flush.
func (d *FlushDetector) header(p []byte) []byte {
	if !d.inHeader {
		prefix := byte('$')
		if d.left == 0 {
			prefix = '*'
		}
		d.found = p[0] != prefix
		d.inHeader, d.size = true, 0
		p = p[1:]
	}
	for i, c := range p {
		switch {
		case c-'0' <= 9 && d.size < maxNumber/10:
			d.size = d.size*10 + int64(c-'0')
		case c == '\n':
			d.inHeader = false
			if d.left == 0 {
				d.args, d.left = d.size, d.size
			} else {
				d.skip = d.size + 2
			}
			return p[i+1:]
		case c != '\r':
			d.found = true
			return nil
		}
	}
	return nil
}

func (d *FlushDetector) suggestsFlush(word []byte) bool {
	is := func(keyword string) bool { return len(word) == len(keyword) && bytes.EqualFold(word, []byte(keyword)) }
	switch {
	case d.args == 1:
		return !is("multi") && !is("exec") && !is("ping")
	case d.left == d.args:
		return is("flushall") || is("flushdb")
	}
	return is("sync") || is("async")
}
