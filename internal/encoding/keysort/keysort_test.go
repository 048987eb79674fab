package keysort

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSliceIsAStableSort(t *testing.T) {
	type value struct {
		key       uint64
		tie, came int
	}
	rng := rand.New(rand.NewPCG(1, 1))
	keys := []func() uint64{
		rng.Uint64,
		func() uint64 { return 7 },
		func() uint64 { return rng.Uint64N(3) * (math.MaxUint64 / 2) },
		func() uint64 { return rng.Uint64() >> rng.IntN(64) },
		func() uint64 { return FloatKey(rng.NormFloat64()) },
	}
	for _, key := range keys {
		for _, n := range []int{0, 1, fewItems, fewItems + 1, 300, 5000} {
			values := make([]value, n)
			for i := range values {
				values[i] = value{key(), rng.IntN(3), i}
			}
			want := slices.Clone(values)
			slices.SortStableFunc(want, func(a, b value) int { return cmp.Or(cmp.Compare(a.key, b.key), a.tie-b.tie) })
			Slice(values, func(v *value) uint64 { return v.key }, func(a, b *value) int { return a.tie - b.tie })
			require.Equal(t, want, values)
		}
	}
}

func TestKeysKeepTheOrder(t *testing.T) {
	numbers := []float64{math.Inf(-1), -2, -1, -5e-324, 0, 5e-324, 1, math.MaxFloat64, math.Inf(1)}
	for i := range numbers[1:] {
		require.Less(t, FloatKey(numbers[i]), FloatKey(numbers[i+1]))
	}
	require.Equal(t, FloatKey(0), FloatKey(math.Copysign(0, -1)))
	texts := []string{"", "a", "a\x01", "abcdefgh", "abcdefgiZ", "b", "\xff"}
	for i := range texts[1:] {
		require.Less(t, TextKey([]byte(texts[i])), TextKey([]byte(texts[i+1])))
	}
}
