package reactor

import "clusternode/internal/sys/bufpool"

// Buffer is a queue of bytes that holds no memory while it is empty.
type Buffer struct {
	buf []byte // from bufpool
	at  int    // the start of the contents
}

// Len returns the number of bytes.
func (q *Buffer) Len() int { return len(q.buf) - q.at }

// Bytes returns the contents, which are valid until the next change.
func (q *Buffer) Bytes() []byte { return q.buf[q.at:] }

// Add appends a copy of b.
func (q *Buffer) Add(b []byte) {
	// Compacting moves no more bytes than were dropped, so the total time is linear.
	if full := len(b) > cap(q.buf)-len(q.buf); full && q.at > 0 && q.at >= q.Len() {
		q.buf = q.buf[:copy(q.buf, q.Bytes())]
		q.at = 0
	}
	q.buf = append(bufpool.Reserve(q.buf, len(b)), b...)
}

// Drop removes the first n bytes.
func (q *Buffer) Drop(n int) {
	if q.at += n; n > 0 && q.at >= len(q.buf) {
		bufpool.Put(q.buf)
		*q = Buffer{}
	}
}

// Take moves the first bytes to b, and returns their number.
func (q *Buffer) Take(b []byte) int {
	n := copy(b, q.Bytes())
	q.Drop(n)
	return n
}
