package core

import (
	"math/rand/v2"
	"slices"
)

// MaxRandomReply limits the reply to a negative count, in bytes. Redis has no limit, and runs out of memory.
const MaxRandomReply = 512 << 20

// ErrRandomReply is the error for a reply that would exceed MaxRandomReply.
const ErrRandomReply = "ERR value is out of range"

// PickIndexes picks count different numbers below n, ascending; all subsets are
// equally likely. count is well below n. (Floyd's algorithm: for each j from
// n-count on a number up to j, or j itself if that is taken already.)
func PickIndexes(r *rand.Rand, n, count int) []uint32 {
	size := 8
	for size < 2*count {
		size *= 2
	}
	table := make([]uint32, size) // open addressing; 0 is free, else number+1
	take := func(v uint32) bool {
		i := int(v*0x9e3779b1) & (size - 1)
		for ; table[i] != 0; i = (i + 1) & (size - 1) {
			if table[i] == v+1 {
				return false
			}
		}
		table[i] = v + 1
		return true
	}
	for j := n - count; j < n; j++ {
		if v := r.IntN(j + 1); !take(uint32(v)) {
			take(uint32(j))
		}
	}
	out := table[:0]
	for _, v := range table {
		if v != 0 {
			out = append(out, v-1)
		}
	}
	slices.Sort(out)
	return out
}
