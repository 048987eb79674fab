package replication

import (
	"slices"
	"time"
)

const (
	// blockSize is how many bytes of the stream a block holds.
	blockSize = 64 << 10
	// blockCost is what a block counts in used_memory.
	blockCost = blockSize + 64
	// spareBlocks are kept for the next bytes when blocks are freed.
	spareBlocks = 8
	// burstBlocks are kept while they are reused, so that long commands need no fresh pages.
	burstBlocks = 512
	// trimStep is how many blocks a writer frees at most for each that it fills.
	trimStep = 4
)

// block is a part of the stream. All blocks but the last are full.
type block struct {
	buf    []byte // blockSize bytes; what is filled never changes
	start  int64  // the number of bytes ever stored before it; unlike an offset, it is never renumbered
	mapped bool   // buf is to be given back
	refs   int    // cursors that stand in it or gather it; guarded by Stream.mu
	loose  int    // those of refs that are detached, and so do not keep it in the stream
	lost   bool   // not part of the stream any more, but a cursor may still read it
}

// ring is a queue of blocks, the oldest first. The zero value is empty.
type ring struct {
	slots []*block // a power of two
	head  int
	n     int
}

func (r *ring) at(i int) *block { return r.slots[(r.head+i)&(len(r.slots)-1)] }

func (r *ring) push(b *block) {
	if r.n == len(r.slots) {
		grown := make([]*block, max(8, 2*r.n))
		for i := range r.n {
			grown[i] = r.at(i)
		}
		r.slots, r.head = grown, 0
	}
	r.slots[(r.head+r.n)&(len(r.slots)-1)] = b
	r.n++
}

func (r *ring) pop() *block {
	b := r.slots[r.head]
	r.slots[r.head] = nil
	r.head = (r.head + 1) & (len(r.slots) - 1)
	if r.n--; r.n == 0 {
		*r = ring{slots: r.slots[:min(len(r.slots), 8)]}
	}
	return b
}

// newBlock takes a spare block or memory for one.
func (s *Stream) newBlock() *block {
	s.bytes.Add(blockCost)
	if n := len(s.spare); n > 0 {
		b := s.spare[n-1]
		s.spare = s.spare[:n-1]
		s.unused = min(s.unused, n-1)
		return b
	}
	return makeBlock()
}

func makeBlock() *block {
	b := new(block)
	b.buf, b.mapped = takeMemory()
	return b
}

// giveBack gives the memory of a block back that nobody reads.
func (b *block) giveBack() {
	if b.mapped {
		giveMemory(b.buf)
		b.buf = nil
	}
}

// freeBlock takes back a block that nobody reads. Its memory goes when the mutex is
// given back: that takes a while, and writers wait for the mutex.
func (s *Stream) freeBlock(b *block) {
	s.bytes.Add(-blockCost)
	if len(s.spare) < burstBlocks && s.active.Load() {
		b.lost = false
		s.spare = append(s.spare, b)
		return
	}
	s.dead = append(s.dead, b)
}

// ReleaseSpare frees the spare blocks that were not needed for a second, except for a few.
// It must be called periodically.
func (s *Stream) ReleaseSpare(now time.Time) {
	s.mu.Lock()
	defer s.unlock()
	if now.Sub(s.checked) < time.Second {
		return
	}
	if n := min(s.unused, len(s.spare)) - spareBlocks; n > 0 {
		s.dead = append(s.dead, s.spare[:n]...)
		s.spare = slices.Delete(s.spare, 0, n)
	}
	s.unused, s.checked = len(s.spare), now
}

// unlock gives the mutex back, and then the memory of blocks that are not needed.
func (s *Stream) unlock() {
	if len(s.dead) == 0 {
		s.mu.Unlock()
		return
	}
	dead := s.dead
	s.dead = nil
	s.mu.Unlock()
	for _, b := range dead {
		b.giveBack()
	}
}
