package rdb

import (
	"fmt"
	"io"

	"clusternode/internal/encoding/crc64"
)

// A file is read into two windows in turn. When a window has no room for what is
// wanted, what is left of it moves to the start of the other one, so that a
// string in the old window stays alive until the next but one call, as in bytes
// that are all there. Strings above a quarter of a window never go through one:
// they are read to where they belong, so a window never grows, and two strings
// with what stands around them make it move once at most.
const windowSize = 128 << 10

// growStep is how much room a long string gets at once while nobody knows
// whether the file is long enough for it.
const growStep = 1 << 20

// maxKept is the size above which a buffer for long strings is not kept.
const maxKept = 1 << 20

// source is a file, or a part of a stream, behind the window of a Reader.
type source struct {
	in    io.Reader
	other []byte // the window that is not in use
	base  int64  // offset of the window's first byte
	size  int64  // of the file; -1: unknown
	noSum bool
	sum   uint64  // CRC of all up to noted
	noted int     // in the window
	idle  int     // reads in a row that gave nothing
	copy  *copied // what is taken goes there, too; nil: nowhere
}

// isLong reports whether a string of n bytes does not go through the window.
func (r *Reader) isLong(n uint64) bool { return r.src != nil && n > uint64(cap(r.b)/4) }

// offset is how many bytes have been taken in all.
func (r *Reader) offset() int64 {
	if r.src == nil {
		return int64(r.at)
	}
	return r.src.base + int64(r.at)
}

// left is how many bytes there are, if that is known.
func (r *Reader) left() (n uint64, known bool) {
	switch {
	case r.src == nil:
		return uint64(r.Len()), true
	case r.src.size < 0:
		return 0, false
	}
	return uint64(max(r.src.size-r.offset(), 0)), true
}

// enough is an error if the file is known to be too short for n more bytes.
func (r *Reader) enough(n uint64) error {
	if left, known := r.left(); known && n > left {
		return r.short("expected %d bytes, only %d left", n, left)
	}
	return nil
}

// short is corrupt for bytes that end too early; of a file it says that in its
// chain, too.
func (r *Reader) short(format string, args ...any) error {
	err := r.corrupt(format, args...)
	if r.src != nil {
		err = fmt.Errorf("%w: %w", err, io.ErrUnexpectedEOF)
	}
	return err
}

// fill reads until n bytes are in the window.
func (r *Reader) fill(n int) error {
	if err := r.enough(uint64(n)); err != nil {
		return err
	}
	if r.at+n > cap(r.b) {
		r.flip()
	}
	for r.Len() < n {
		got, err := r.src.read(r.b[len(r.b):cap(r.b)])
		r.b = r.b[:len(r.b)+got]
		if err != nil && r.Len() < n {
			return r.readError(err)
		}
	}
	return nil
}

// flip moves what is left of the window to the other one.
func (r *Reader) flip() {
	s := r.src
	r.note()
	next := append(s.other[:0], r.b[r.at:]...)
	s.base += int64(r.at)
	s.other, r.b, r.at, s.noted = r.b, next, 0, 0
}

// note puts what was taken of the window into the checksum and the copy.
func (r *Reader) note() {
	r.src.note(r.b[r.src.noted:r.at])
	r.src.noted = r.at
}

func (s *source) note(b []byte) {
	if !s.noSum {
		s.sum = crc64.Update(s.sum, b)
	}
	if s.copy != nil {
		s.copy.add(b)
	}
}

// long takes n bytes into buf. Memory is taken as they come.
func (r *Reader) long(buf []byte, n uint64) ([]byte, error) {
	if err := r.enough(n); err != nil {
		return nil, err
	}
	buf = buf[:0]
	if cap(buf) > maxKept && n < maxKept {
		buf = nil
	}
	room := n
	if r.src.size < 0 {
		room = min(n, growStep)
	}
	if uint64(cap(buf)) < room {
		buf = make([]byte, 0, room)
	}
	here := min(n, uint64(r.Len()))
	buf = append(buf, r.b[r.at:r.at+int(here)]...)
	r.at += int(here)
	r.note()
	for uint64(len(buf)) < n {
		if len(buf) == cap(buf) { // doubles what has come
			buf = append(make([]byte, 0, min(n, 2*uint64(len(buf)))), buf...)
		}
		start := len(buf)
		got, err := r.src.read(buf[start:min(n, uint64(cap(buf)))])
		buf = buf[:start+got]
		r.src.base += int64(got)
		r.src.note(buf[start:])
		if err != nil && uint64(len(buf)) < n {
			return nil, r.readError(err)
		}
	}
	return buf, nil
}

// discard passes over n bytes.
func (r *Reader) discard(n uint64) error {
	if r.src == nil {
		_, err := r.bytes(n)
		return err
	}
	for n > 0 {
		if r.Len() == 0 {
			if err := r.fill(1); err != nil {
				return err
			}
		}
		step := min(n, uint64(r.Len()))
		r.at += int(step)
		n -= step
	}
	return nil
}

// read reads once.
func (s *source) read(b []byte) (int, error) {
	n, err := s.in.Read(b)
	if n > 0 {
		s.idle = 0
	} else if err == nil {
		if s.idle++; s.idle > 100 {
			err = io.ErrNoProgress
		}
	}
	return n, err
}

// readError is the error of a file that cannot be read or ends too early.
func (r *Reader) readError(err error) error {
	at := r.src.base + int64(len(r.b))
	if err == io.EOF {
		return fmt.Errorf("%w at byte %d: %w", ErrCorrupt, at, io.ErrUnexpectedEOF)
	}
	return fmt.Errorf("rdb: reading at byte %d: %w", at, err)
}
