package sketch

import (
	"bytes"
	"math"

	"clusternode/internal/datatype"
	"clusternode/object"
)

const (
	// MaxSize bounds the data of a Store.
	MaxSize = min(4<<30, math.MaxInt/2)
	// maxFlat is the most data that is kept in the body, all of which a write during a snapshot copies.
	maxFlat = 128 << 10
	// recordSize fills the chunks of a table exactly. It is a multiple of 8, so no aligned number spans two records.
	recordSize = 248
)

// Trees are the trees of a type that uses a Store.
var Trees = []*object.Shape{object.TableShape}

// Store is a view of a body that has a head of fixed size and a byte array, the data. A flat body is the head
// followed by the data. Otherwise it is the root of a table with the data, followed by the head.
type Store struct {
	Head  []byte
	flat  []byte
	space *object.Space // nil if the body is flat
	table object.Table
}

// View points s at a value.
func (s *Store) View(v datatype.Value, headSize int) {
	if v.Enc == object.EncFlat {
		s.Head, s.flat, s.space = v.Body[:headSize], v.Body[headSize:], nil
		return
	}
	s.Head, s.flat, s.space = v.Body[object.RootSize:], nil, v.Space
	s.table = object.OpenTable(v.Space, v.Body, recordSize)
}

// ValueOf returns the value in a body.
func ValueOf(b datatype.Body) datatype.Value {
	v := datatype.Value{Enc: b.Encoding(), Body: b.Value()}
	if v.Enc == object.EncTrees {
		v.Space = b.Space()
	}
	return v
}

// Init gives an empty body a head and size bytes of zeros, and points s at it.
func (s *Store) Init(b datatype.Body, head []byte, size int) error {
	body, err := b.Resize(len(head))
	if err != nil {
		return err
	}
	copy(body, head)
	s.View(ValueOf(b), len(head))
	return s.Grow(b, size)
}

// Cap is the size of the data, which may be more than was requested.
func (s *Store) Cap() int {
	if s.space == nil {
		return len(s.flat)
	}
	return s.table.Len() * recordSize
}

// At returns the contiguous data from an offset, which reaches at least the next multiple of 8 or the end.
// Call Own before changing it.
func (s *Store) At(offset int) []byte {
	if s.space == nil {
		return s.flat[offset:]
	}
	return s.inTable(offset)
}

// inTable is not inlined, so that At can be.
//
//go:noinline
func (s *Store) inTable(offset int) []byte {
	return (*[recordSize]byte)(s.table.At(uint32(uint(offset) / recordSize)))[uint(offset)%recordSize:]
}

// Span is At for at most n bytes.
func (s *Store) Span(offset, n int) []byte {
	b := s.At(offset)
	return b[:min(n, len(b))]
}

// Shared reports whether a snapshot may need the data. If not, Own does nothing.
func (s *Store) Shared() bool { return s.space != nil && s.space.Frozen() }

// Own makes n bytes writable for the rest of the command. It invalidates earlier results of At.
func (s *Store) Own(offset, n int) error {
	if !s.Shared() {
		return nil
	}
	for i := offset / recordSize; i*recordSize < offset+n; i++ {
		if _, err := s.table.Own(uint32(i)); err != nil {
			return err
		}
	}
	return nil
}

// Put overwrites data that is new or owned.
func (s *Store) Put(offset int, data []byte) {
	for len(data) > 0 {
		n := copy(s.At(offset), data)
		offset, data = offset+n, data[n:]
	}
}

// Append appends n bytes of the data to dst.
func (s *Store) Append(dst []byte, offset, n int) []byte {
	for end := offset + n; offset < end; {
		b := s.Span(offset, end-offset)
		dst, offset = append(dst, b...), offset+len(b)
	}
	return dst
}

// Bytes returns n bytes for reading. It copies them only if they are not contiguous.
func (s *Store) Bytes(offset, n int) []byte {
	if n == 0 {
		return nil
	}
	if b := s.At(offset); len(b) >= n {
		return b[:n:n]
	}
	return s.Append(make([]byte, 0, n), offset, n)
}

// Grow appends zeros until the data has at least size bytes. If it fails, the content is unchanged.
func (s *Store) Grow(b datatype.Body, size int) error {
	old := s.Cap()
	switch {
	case size <= old:
		return nil
	case s.space != nil:
		return extend(&s.table, size)
	case size > maxFlat:
		return s.moveToTable(b, size)
	}
	body, err := b.Resize(len(s.Head) + size)
	if err == nil {
		clear(body[len(s.Head)+old:])
		s.View(ValueOf(b), len(s.Head))
	}
	return err
}

func (s *Store) moveToTable(b datatype.Body, size int) error {
	content := append(make([]byte, object.RootSize), s.Head...)
	var moved Store
	moved.View(datatype.Value{Space: b.Space(), Enc: object.EncTrees, Body: content}, len(s.Head))
	if err := extend(&moved.table, size); err != nil {
		return err
	}
	moved.Put(0, s.flat)
	body, err := b.Resize(len(content))
	if err != nil {
		truncate(&moved.table, 0)
		return err
	}
	copy(body, content)
	b.SetEncoding(object.EncTrees)
	s.View(ValueOf(b), len(s.Head))
	return nil
}

// Shrink frees the data beyond size. That may need memory, so some of it can remain, with its content.
func (s *Store) Shrink(b datatype.Body, size int) {
	if size >= s.Cap() {
		return
	}
	if s.space != nil {
		truncate(&s.table, size)
	} else if _, err := b.Resize(len(s.Head) + size); err == nil {
		s.View(ValueOf(b), len(s.Head))
	}
}

func extend(t *object.Table, size int) error {
	old := t.Len() * recordSize
	for t.Len()*recordSize < size {
		if _, err := t.Append(); err != nil {
			truncate(t, old)
			return err
		}
	}
	return nil
}

func truncate(t *object.Table, size int) {
	for (t.Len()-1)*recordSize >= size {
		if _, err := t.Own(uint32(t.Len() - 1)); err != nil {
			return
		}
		t.Pop()
	}
}

// pieces calls f with copies of the parts of n bytes until it returns false. The parts do not depend on the encoding.
func (s *Store) pieces(offset, n int, f func([]byte) bool) bool {
	piece := make([]byte, 0, min(n, maxFlat))
	for end := offset + n; offset < end; offset += maxFlat {
		if !f(s.Append(piece, offset, min(maxFlat, end-offset))) {
			return false
		}
	}
	return true
}

// Write writes n bytes as one string. See datatype.Writer for the result.
func (s *Store) Write(w datatype.Writer, offset, n int) (more bool) {
	if n <= maxFlat { // it may be compressed
		return w.Bytes(s.Bytes(offset, n))
	}
	w.Begin(n)
	return s.pieces(offset, n, w.Piece)
}

// Mix passes the first n bytes to a digest.
func (s *Store) Mix(d datatype.Digest, n int) {
	s.pieces(0, n, func(b []byte) bool {
		d.Mix(b)
		return true
	})
}

// IsZero reports whether b has only zeros.
func IsZero(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }
