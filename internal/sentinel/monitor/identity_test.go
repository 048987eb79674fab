package monitor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// twoAddresses returns a deployment whose sentinels know the only replica under two addresses.
func twoAddresses(t *testing.T, seed uint64) *world {
	w := deploy(t, seed, deployment{groups: 1, nodes: 2, sentinels: 3, quorum: 2})
	w.nodes[1].announcesAlias = true
	w.run(12_000)
	require.Len(t, w.sentinels[0].m.groups[0].replicas, 2)
	return w
}

func TestReplicaWithTwoAddressesIsPromotedUnderTheListedOne(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(5) {
		w := twoAddresses(t, seed)
		w.nodes[0].kill()
		w.requireSettled(3000)
		require.Equal(t, "10.0.0.102", w.sentinels[0].m.groups[0].primary.addr.host)
		require.False(t, w.runUntil(30_000, func() bool { return !w.nodes[1].writable() }))
	}
}

func TestAliasOfThePrimaryIsNoCandidate(t *testing.T) {
	w := twoAddresses(t, 1)
	w.checkPausedFailover(2000)
	w.run(11_000)
	w.nodes[0].priority = 0
	w.run(11_000)
	require.Contains(t, w.sentinels[0].command("failover", "g0").Str, "NOGOODSLAVE")
	w.nodes[0].priority = 200
	w.run(11_000)
	w.checkPausedFailover(2000)
	require.True(t, w.nodes[0].writable())
}

func TestAliasIsRecognizedAfterARestart(t *testing.T) {
	testrun.Tier2(t)
	for delay := Millis(0); delay < 300; delay += 30 {
		w := twoAddresses(t, 1)
		w.checkPausedFailover(2000)
		w.latency = 50
		w.run(10_000 + delay)
		w.nodes[1].kill()
		w.nodes[1].start()
		require.False(t, w.runUntil(12_000, func() bool { return !w.nodes[1].writable() }))
	}
}
