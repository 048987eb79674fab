package sendq

import (
	"slices"

	"clusternode/internal/sys/bufpool"
)

// Queue holds the replies of a connection that its transport has not taken yet,
// in chunks: adding to them copies nothing that is there, and what was sent is
// given back chunk by chunk. The zero value is empty and holds no memory.
type Queue struct {
	chunks [][]byte
	size   int // bytes in all chunks
	// owned are the buffers of the chunks that go to bufpool once they are sent, in their order.
	owned [][]byte
}

// The sizes of chunks.
const (
	MinChunk = 4 << 10
	MaxChunk = 256 << 10 // longer replies become a chunk of their own
)

// Len is the number of bytes in the queue.
func (u *Queue) Len() int { return u.size }

// Chunks is the number of chunks in the queue.
func (u *Queue) Chunks() int { return len(u.chunks) }

// Add appends a copy of b. It reports true if it kept b itself instead: then b
// belongs to the chunks.
func (u *Queue) Add(b []byte) (kept bool) {
	if len(b) > MaxChunk && len(b) < cap(b)/4 { // it would keep much more memory than it counts for
		u.AddCopy(b)
		return false
	}
	u.size += len(b)
	if len(b) > MaxChunk {
		u.chunks = append(u.chunks, b)
		return true
	}
	if n := len(u.chunks); n > 0 {
		last := u.chunks[n-1]
		fits := min(cap(last)-len(last), len(b))
		u.chunks[n-1] = append(last, b[:fits]...)
		b = b[fits:]
	}
	if len(b) > 0 {
		// The more has piled up, the larger the pieces.
		chunk := bufpool.Get(min(max(MinChunk, len(b), u.size/4), MaxChunk))
		u.Own(chunk)
		u.chunks = append(u.chunks, append(chunk, b...))
	}
	return false
}

// AddCopy is Add for bytes that it must not keep.
func (u *Queue) AddCopy(b []byte) {
	for piece := range slices.Chunk(b, MaxChunk) {
		u.Add(piece)
	}
}

// Own records that nothing else refers to the buffer of the last chunk.
func (u *Queue) Own(buf []byte) {
	if cap(buf) >= bufpool.MinSize {
		u.owned = append(u.owned, buf)
	}
}

// pop removes the first chunk, which was sent.
func (u *Queue) pop() {
	if u.ownsFirst() {
		bufpool.Put(u.owned[0])
		u.owned[0] = nil
		u.owned = u.owned[1:]
	}
	u.chunks[0] = nil
	u.chunks = u.chunks[1:]
}

// advance removes n bytes, which were sent, from the first chunk.
func (u *Queue) advance(n int) {
	if u.chunks[0] = u.chunks[0][n:]; u.ownsFirst() {
		bufpool.Consumed(u.owned[0], u.chunks[0], n)
	}
}

func (u *Queue) ownsFirst() bool {
	return len(u.owned) > 0 && lastByte(u.owned[0]) == lastByte(u.chunks[0])
}

// lastByte identifies a buffer, however much of its front was cut off.
func lastByte(b []byte) *byte { return &b[:cap(b)][cap(b)-1] }

// Start gives one that holds nothing the chunk that another has left.
func (u *Queue) Start(spare [][]byte) { u.chunks = spare }

// SendTo lets the transport take what it can. When that is everything, the last
// chunk may be of use for another.
func (u *Queue) SendTo(send func([]byte) (int, error)) (spare [][]byte, err error) {
	for u.size > 0 {
		n, err := send(u.chunks[0])
		if err != nil {
			return nil, err
		}
		u.size -= n
		if n < len(u.chunks[0]) {
			u.advance(n)
			return nil, nil
		}
		// A full chunk may be the end of a long message that other clients share.
		if len(u.chunks) == 1 && cap(u.chunks[0]) == MinChunk && n < MinChunk {
			spare = u.chunks
			spare[0] = spare[0][:0]
			break
		}
		u.pop()
	}
	u.chunks, u.owned = nil, nil
	return spare, nil
}

// First is the chunk that is sent next, nil if there is none. Bytes behind it
// may be added while it is read.
func (u *Queue) First() []byte {
	if u.size == 0 {
		return nil
	}
	return u.chunks[0]
}

// Drop forgets the first n bytes, which were sent.
func (u *Queue) Drop(n int) {
	for n > 0 && u.size > 0 {
		sent := min(n, len(u.chunks[0]))
		n -= sent
		u.size -= sent
		if sent == len(u.chunks[0]) {
			u.pop()
		} else {
			u.advance(sent)
		}
	}
	if u.size == 0 {
		u.chunks, u.owned = nil, nil
	}
}

// Join appends what another has, without copying.
func (u *Queue) Join(other Queue) {
	if u.size == 0 {
		*u = other
		return
	}
	u.chunks = append(u.chunks, other.chunks...)
	u.owned = append(u.owned, other.owned...)
	u.size += other.size
}
