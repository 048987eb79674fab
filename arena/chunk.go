package arena

import (
	"math/bits"
	"unsafe"
)

// What the granules of a chunk are used for. Pages and runs are kept apart so
// that a long run need not look for a gap between pages.
const (
	kindPages = iota
	kindRuns
	kindIdle
)

// chunk is 4 MiB of granules. The pool's lock guards it.
type chunk struct {
	base    unsafe.Pointer
	used    bitmap
	dirty   bitmap // whole system pages that are free, but backed by memory
	free    int    // granules
	longest int    // free run, granules
	kind    int
	sysPage int // granules per system page, a power of two

	bucket     int
	prev, next *chunk // in the bucket, or the idle list
}

type bitmap [chunkGrains / 64]uint64

// mask calls f with each word that the run at..at+n touches and its bits there.
func (b *bitmap) mask(at, n int, f func(w *uint64, m uint64)) {
	for n > 0 {
		in := min(64-at%64, n)
		f(&b[at/64], (^uint64(0)>>(64-in))<<(at%64))
		at, n = at+in, n-in
	}
}

func (b *bitmap) set(at, n int)   { b.mask(at, n, func(w *uint64, m uint64) { *w |= m }) }
func (b *bitmap) clear(at, n int) { b.mask(at, n, func(w *uint64, m uint64) { *w &^= m }) }

func (b *bitmap) count(at, n int) int {
	sum := 0
	b.mask(at, n, func(w *uint64, m uint64) { sum += bits.OnesCount64(*w & m) })
	return sum
}

// next is the first bit at or after from that equals value, or chunkGrains.
func (b *bitmap) next(from int, value bool) int {
	var flip uint64
	if !value {
		flip = ^uint64(0)
	}
	for i := from / 64; i < len(b); i++ {
		w := b[i] ^ flip
		if i == from/64 {
			w &= ^uint64(0) << (from % 64)
		}
		if w != 0 {
			return i*64 + bits.TrailingZeros64(w)
		}
	}
	return chunkGrains
}

// findRun is where the first run of n free granules begins; there is one.
func (c *chunk) findRun(n int) int {
	for at := c.used.next(0, false); at < chunkGrains; {
		end := c.used.next(at, true)
		if end-at >= n {
			return at
		}
		at = c.used.next(end, false)
	}
	panic("arena: no such run")
}

func (c *chunk) measure() {
	c.longest = 0
	for at := c.used.next(0, false); at < chunkGrains; {
		end := c.used.next(at, true)
		c.longest = max(c.longest, end-at)
		at = c.used.next(end, false)
	}
}

// systemPages extends a run to the boundaries of the system pages it touches.
func (c *chunk) systemPages(at, n int) (first, end int) {
	mask := c.sysPage - 1
	return at &^ mask, (at + n + mask) &^ mask
}

// take marks a run used and returns how many granules are no longer spare.
func (c *chunk) take(at, n int) (spare int) {
	c.used.set(at, n)
	first, end := c.systemPages(at, n)
	spare = c.dirty.count(first, end-first)
	c.dirty.clear(first, end-first)
	c.free -= n
	c.measure()
	return spare
}

// give marks a run free and returns how many granules became spare. A system
// page that another run still uses is not spare: purging any part of it would
// erase all of it.
func (c *chunk) give(at, n int) (spare int) {
	c.used.clear(at, n)
	first, end := c.systemPages(at, n)
	if c.used.count(first, c.sysPage) > 0 {
		first += c.sysPage
	}
	if first < end && c.used.count(end-c.sysPage, c.sysPage) > 0 {
		end -= c.sysPage
	}
	c.dirty.set(first, end-first)
	c.free += n
	c.measure()
	return end - first
}

// chunkLists holds the chunks of one kind by the length of their longest free run.
type chunkLists struct {
	heads  [chunkGrains + 1]*chunk
	filled bitmap // bit i says that heads[i+1] is not nil
}

// find returns the chunk whose longest free run fits n most closely, or nil.
func (l *chunkLists) find(n int) *chunk {
	if i := l.filled.next(n-1, true); i < chunkGrains {
		return l.heads[i+1]
	}
	return nil
}

func (l *chunkLists) add(c *chunk) {
	c.bucket = c.longest
	head := l.heads[c.bucket]
	c.prev, c.next = nil, head
	if head != nil {
		head.prev = c
	}
	l.heads[c.bucket] = c
	if c.bucket > 0 {
		l.filled.set(c.bucket-1, 1)
	}
}

func (l *chunkLists) remove(c *chunk) {
	if c.prev != nil {
		c.prev.next = c.next
	} else {
		l.heads[c.bucket] = c.next
	}
	if c.next != nil {
		c.next.prev = c.prev
	}
	c.prev, c.next = nil, nil
	if c.bucket > 0 && l.heads[c.bucket] == nil {
		l.filled.clear(c.bucket-1, 1)
	}
}

func (l *chunkLists) update(c *chunk) {
	if c.longest != c.bucket {
		l.remove(c)
		l.add(c)
	}
}
