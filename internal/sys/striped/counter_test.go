package striped

import (
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestEstimateIsWithinAStepPerOtherPart(t *testing.T) {
	testrun.Tier2(t)
	for _, parts := range []int32{1, 2, maxParts} {
		var c Counter
		var want int64
		r := rand.New(rand.NewPCG(uint64(parts), 0))
		for range 20_000 {
			i := r.Int32N(parts)
			n := (r.Int64N(201) - 90) << r.IntN(12)
			before := c.estimateFor(i)
			c.addTo(i, n)
			want += n
			require.Equal(t, want, c.Sum())
			require.Equal(t, before+n, c.estimateFor(i), "a processor sees its own additions at once")
			require.InDelta(t, want, c.estimateFor(r.Int32N(parts)), float64(parts-1)*(Step-1))
		}
	}
}

func TestConcurrentAdditions(t *testing.T) {
	const goroutines, additions, n = 8, 20_000, 1000
	var c Counter
	var done sync.WaitGroup
	for range goroutines {
		done.Go(func() {
			for range additions {
				c.Add(n)
				c.addTo(0, n)
			}
		})
	}
	done.Wait()
	require.EqualValues(t, 2*goroutines*additions*n, c.Sum())
	require.InDelta(t, c.Sum(), c.Estimate(), float64(c.used.Load())*Step)
}
