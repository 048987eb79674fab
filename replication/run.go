package replication

import (
	"strconv"

	"clusternode/internal/sys/bufpool"
)

// Run is a part of the stream that is there before its place in it: the payload of a RESTORE
// may have hundreds of megabytes, and no writer shall wait while they are copied. Its blocks
// become the stream's own. As all of those but the last are full, what comes before a run has to
// end with a block: a PING in front, which nobody minds, makes it as long as that.
type Run struct {
	s      *Stream
	blocks []*block
	bytes  int64
}

// NewRun begins a run. One goroutine uses it.
func (s *Stream) NewRun() *Run { return &Run{s: s} }

// Write adds bytes, which it copies.
func (r *Run) Write(b []byte) (int, error) {
	for left := b; len(left) > 0; {
		if r.bytes%blockSize == 0 {
			r.blocks = append(r.blocks, makeBlock())
			r.s.bytes.Add(blockCost)
		}
		last := r.blocks[len(r.blocks)-1]
		n := copy(last.buf[r.bytes%blockSize:], left)
		r.bytes += int64(n)
		left = left[n:]
	}
	return len(b), nil
}

// Close gives the memory back, unless the stream has it.
func (r *Run) Close() {
	for _, b := range r.blocks {
		r.s.bytes.Add(-blockCost)
		b.giveBack()
	}
	r.blocks = nil
}

// AppendRun is Append of head, the run and tail. The run is empty then.
func (s *Stream) AppendRun(firstDB, lastDB int, head []byte, r *Run, tail []byte) int64 {
	s.mu.Lock()
	defer s.unlock()
	if !s.active.Load() || len(r.blocks) == 0 {
		return s.offset.Load()
	}
	start, head := s.enter(firstDB, head)
	fill := blockSize - len(s.room)
	s.write(ping((2*blockSize - fill - (len(start)+len(head))%blockSize) % blockSize))
	s.write(start)
	s.write(head)
	for i, b := range r.blocks {
		s.link(b)
		s.publish(int(min(r.bytes-int64(i)*blockSize, blockSize)))
	}
	r.blocks = nil
	s.write(tail)
	if lastDB >= 0 {
		s.db = lastDB
	}
	return s.offset.Load()
}

// longAppend is the length from which Move uses a Run.
const longAppend = 16 << 20

// Move is Append for bytes that the caller does not read again. It copies a large slice without
// delaying other writers, and frees its memory during the copy.
func (s *Stream) Move(firstDB, lastDB int, b []byte) int64 {
	if len(b) < longAppend {
		return s.Append(firstDB, lastDB, b)
	}
	r := s.NewRun()
	defer r.Close()
	head, rest := b[:len(multi)], b[len(multi):] // a SELECT must follow MULTI
	bufpool.Drain(rest, func(piece []byte) { _, _ = r.Write(piece) })
	return s.AppendRun(firstDB, lastDB, head, r, nil)
}

// ping is a PING of n bytes, or of some blocks more if there is none of that length.
func ping(n int) []byte {
	if n == 0 {
		return nil
	}
	for ; ; n += blockSize {
		for digits := 1; digits < 7; digits++ {
			size := n - len("*2\r\n$4\r\nPING\r\n$\r\n\r\n") - digits
			if text := strconv.Itoa(size); size >= 0 && len(text) == digits {
				b := append(make([]byte, 0, n), "*2\r\n$4\r\nPING\r\n$"+text+"\r\n"...)
				for range size {
					b = append(b, ' ')
				}
				return append(b, '\r', '\n')
			}
		}
	}
}
