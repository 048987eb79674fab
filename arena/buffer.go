package arena

import "unsafe"

// Buffer is temporary memory from a pool. It belongs to no arena, but shares spare memory with
// large blocks. The zero Buffer has no memory.
type Buffer struct {
	span     span
	granules int
}

// NewBuffer returns a buffer of at least size bytes, which must be positive. Its content is undefined.
func (p *Pool) NewBuffer(size int) (Buffer, error) {
	n := granules(size)
	s, err := p.large(n, false)
	if err != nil {
		return Buffer{}, err
	}
	return Buffer{s, n}, nil
}

// Bytes returns all of the buffer's memory. It must not be used after FreeBuffer or ExtendBuffer.
func (b Buffer) Bytes() []byte { return unsafe.Slice((*byte)(b.span.p), b.Len()) }

// Len is the length of the buffer in bytes.
func (b Buffer) Len() int { return b.granules * granule }

// ExtendBuffer grows a buffer to at least size bytes without copying it, if that is possible.
func (p *Pool) ExtendBuffer(b *Buffer, size int) bool {
	if b.granules == 0 || size <= b.Len() {
		return false
	}
	at := p.extend(b.span, granules(size))
	if at != nil {
		b.span.p, b.granules = at, granules(size)
	}
	return at != nil
}

// FreeBuffer returns the memory of a buffer, if it has any, and makes it the zero Buffer.
func (p *Pool) FreeBuffer(b *Buffer) {
	if b.granules == 0 {
		return
	}
	if p.poison {
		clear(b.Bytes())
	}
	p.free(b.span, b.granules)
	*b = Buffer{}
}
