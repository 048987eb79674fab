package sendq

import (
	"sync"

	"clusternode/internal/sys/bufpool"
)

// chunk is an element of a Queue or of Spares.
type chunk struct {
	data  []byte // the bytes that have not been sent
	owned []byte // the buffer of data; nil if other queues may share it
	lent  bool   // by Spares
	next  *chunk
}

// headers are unused chunks, without buffers.
var headers = sync.Pool{New: func() any { return new(chunk) }}

func newChunk(data, owned []byte) *chunk {
	c := headers.Get().(*chunk)
	c.data, c.owned = data, owned
	return c
}

func (c *chunk) free() {
	bufpool.Put(c.owned)
	*c = chunk{}
	headers.Put(c)
}

// Spares are empty chunks of MinChunk bytes that one goroutine keeps, so that a short reply needs no atomic
// operation. The zero value is empty.
type Spares struct {
	top *chunk
	n   int
}

const maxSpares = 256

// Lend gives an empty queue a chunk if n bytes fit in one. The caller must then add those bytes.
func (s *Spares) Lend(u *Queue, n int) {
	if u.head != nil || n == 0 || n > MinChunk {
		return
	}
	c := s.top
	if c == nil {
		c = newChunk(nil, bufpool.Get(MinChunk))
		c.lent = true
	} else {
		s.top = c.next
		s.n--
	}
	c.data, c.next = c.owned, nil
	u.push(c)
}

// keep takes back a chunk that was sent, and reports whether it did. Chunks that were not lent would only pile up.
func (s *Spares) keep(c *chunk) bool {
	if s == nil || !c.lent || s.n == maxSpares {
		return false
	}
	c.next = s.top
	s.top = c
	s.n++
	return true
}
