package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// loseBothReplicas stops the replicas of the first shard, after a write to key 0 that neither has. Then the primary
// loses its data, and the replicas return.
func (s *sim) loseBothReplicas(whileAlone func()) {
	p, first, last := s.nodes[0], s.nodes[3], s.nodes[6]
	s.crash(first.i)
	s.run(2 * time.Second)
	s.awaitWrites(2 * time.Second)
	p.paused = s.now + 200*time.Millisecond // or it would accept writes to most keys before it notices
	s.crash(last.i)
	p.server.write(0, p.server.values[0].next())
	s.run(3 * time.Second)
	s.expectNoWrites(p)
	whileAlone()
	s.crashWith(p, 0)
	s.repair()
}

func TestSimulationReadsWithoutReplicas(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 1, threeShards(2)...)
		s.loseBothReplicas(func() {
			commits := s.nodes[0].server.commits
			for key := range simKeys / 3 {
				committed := commits.LastWrite(uint16(slotOfKey(key))) <= commits.Offset()
				require.Equal(t, committed, s.now-s.clients.read[key] < 2500*time.Millisecond, "reads of key %d", key)
			}
			s.isolate(s.nodes[0])
			s.run(2 * time.Second)
			for key := range simKeys / 3 {
				require.False(t, s.servesReads(s.nodes[0].server, key), "without a lease")
			}
		})
	})
}

func TestReadOfUncommittedWriteIsDetected(t *testing.T) {
	s := newSyncSim(t, 1, 1, threeShards(2)...)
	s.clients.readsAll, s.clients.expectsBug = true, true
	s.loseBothReplicas(func() {})
	require.NotEmpty(t, s.clients.violation)
}

// watchRefusals returns the time for which primaries with a lease have refused writes so far.
func (s *sim) watchRefusals() *time.Duration {
	const step = 10 * time.Millisecond
	total := new(time.Duration)
	var watch func()
	watch = func() {
		refuses := func(n *simNode) bool {
			return n.m.self.owner() && n.m.status.ok && s.leased(n) && n.server.commits.Rule().Refuses
		}
		if slices.ContainsFunc(s.running(), refuses) {
			*total += step
		}
		s.after(step, watch)
	}
	watch()
	return total
}

// TestSimulationPilotWithTwoCopies: ordinary events need no operator if each write needs a replica, and a shard refuses
// writes only while it has none.
func TestSimulationPilotWithTwoCopies(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 2, 2, "abcabc")
		s.minInSync = 1
		for _, n := range s.nodes {
			n.cfg.MinInSyncReplicas = 1
			s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		}
		refused, shards := s.watchRefusals(), 2
		primary := func() *simNode { return s.primaryOf(0) }
		replica := func() *simNode { return s.replicasOf(primary())[s.rand.IntN(2)] }
		// serveWithout requires writes while some nodes are down.
		serveWithout := func(within time.Duration, nodes ...*simNode) {
			for _, n := range nodes {
				s.crash(n.i)
			}
			s.run(50 * time.Millisecond)
			s.awaitWrites(within)
			s.runUpTo(3 * time.Second)
			s.endTrouble()
		}
		for _, e := range []struct {
			name    string
			refuses time.Duration
			run     func()
		}{
			{"formation", 0, func() {}},
			{"manual failover", 0, func() { s.must(s.failover(replica(), FailoverAgreed)) }},
			{"a replica is down", 0, func() { serveWithout(2*time.Second, replica()) }},
			{"the primary is down", 0, func() { serveWithout(4*time.Second, primary()) }},
			{"the primary is cut off", time.Second, func() { // until its lease ends
				s.isolate(primary())
				serveWithout(4 * time.Second)
			}},
			{"a replica loses its disk", 0, func() {
				s.loseDisk(replica())
				serveWithout(2 * time.Second)
			}},
			{"the primary loses its disk", 0, func() {
				s.loseDisk(primary())
				serveWithout(4 * time.Second)
			}},
			{"scale-out", 0, func() {
				shards = 3
				s.scale(3, 2)
				s.addPods("abc")
			}},
			{"both replicas are down", 10 * time.Second, func() {
				serveWithout(10*time.Second, s.replicasOf(primary())...)
			}},
			{"two of a shard are down", 10 * time.Second,
				func() { serveWithout(12*time.Second, primary(), replica()) }},
			{"scale-in", 0, func() {
				shards = 2
				s.scale(2, 2)
				s.awaitPlan(2, 2)
				s.stopRetired(6)
			}},
		} {
			s.logf("event: %s", e.name)
			*refused = 0
			e.run()
			s.awaitPlan(shards, 2)
			require.LessOrEqual(t, *refused, e.refuses, e.name)
		}
	})
}

// A spare takes no writes, so it lacks no replica. Its wait would raise the alert ClusternodeShardWaiting for good.
func TestSpareDoesNotWaitForReplicas(t *testing.T) {
	s := newPilotSim(t, 1, 1, 2, "abca")
	s.minInSync = 1
	for _, n := range s.nodes {
		n.cfg.MinInSyncReplicas = 1
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
	s.awaitPlan(1, 2)
	s.run(time.Second)
	for _, n := range s.nodes {
		require.Equal(t, "sync", n.view.Durability().Mode)
		require.Empty(t, n.view.Durability().WaitsFor)
	}
}
