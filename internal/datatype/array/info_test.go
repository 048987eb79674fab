package array

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datatype"
)

// measure and countIn skip the elements of most chunks, and must agree with a count of the indexes.
func TestCountingByChunks(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for kind := range valueKinds {
		h, indexes := newHost(t, 0), []uint64{r.Uint64N(5000)}
		for range kind * 400 {
			gap := r.Uint64N(1 << []int{0, 2, 24}[r.IntN(102)/50])
			indexes = append(indexes, indexes[len(indexes)-1]+1+gap)
		}
		e := edit(datatype.Open(h))
		for _, index := range indexes {
			e.addRun(index, [][]byte{[]byte(randomValue(r, kind))})
		}
		require.NoError(t, e.set())
		e.close()
		a := h.view()
		for _, size := range []uint64{256, 4096, 65536} {
			got, want := layout{sliceSize: size, sparseMax: 10}, layout{sliceSize: size, sparseMax: 10}
			for from, to := 0, 0; from < len(indexes); from = to {
				to, _ = slices.BinarySearch(indexes, (indexes[from]/size+1)*size)
				want.addSlice(indexes[from], indexes[to-1], uint64(to-from))
			}
			got.measure(&a)
			require.Equal(t, want, got)
		}
		near := func() uint64 { return indexes[r.IntN(len(indexes))] + r.Uint64N(3) - 1 }
		for range 300 {
			s := spanOf(near(), near())
			from, _ := slices.BinarySearch(indexes, s.lo)
			to, _ := slices.BinarySearch(indexes, s.hi+1)
			require.EqualValues(t, to-from, a.countIn(s), "%+v", s)
		}
	}
}
