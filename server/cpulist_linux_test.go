package server

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// TestPinnedLoops: the loops run where server-cpulist says, everything else
// where it was.
func TestPinnedLoops(t *testing.T) {
	var all unix.CPUSet
	require.NoError(t, unix.SchedGetaffinity(0, &all))
	cpu := 0
	for !all.IsSet(cpu) {
		cpu++
	}
	for list, want := range map[string]int{strconv.Itoa(cpu): 1, "nonsense": all.Count()} {
		n := startNode(t, false, "--server-cpulist", list)
		for _, l := range n.s.loops {
			n.s.onLoop(nil, l, func() {
				var set unix.CPUSet
				require.NoError(t, unix.SchedGetaffinity(0, &set))
				require.Equal(t, want, set.Count(), list)
			})
		}
		require.Equal(t, "+PONG", n.dial().do("PING"))
	}
	var now unix.CPUSet
	require.NoError(t, unix.SchedGetaffinity(0, &now))
	require.Equal(t, all, now)
}
