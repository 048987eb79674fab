package suggest

import (
	"bytes"
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"testing"

	"clusternode/arena"
	"clusternode/internal/testing/testrun"
	"clusternode/object"

	"github.com/stretchr/testify/require"
)

func beginsWith(text, prefix []rune, edits int) bool {
	switch {
	case edits < 0:
		return false
	case len(text) == 0 || len(prefix) == 0:
		return len(prefix) <= edits
	case text[0] == prefix[0] && beginsWith(text[1:], prefix[1:], edits):
		return true
	}
	return beginsWith(text[1:], prefix[1:], edits-1) || beginsWith(text[1:], prefix, edits-1) || beginsWith(text, prefix[1:], edits-1)
}

func FuzzCompleteAgainstBruteForce(f *testing.F) {
	testrun.Tier2(f)
	random := rand.New(rand.NewPCG(1, 2))
	word := func(longest int) (w []byte) {
		for range random.IntN(longest + 1) {
			w = append(w, []string{"a", "A", "b", "é", "É", "è", "世", "\x00", "\xff"}[random.IntN(9)]...)
		}
		return w
	}
	pool := arena.NewPool(arena.PoolOptions{})
	f.Cleanup(pool.Close)
	d := open(object.NewSpace(arena.New(pool), maphash.MakeSeed()), make([]byte, object.RootSize))
	for range 1000 {
		require.NoError(f, d.put(suggestion{word(7), float32(random.IntN(9) - 2), word(2)}))
	}
	for range 60 {
		f.Add(word(6))
	}
	f.Fuzz(func(t *testing.T, prefix []byte) {
		lowerPrefix := bytes.ToLower(prefix)
		for edits := range 2 {
			var want []completion
			for s := range d.all {
				if lower := bytes.ToLower(s.text); beginsWith(bytes.Runes(lower), bytes.Runes(lowerPrefix), edits) {
					want = append(want, completion{s, score(s.weight, lower, lowerPrefix)})
				}
			}
			slices.SortFunc(want, betterFirst)
			for _, limit := range []int{1, 5, d.Len()} {
				require.Equal(t, want[:min(limit, len(want))], d.complete(prefix, edits == 1, limit))
			}
		}
	})
}
