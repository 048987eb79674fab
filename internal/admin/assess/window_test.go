package assess

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWindow(t *testing.T) {
	for info, want := range map[string]int{"": 1, "maxmemory:0": mostReads, "maxmemory:1000000000\nused_memory:999000000": 1, "maxmemory:5\nused_memory:9": 1} {
		w := newWindow(fakeSource(info + "\n").primaries[0].room())
		require.Equal(t, 1, w.reads)
		for range 10 {
			w.adjust(100)
		}
		require.Equal(t, want, w.reads, info)
		w.adjust(500_000)
		w.adjust(100)
		require.Equal(t, 1, w.reads, info)
	}
	require.Equal(t, 1, nextCount(250, 500_000, math.MaxInt))
}

func TestSpentBudgetEndsReads(t *testing.T) {
	p := &probe{sampledKey: &sampledKey{typ: "stream"}, reader: &reader{meter: &meter{}}}
	require.True(t, p.read("XRANGE", "k", "-", "+").IsError())
	require.True(t, p.starved)

	e := newEstimator(fakeSource(""), newCensus(0), byLength)
	e.exhausted = true
	require.False(t, e.estimate(nil, &notes{}).Reliable)
}
