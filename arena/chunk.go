package arena

import (
	"math/bits"
	"unsafe"
)

// chunk is 4 MiB of granules. The pool's lock guards it.
type chunk struct {
	base    unsafe.Pointer
	vacant  runs   // free granules
	warm    runs   // free granules that are backed by memory
	dirty   bitmap // warm granules that form whole system pages
	sysPage int    // granules per system page, a power of two
	purged  bool   // a part has been given back to the system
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

// runStart is where the run of set bits that ends before end begins.
func (b *bitmap) runStart(end int) int {
	for end > 0 {
		inWord := (end-1)%64 + 1
		ones := bits.LeadingZeros64(^(b[(end-1)/64] << (64 - inWord)))
		end -= ones
		if ones < inWord {
			break
		}
	}
	return end
}

// systemPages extends a run to the boundaries of the system pages it touches.
func (c *chunk) systemPages(at, n int) (first, end int) {
	mask := c.sysPage - 1
	return at &^ mask, (at + n + mask) &^ mask
}

// take marks a run used and returns how many granules are no longer spare.
func (c *chunk) take(at, n int) (spare int) {
	first, end := c.systemPages(at, n)
	c.vacant.remove(at, n)
	c.warm.remove(at, n)
	for _, rest := range [2][2]int{{first, at}, {at + n, end}} { // the system pages become resident as a whole
		for i := rest[0]; i < rest[1]; i++ {
			if c.vacant.bits.count(i, 1) > c.warm.bits.count(i, 1) {
				c.warm.add(i, 1)
			}
		}
	}
	spare = c.dirty.count(first, end-first)
	c.dirty.clear(first, end-first)
	return spare
}

// give marks a run free and returns how many granules became spare. A system
// page that another run still uses is not spare: purging any part of it would
// erase all of it.
func (c *chunk) give(at, n int) (spare int) {
	c.vacant.add(at, n)
	c.warm.add(at, n)
	first, end := c.systemPages(at, n)
	if c.vacant.bits.count(first, c.sysPage) < c.sysPage {
		first += c.sysPage
	}
	if first < end && c.vacant.bits.count(end-c.sysPage, c.sysPage) < c.sysPage {
		end -= c.sysPage
	}
	c.dirty.set(first, end-first)
	return end - first
}
