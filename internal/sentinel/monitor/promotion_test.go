package monitor

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// restartEmpty restarts a node that has no persistence.
func (n *node) restartEmpty() {
	n.kill()
	n.offset, n.replID, n.previousReplID, n.loading = 0, n.w.newID(), "", false
	n.empty, n.neverLinked = true, true
	n.start()
}

func (w *world) requireEvent(limit Millis, channel string) {
	w.t.Helper()
	require.True(w.t, w.runUntil(limit, func() bool { return len(w.events(channel)) > 0 }), "no %s event", channel)
}

// refusedPromotion returns a deployment whose leader has selected the second node, which refuses REPLICAOF.
func refusedPromotion(t *testing.T) *world {
	w := deploy(t, 1, threeHosts)
	w.nodes[2].lagging = true
	w.run(200)
	w.nodes[1].loading = true
	w.nodes[0].kill()
	w.requireEvent(2000, "+selected-slave")
	w.run(100)
	w.nodes[2].lagging = false
	return w
}

func TestRefusedPromotionIsRepeated(t *testing.T) {
	w := refusedPromotion(t)
	w.nodes[1].loading = false
	w.requireSettled(3000)
	require.True(t, w.nodes[1].writable())
}

func TestReplicaThatRestartsAfterSelectionIsNotPromoted(t *testing.T) {
	for _, asPrimary := range []bool{false, true} {
		w := refusedPromotion(t)
		w.nodes[1].restartEmpty()
		if asPrimary {
			w.nodes[1].source = netip.AddrPort{}
		}
		w.requireSettled(15_000)
		require.True(t, w.nodes[2].writable())
	}
}

func TestPromotionIsNotRepeatedBeforeInfoOnANewConnection(t *testing.T) {
	testrun.Tier2(t)
	for i := range Millis(10) {
		w := refusedPromotion(t)
		w.nodes[1].kill()
		w.run(1200 + 7*i)
		w.nodes[1].restartEmpty()
		require.False(t, w.runUntil(2000, w.nodes[1].writable))
	}
}

func TestPromotionIsNotRepeatedAfterThePrimaryReturns(t *testing.T) {
	w := refusedPromotion(t)
	w.nodes[1].lagging = true
	w.nodes[0].start()
	w.run(3000)
	w.nodes[1].loading = false
	w.run(15_000)
	require.Empty(t, w.events("+promoted-slave"))
	require.False(t, w.nodes[1].isPrimary())
}

func TestPromotionIsNotRepeatedOnAReconfiguredReplica(t *testing.T) {
	w := refusedPromotion(t)
	w.nodes[2].promote()
	w.nodes[1].follow(w.nodes[2].addr())
	w.run(1500)
	w.nodes[1].loading = false
	w.run(5000)
	require.False(t, w.nodes[1].isPrimary())
}

func TestCoordinatedFailoverIgnoresATargetThatRestartsAsPrimary(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 2, sentinels: 3, quorum: 2})
	target := w.nodes[1]
	target.lagging = true
	w.run(200)
	require.Equal(t, "OK", w.sentinels[0].command("failover", "g0", "coordinated").Str)
	w.run(100)
	target.restartEmpty()
	target.source, target.lagging = netip.AddrPort{}, false
	w.requireSettled(30_000)
	require.Empty(t, w.events("+promoted-slave"))
}

func TestPriorityZeroIsRememberedAfterARestartAsPrimary(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 2, sentinels: 3, quorum: 2})
	w.nodes[1].priority = 0
	w.run(11_000)
	w.nodes[1].restartEmpty()
	w.nodes[1].source = netip.AddrPort{}
	w.nodes[0].kill()
	w.run(5000)
	require.Empty(t, w.events("+selected-slave"))
}

func TestNewPrimaryGetsTheWholeDownAfterPeriod(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 3, sentinels: 5, quorum: 1})
	next := w.addNode(6, firstNodePort)
	next.priority = 1
	next.follow(w.nodes[0].addr())
	w.run(11_000)
	w.isolate(5)
	w.nodes[0].kill()
	w.run(5000)
	require.True(t, next.writable())

	// Host 5 hears of the new primary shortly before it can reach it.
	w.heal()
	w.cut[[2]int{5, 6}] = true
	require.True(t, w.runUntil(5000, w.switched(0, w.nodes[0])))
	w.run(downAfter / 2)
	w.heal()
	w.requireSettled(15_000)
	require.Len(t, w.events("+promoted-slave"), 1)
}

// interruptHandover stops the leader of a coordinated failover to the second node when that node has caught up.
func interruptHandover(t *testing.T, seed uint64, nodes int, targetDies bool) *world {
	w := deploy(t, seed, deployment{groups: 1, nodes: nodes, sentinels: 3, quorum: 2})
	for _, n := range w.nodes[2:] {
		n.lagging = true
	}
	w.run(200)
	require.Equal(t, "OK", w.sentinels[0].command("failover", "g0", "coordinated").Str)
	require.True(t, w.runUntil(2000, func() bool { return !w.nodes[0].isPrimary() }))
	w.sentinels[0].kill()
	if targetDies {
		w.nodes[1].kill()
	}
	for _, n := range w.nodes {
		n.lagging = false
	}
	return w
}

func TestInterruptedHandoverKeepsThePromotedReplica(t *testing.T) {
	w := interruptHandover(t, 1, 3, false)
	w.requireSettled(60_000)
	require.True(t, w.nodes[1].writable())
}

func TestInterruptedHandoverDoesNotLeaveWritesPaused(t *testing.T) {
	testrun.Tier2(t)
	for nodes := 2; nodes <= 3; nodes++ {
		for seed := range uint64(3) {
			w := interruptHandover(t, seed, nodes, true)
			w.requireSettled(120_000)
			require.Nil(t, w.nodes[0].handover)
		}
	}
}

func TestSlowPromotionHasOneLeader(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(10) {
		w := deploy(t, seed, threeHosts)
		w.nodes[1].loading, w.nodes[2].loading = true, true
		w.nodes[0].kill()
		w.run(5000)
		require.Len(t, w.events("+elected-leader"), 1)
	}
}

func TestSlowPromotionsOfManyPrimariesHaveOneLeaderEach(t *testing.T) {
	testrun.Tier2(t)
	const groups = 6
	for seed := range uint64(8) {
		w := deploy(t, seed, deployment{groups: groups, nodes: 2, sentinels: 3, quorum: 2})
		w.latency = 40
		for _, n := range w.nodes {
			if n.loading = n.host != 1; !n.loading {
				w.after(w.between(0, 100), n.kill)
			}
		}
		w.run(downAfter + 1500)
		require.Len(t, w.events("+elected-leader"), groups)
	}
}

func TestAbortedHandoverAcceptsNoWriteWithoutATransaction(t *testing.T) {
	w := interruptHandover(t, 1, 3, true)
	w.latency = 200
	old := w.nodes[0]
	old.disabled = "CONFIG"
	w.manual = true
	w.nodes[2].promote()
	w.sentinels[1].input(func(m *Machine) { m.Hello("10.0.0.3,26379," + w.sentinels[2].m.id + ",9,g0,10.0.0.3,6379,9") })
	w.runUntil(120_000, func() bool { return old.handover == nil })
	offset := old.offset
	w.runUntil(5000, func() bool { return !old.isPrimary() })
	require.False(t, old.isPrimary())
	require.Equal(t, offset, old.offset)
}

func TestNodeChannelLeadsToNoUnknownAddress(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	sentinel := w.sentinels[0]
	primaryAfterHello := func(host string) string {
		hello := "10.0.0.3,26379," + w.sentinels[2].m.id + ",9,g0," + host + ",6379,9"
		sentinel.input(func(m *Machine) { m.helloOnNode(hello) })
		return sentinel.m.byName["g0"].primary.addr.host
	}
	require.Equal(t, "10.0.0.1", primaryAfterHello("10.0.0.3"), "that is still a replica")
	require.Equal(t, "10.0.0.1", primaryAfterHello("10.9.9.9"))
	w.nodes[0].hung = true
	w.runUntil(2*downAfter, sentinel.m.byName["g0"].primary.sdown)
	require.Equal(t, "10.9.9.9", primaryAfterHello("10.9.9.9"), "this sentinel may have missed a new replica")
}

func TestLeaderGivesUpAfterTilt(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	w.nodes[0].hung = true
	w.run(downAfter - 200)
	w.nodes[2].hung = true // The leader waits for its offset.
	require.True(t, w.runUntil(500, func() bool { return len(w.events("+elected-leader")) > 0 }))
	w.leader().pausedUntil = w.now + 2500
	w.nodes[0].hung, w.nodes[2].hung = false, false
	w.run(40_000)
	require.Len(t, w.events("+tilt"), 1)
	require.Empty(t, w.events("+selected-slave"))
	require.True(t, w.settled())
}
