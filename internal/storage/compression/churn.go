package compression

import "sync/atomic"

const (
	churnSize = 1024 // keys that a Churn can remember
	// A key churns from its churnLimit-th compression on, as long as each follows in the same or the next second.
	churnLimit = 4
)

// Churn recognizes keys that are compressed again and again, because they are in use. The zero value is usable, and it
// is safe for concurrent use. A race may lose a count.
type Churn struct {
	// Each word has, from the highest bit down: hash 40 | second 16 | count 8.
	words atomic.Pointer[[churnSize]atomic.Uint64]
}

// Note records that a key is about to be compressed at a Unix time, and reports whether it churns.
func (c *Churn) Note(hash uint64, second int64) (churns bool) {
	const hashShift, secondShift = 24, 8
	if c.words.Load() == nil {
		c.words.CompareAndSwap(nil, new([churnSize]atomic.Uint64))
	}
	place, count := &c.words.Load()[hash%churnSize], uint8(1)
	if old := place.Load(); old>>hashShift == hash>>hashShift && uint16(second)-uint16(old>>secondShift) <= 1 {
		count = min(uint8(old)+1, churnLimit)
	}
	place.Store(hash>>hashShift<<hashShift | uint64(uint16(second))<<secondShift | uint64(count))
	return count == churnLimit
}
