package latency

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSpikes(t *testing.T) {
	var s spikes
	require.Zero(t, s.stats(10).n)
	s.add(100, 5)
	s.add(100, 9)
	s.add(100, 7)
	s.add(102, 1)
	require.Equal(t, []spike{{100, 9}, {102, 1}}, s.list())
	require.Equal(t, spikeStats{n: 2, average: 5, deviation: 4, period: 10}, s.stats(110))
	for i := range int64(200) {
		s.add(1000+i, i)
	}
	list := s.list()
	require.Len(t, list, spikesKept)
	require.Equal(t, spike{1040, 40}, list[0])
	require.Equal(t, spike{1199, 199}, s.last())
	require.Equal(t, int64(199), s.most)
}

func TestGraph(t *testing.T) {
	var s spikes
	for i, ms := range []int64{1, 5, 12, 7, 3, 12} {
		s.add(int64(1000+100*i), ms)
	}
	require.Equal(t, "command - high 12 ms, low 1 ms (all time high 12 ms)\n"+strings.Repeat("-", 80)+"\n"+
		"  #  #\n"+
		"  |_ |\n"+
		" o|| |\n"+
		"_|||#|\n"+
		"      \n"+
		"111115\n"+
		"hhhhh8\n"+
		"     m\n", s.graph("command", 5000))
}
