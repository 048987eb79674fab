package client

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"clusternode/resp"
)

// Element is the first line of a RESP2 value. The elements of an array follow it; the content of a bulk string is
// read with ReadBulk.
type Element struct {
	Type byte
	// N is an integer, or the length of a bulk string or an array, which is -1 for null.
	N int64
	// Text is a status, an error or the digits of N. It is valid until the next read, and cut at the reader's size.
	Text []byte
}

// ReadElement reads a reply piece by piece, without allocating. It serves replies that are too large or too frequent
// for resp.ReadValue.
func ReadElement(in *bufio.Reader) (Element, error) {
	line, err := in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) && (line[0] == '+' || line[0] == '-') {
		e := Element{Type: line[0], Text: bytes.Clone(line[1:])}
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = in.ReadSlice('\n')
		}
		return e, err
	}
	if err != nil {
		return Element{}, err
	}
	if end := len(line) - 2; end > 0 && line[end] == '\r' {
		e, ok := Element{Type: line[0], Text: line[1:end]}, false
		switch e.Type {
		case '+', '-':
			return e, nil
		case ':', '$', '*':
			if e.N, ok = resp.ParseInt(e.Text); ok && (e.N >= -1 || e.Type == ':') {
				return e, nil
			}
		}
	}
	return Element{}, fmt.Errorf("%w: %.40q", ErrMalformed, line)
}

// ErrMalformed means that a reply is not RESP2.
var ErrMalformed = errors.New("malformed reply")

// ReadBulk copies the content of a bulk string of n bytes to w, without a buffer of its own.
func ReadBulk(in *bufio.Reader, w io.Writer, n int64) error {
	for n > 0 {
		b, err := in.Peek(int(min(n, int64(in.Size()))))
		if err == nil {
			_, err = w.Write(b)
		}
		if err != nil {
			return err
		}
		n -= int64(len(b))
		_, _ = in.Discard(len(b)) // they are buffered
	}
	end, err := in.Peek(2)
	if err != nil {
		return err
	}
	if string(end) != "\r\n" {
		return fmt.Errorf("%w: a string does not end with CR LF", ErrMalformed)
	}
	_, err = in.Discard(2)
	return err
}
