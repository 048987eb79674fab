package arena

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRunsKnowTheLongest(t *testing.T) {
	s, rng := &runs{index: new(runIndex)}, rand.New(rand.NewPCG(1, 1))
	for range 3000 {
		at := rng.IntN(chunkGrains)
		n := min(1+rng.IntN(1<<rng.IntN(11)), chunkGrains-at)
		if rng.IntN(2) == 0 {
			s.add(at, n)
		} else {
			s.remove(at, n)
		}
		longest, run := 0, 0
		for i := range chunkGrains {
			run = (run + 1) * s.bits.count(i, 1)
			longest = max(longest, run)
		}
		require.Equal(t, longest, s.longest)
		require.Equal(t, n <= longest, s.index.find(n) == s)
		if n <= longest {
			require.Equal(t, n, s.bits.count(s.bestFit(n), n))
		}
	}
}

func TestResidentMemoryIsReusedFirst(t *testing.T) {
	forEachPageSize(t, func(t *testing.T, pool *Pool, k *kernel) {
		a := New(pool)
		defer a.Release()
		var blocks [4]filledBlock
		for i := range blocks {
			blocks[i] = allocFilled(t, a, 256<<10)
		}
		a.Free(blocks[0].ref, Entry)
		pool.Trim(0, math.MaxInt64)
		a.Free(blocks[2].ref, Entry)
		before := k.resident()
		for range 12 {
			allocFilled(t, a, 20<<10)
		}
		require.Equal(t, before, k.resident())
	})
}
