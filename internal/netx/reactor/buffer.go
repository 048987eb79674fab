package reactor

import (
	"bytes"
	"sync"
)

// Buffer is a queue of bytes that holds no memory while it is empty.
type Buffer struct{ b *bytes.Buffer }

var buffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// Len returns the number of bytes.
func (q *Buffer) Len() int { return len(q.Bytes()) }

// Bytes returns the contents, which are valid until the next change.
func (q *Buffer) Bytes() []byte {
	if q.b == nil {
		return nil
	}
	return q.b.Bytes()
}

// Add appends a copy of b.
func (q *Buffer) Add(b []byte) {
	if len(b) == 0 {
		return
	}
	if q.b == nil {
		q.b = buffers.Get().(*bytes.Buffer)
	}
	q.b.Write(b)
}

// Drop removes the first n bytes.
func (q *Buffer) Drop(n int) {
	if n == 0 {
		return
	}
	if q.b.Next(n); q.b.Len() > 0 {
		return
	}
	if q.b.Reset(); q.b.Cap() <= 4*Window {
		buffers.Put(q.b)
	}
	q.b = nil
}

// Take moves the first bytes to b, and returns their number.
func (q *Buffer) Take(b []byte) int {
	n := copy(b, q.Bytes())
	q.Drop(n)
	return n
}
