package bufpool

import (
	"math/bits"
	"slices"
	"sync"
	"time"
)

const (
	// LongSize is the length from which a slice should grow through the pool even if the old one cannot be reused.
	LongSize = 32 << 10

	maxDoubled = 1 << 20  // up to this capacity, Reserve uses powers of two
	maxBytes   = 64 << 20 // of all free slices above maxSmall
	maxIdle    = time.Second
)

type entry struct {
	buf   []byte
	freed time.Time
}

type pool struct {
	mu    sync.Mutex
	free  map[int][]entry // by size class, the oldest first
	bytes int
}

var shared = pool{free: make(map[int][]entry)}

// Get returns an empty slice with a capacity of at least n.
func Get(n int) []byte {
	if n <= maxSmall {
		return getSmall(n)
	}
	return shared.get(n)
}

// Put offers a slice for reuse. Nothing may refer to any part of its capacity afterwards.
func Put(b []byte) {
	if cap(b) < MinSize {
		return
	}
	poison(b)
	if size, _ := class(cap(b)); size <= maxSmall {
		putSmall(b)
	} else {
		shared.put(b, time.Now())
	}
}

// Reserve returns b with room for n more bytes. Nothing else may refer to b, which is reused if it is too small.
func Reserve(b []byte, n int) []byte {
	if n <= cap(b)-len(b) {
		return b
	}
	return replace(b, n)
}

func replace(b []byte, n int) []byte {
	need := len(b) + n
	size := max(need, 2*len(b))
	if need <= maxDoubled { // with few sizes, few slices are idle
		size = 1 << bits.Len(uint(need-1))
	}
	grown := Move(b, size)
	if cap(b) <= maxDoubled { // a larger size is unlikely to be needed again
		Put(b)
	}
	return grown
}

// Grow returns b with room for n more bytes. Like append, it leaves the old slice valid.
func Grow(b []byte, n int) []byte {
	if n <= cap(b)-len(b) {
		return b
	}
	return append(Get(max(len(b)+n, 2*len(b))), b...)
}

// Release leaves the slices above 64 KiB that have not been used for a second to the garbage collector.
// It returns their size in bytes.
func Release(now time.Time) int { return shared.release(now) }

// class rounds n down to one of eight sizes per power of two, and returns the step to the next.
func class(n int) (size, step int) {
	step = 1 << (bits.Len(uint(n)) - 4)
	return n &^ (step - 1), step
}

func (p *pool) get(n int) []byte {
	if n > maxBytes {
		return allocate(n)
	}
	size, step := class(n)
	if size < n {
		size += step
	}
	if b := p.take(size); b != nil {
		return b
	}
	return allocate(size)
}

func (p *pool) take(size int) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	list := p.free[size]
	if len(list) == 0 {
		return nil
	}
	b := list[len(list)-1].buf
	p.free[size] = slices.Delete(list, len(list)-1, len(list))
	p.bytes -= cap(b)
	return b
}

func (p *pool) put(b []byte, now time.Time) {
	size, _ := class(cap(b))
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bytes+cap(b) <= maxBytes {
		p.free[size] = append(p.free[size], entry{b[:0], now})
		p.bytes += cap(b)
	}
}

func (p *pool) release(now time.Time) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.bytes
	for size, list := range p.free {
		n := 0
		for ; n < len(list) && now.Sub(list[n].freed) >= maxIdle; n++ {
			p.bytes -= cap(list[n].buf)
		}
		p.free[size] = slices.Delete(list, 0, n)
	}
	return before - p.bytes
}
