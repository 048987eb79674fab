package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestPausedPrimaryIsDemotedBeforeItsPauseEnds(t *testing.T) {
	for _, args := range [][]string{nil, {"coordinated"}} {
		w := deploy(t, 1, threeHosts)
		w.checkPausedFailover(10_000, args...)
		require.Empty(t, w.events("+sdown"))
		require.Len(t, w.events("+promoted-slave"), 1)
	}
}

func TestForcedFailoverDemotesThePrimaryBeforeTheReplicasHaveSynchronized(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	for _, n := range w.nodes {
		n.syncTime = 5000
	}
	w.checkPausedFailover(1000)
}

func TestReturningPrimaryIsDemotedAtOnce(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(10) {
		deploy(t, seed, threeHosts).checkReturnOfPrimary()
	}
}

func TestLeaderDemotesAPrimaryThatReturnsDuringTheFailover(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 3, sentinels: 1, quorum: 1})
	for _, n := range w.nodes {
		n.syncTime = 8000
	}
	old := w.nodes[0]
	old.hung = true
	w.requireEvent(3000, "+promoted-slave")
	old.hung = false
	w.run(500)
	require.Empty(t, w.events("+failover-end"))
	require.False(t, old.isPrimary())
}

// The others may have made the old primary their primary again.
func TestSentinelWithoutAMajorityWaitsBeforeItDemotes(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	old := w.nodes[0]
	w.nodes[1].priority = 1
	old.hung = true
	require.True(t, w.runUntil(3000, w.switched(0, old)))
	w.run(100)
	w.isolate(3)
	w.sentinels[1].kill()
	w.run(5000)
	old.hung = false
	require.False(t, w.runUntil(7000, func() bool { return !old.isPrimary() }))
	require.True(t, w.runUntil(5000, func() bool { return !old.isPrimary() }))
}
