package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestPlannedFailoverWaitsForIndexes(t *testing.T) {
	testrun.Tier2(t)
	for _, command := range [][]string{{"failover", "g0"}, {"failover", "g0", "coordinated"}} {
		for _, primaryFails := range []bool{false, true} {
			w := deploy(t, 1, oneReplica)
			primary, replica := w.nodes[0], w.nodes[1]
			replica.restoring, w.manual = true, len(command) == 2
			require.Equal(t, "OK", w.sentinels[0].command(command...).Str)
			w.run(60_000)
			require.True(t, primary.writable())
			require.Empty(t, w.events("+selected-slave"))
			if primaryFails {
				primary.kill()
			} else {
				replica.restoring = false
			}
			w.run(10_000)
			require.True(t, replica.writable())
			require.Len(t, w.events("+selected-slave"), 1)
		}
	}
}

func TestAutomaticFailoverPrefersIndexes(t *testing.T) {
	for ready := 1; ready <= 2; ready++ {
		w := deploy(t, 1, threeHosts)
		w.nodes[3-ready].restoring = true
		w.nodes[0].kill()
		w.nodes[1].offset, w.nodes[2].offset = w.nodes[0].offset, w.nodes[0].offset
		w.requireSettled(10_000)
		require.True(t, w.nodes[ready].writable())
	}
}

func TestForcedFailoverOfADeadPrimaryDoesNotWaitForIndexes(t *testing.T) {
	w := deploy(t, 1, oneReplica)
	w.nodes[1].restoring, w.manual = true, true
	w.sentinels[1].kill()
	w.sentinels[2].kill()
	w.nodes[0].kill()
	w.run(100)
	require.Equal(t, "OK", w.sentinels[0].command("failover", "g0").Str)
	w.run(10_000)
	require.True(t, w.nodes[1].writable())
}
