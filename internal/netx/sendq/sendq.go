package sendq

import (
	"slices"

	"clusternode/internal/sys/bufpool"
)

// Queue holds the replies of a connection that its transport has not taken yet,
// in chunks: adding to them copies nothing that is there, and what was sent is
// given back chunk by chunk. The zero value is empty and holds no memory.
// After a Queue is copied, only one of the copies may be used.
type Queue struct {
	head, tail *chunk
	chunks     int
	size       int // bytes in all chunks
}

// The sizes of chunks.
const (
	MinChunk = 4 << 10
	MaxChunk = 256 << 10 // longer replies become a chunk of their own
)

// Len is the number of bytes in the queue.
func (u *Queue) Len() int { return u.size }

// Chunks is the number of chunks in the queue.
func (u *Queue) Chunks() int { return u.chunks }

// Add appends a copy of b. It reports true if it kept b itself instead: then b
// belongs to the chunks.
func (u *Queue) Add(b []byte) (kept bool) {
	if len(b) > MaxChunk && len(b) < cap(b)/4 { // it would keep much more memory than it counts for
		u.AddCopy(b)
		return false
	}
	u.size += len(b)
	if len(b) > MaxChunk {
		u.push(newChunk(b, nil))
		return true
	}
	if last := u.tail; last != nil {
		fits := min(cap(last.data)-len(last.data), len(b))
		last.data = append(last.data, b[:fits]...)
		b = b[fits:]
	}
	if len(b) > 0 {
		// The more has piled up, the larger the pieces.
		buf := bufpool.Reserve(nil, min(max(MinChunk, len(b), u.size/4), MaxChunk))
		u.push(newChunk(append(buf, b...), buf))
	}
	return false
}

// AddCopy is Add for bytes that it must not keep.
func (u *Queue) AddCopy(b []byte) {
	for piece := range slices.Chunk(b, MaxChunk) {
		u.Add(piece)
	}
}

// Own records that nothing else refers to buf, if that is the buffer of the last chunk.
func (u *Queue) Own(buf []byte) {
	if u.tail != nil && cap(buf) > 0 && lastByte(buf) == lastByte(u.tail.data) {
		u.tail.owned = buf
	}
}

// lastByte identifies a buffer, however much of its front was cut off.
func lastByte(b []byte) *byte { return &b[:cap(b)][cap(b)-1] }

func (u *Queue) push(c *chunk) { u.link(Queue{head: c, tail: c, chunks: 1}) }

// advance removes n bytes, which were sent, from the first chunk. It reports whether they were its last.
func (u *Queue) advance(n int, spares *Spares) (finished bool) {
	c := u.head
	u.size -= n
	if n < len(c.data) {
		c.data = c.data[n:]
		bufpool.Consumed(c.owned, c.data, n)
		return false
	}
	u.chunks--
	if u.head = c.next; u.head == nil {
		u.tail = nil
	}
	if !spares.keep(c) {
		c.free()
	}
	return true
}

// SendTo lets the transport take what it can. send must not keep its argument. spares may be nil.
func (u *Queue) SendTo(send func([]byte) (int, error), spares *Spares) error {
	for u.size > 0 {
		n, err := send(u.head.data)
		if err != nil || !u.advance(n, spares) {
			return err
		}
	}
	return nil
}

// First is the chunk that is sent next, nil if there is none. Bytes behind it
// may be added while it is read. It is valid until Drop or SendTo removes it.
func (u *Queue) First() []byte {
	if u.size == 0 {
		return nil
	}
	return u.head.data
}

// Drop forgets the first n bytes, which were sent.
func (u *Queue) Drop(n int) {
	for n > 0 && u.size > 0 {
		sent := min(n, len(u.head.data))
		n -= sent
		u.advance(sent, nil)
	}
}

// Join appends what another has. The other must not be used afterwards. Only short output is copied:
// limits count bytes, so a client that does not read must not keep a whole chunk for each reply.
func (u *Queue) Join(other Queue) {
	if u.size == 0 || other.chunks != 1 || other.size >= MinChunk {
		u.link(other)
		return
	}
	u.Add(other.head.data)
	other.head.free()
}

func (u *Queue) link(other Queue) {
	switch {
	case other.head == nil:
		return
	case u.head == nil:
		u.head = other.head
	default:
		u.tail.next = other.head
	}
	u.tail = other.tail
	u.chunks += other.chunks
	u.size += other.size
}

// Retained returns how many bytes that were sent still take memory, because they share a buffer with unsent ones.
func (u *Queue) Retained() int {
	if u.head == nil || cap(u.head.owned) <= MaxChunk {
		return 0
	}
	return bufpool.Retained(u.head.owned, u.head.data)
}
