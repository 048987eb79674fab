package keyspace

import (
	"math/bits"
	"sync/atomic"

	"clusternode/slots"
)

// slotBits is a set of slots that many may change at once. It takes no memory until it gets a member.
type slotBits struct {
	words atomic.Pointer[slotWords]
	// touched has a bit for each run of words that has ever had a member. It lets next skip the others, because
	// housekeeping searches the nearly empty sets of all tenants.
	touched atomic.Uint64
}

const runWords = slots.Count / 64 / 64

type slotWords [slots.Count / 64]atomic.Uint64

func (b *slotBits) set(s slots.Slot) {
	if b.words.Load() == nil {
		b.words.CompareAndSwap(nil, new(slotWords))
	}
	if run := uint64(1) << (s / 64 / runWords); b.touched.Load()&run == 0 {
		b.touched.Or(run)
	}
	b.words.Load()[s/64].Or(1 << (s % 64))
}

func (b *slotBits) clear(s slots.Slot) {
	if words := b.words.Load(); words != nil {
		words[s/64].And(^(uint64(1) << (s % 64)))
	}
}

func (b *slotBits) has(s slots.Slot) bool {
	words := b.words.Load()
	return words != nil && words[s/64].Load()>>(s%64)&1 != 0
}

// word returns the members from 64*i to 64*i+63.
func (b *slotBits) word(i int) uint64 {
	if words := b.words.Load(); words != nil {
		return words[i].Load()
	}
	return 0
}

func (b *slotBits) count() (n int64) {
	for i := range len(slotWords{}) {
		n += int64(bits.OnesCount64(b.word(i)))
	}
	return n
}

// next is the first member at or after from, or slots.Count.
func (b *slotBits) next(from int) int {
	words := b.words.Load()
	if words == nil || from >= slots.Count {
		return slots.Count
	}
	w := words[from/64].Load() &^ (1<<(from%64) - 1)
	for i := from / 64; ; w = words[i].Load() {
		if w != 0 {
			return i*64 + bits.TrailingZeros64(w)
		}
		if i++; i%runWords == 0 {
			i += runWords * bits.TrailingZeros64(b.touched.Load()>>(i/runWords))
		}
		if i >= len(words) {
			return slots.Count
		}
	}
}
