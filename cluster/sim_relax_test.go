package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

const (
	relaxedTimeout = 5 * time.Second
	// regularGap is the longest time between two heartbeats to a voter on the regular schedule: its jitter, and a slow tick.
	regularGap = relaxedTimeout/8 + 120*time.Millisecond
)

// relaxedSim returns a quiet cluster of the smallest size that relaxes its heartbeats, with a replica in each shard. The
// nodes for which old is true behave like an older release.
func relaxedSim(t *testing.T, seed uint64, old func(*simNode) bool) *sim {
	s := newSim(t, seed, 2*relaxVoters)
	for _, n := range s.nodes {
		n.cfg.NodeTimeout = relaxedTimeout
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		if old(n) {
			n.m.timers.relaxation.suspendUntil(forever)
		}
	}
	s.drops = func(_, to *simNode, k kind) bool { return k == kindLate && old(to) }
	s.create(relaxVoters)
	s.write()
	s.awaitRelaxed(old)
	return s
}

func (s *sim) awaitRelaxed(old func(*simNode) bool) {
	s.until(8*relaxedTimeout, "relaxed heartbeats", func() bool {
		return !slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.m != nil && !old(n) && !n.m.timers.relaxation.on })
	})
}

func noneOld(*simNode) bool { return false }

func TestRelaxedHeartbeatsKeepTheLease(t *testing.T) {
	testrun.Tier2(t)
	s := relaxedSim(t, 1, noneOld)
	s.run(relaxedTimeout / 2)
	pings := func() (sum int64) {
		for _, n := range s.nodes {
			sum += n.m.counters.sent[kindPing].Load()
		}
		return sum
	}
	before := pings()
	const roundTrip = 40 * time.Millisecond
	for end := s.now + relaxedTimeout; s.now < end; s.run(10 * time.Millisecond) {
		for _, n := range s.nodes[:relaxVoters] {
			require.Greater(t, n.m.lease.end-s.now, n.cfg.lease()-regularGap-roundTrip, "node %d", n.i)
		}
	}
	regular := int64(len(s.nodes) * (10*relaxVoters + 2*(relaxVoters-1)))
	require.Less(t, pings()-before, regular/2)
}

// TestSimulationRelaxedFailover: the node timeouts of a failed primary begin about as early as on the regular schedule, also in
// a mixed cluster, and its replica takes over.
func TestSimulationRelaxedFailover(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		old := func(n *simNode) bool { return seed%2 == 1 && n.i%3 == 0 }
		s := relaxedSim(t, seed, old)
		s.run(time.Second + time.Duration(s.rand.Int64N(int64(relaxedTimeout/2))))
		i := s.rand.IntN(relaxVoters)
		victim, successor := s.nodes[i], s.nodes[i+relaxVoters]
		id := victim.m.ID()
		switch seed % 3 {
		case 0:
			s.crash(i)
		case 1:
			victim.paused = s.now + time.Hour
		case 2:
			for j := range s.nodes {
				s.mute[[2]int{i, j}], s.mute[[2]int{j, i}] = true, true
			}
		}
		s.run(regularGap + victim.cfg.lateAfter() + 150*time.Millisecond) // and a tick, and the way of the report
		for _, n := range s.nodes[:relaxVoters] {
			require.True(t, n == victim || n.m.nodes[id].since != 0, "node %d has not asked", n.i)
		}
		s.until(relaxedTimeout+time.Second/2, "failover", func() bool {
			return successor.m.self.owner() && successor.m.leased()
		})
		s.checkEpochs()
	})
}

// TestRelaxedReplicaNoticesAMinority: a shard is cut off, so its replica still hears the only node that it asks often.
func TestRelaxedReplicaNoticesAMinority(t *testing.T) {
	testrun.Tier2(t)
	s := relaxedSim(t, 1, noneOld)
	s.run(relaxedTimeout / 2)
	for j := range s.nodes {
		if j%relaxVoters != 0 {
			s.setCut(0, j, true)
			s.setCut(relaxVoters, j, true)
		}
	}
	s.run(relaxedTimeout + regularGap)
	require.False(t, s.nodes[0].m.status.ok)
	require.False(t, s.nodes[relaxVoters].m.status.ok)
	clear(s.cut)
	s.until(4*relaxedTimeout, "healed", func() bool { return s.converged() && s.allOK() })
	s.awaitRelaxed(noneOld)
}

// A large cluster sends few heartbeats until its first slot is assigned.
func TestHeartbeatsOfALargeClusterWithoutSlots(t *testing.T) {
	testrun.Tier3(t)
	const shards = 3
	s := newSim(t, 1, largeNodes)
	s.dialPeers()
	for i := 1; i < len(s.nodes); i++ {
		s.meet(i, 0)
	}
	s.until(20*time.Second, "membership", s.converged)
	timeout, sent := s.nodes[0].cfg.NodeTimeout, &s.nodes[1].m.counters.sent[kindPing]
	s.run(timeout)
	before := sent.Load()
	s.run(timeout)
	require.LessOrEqual(t, sent.Load()-before, int64(2*rotationNodes))

	for i, n := range s.nodes[:shards] {
		s.call(n, func(m *Machine) {
			s.must(m.AddSlots(s.now, []slots.Range{share(i, shards)}))
			require.False(t, slices.ContainsFunc(m.order, func(o *node) bool { return o.since == 0 && o.nextPing > m.now }))
		})
	}
	s.until(2*timeout, "cluster_state:ok", s.allOK)
}

func TestOnlyVotersAnnounceFailuresInALargeCluster(t *testing.T) {
	testrun.Tier3(t)
	const shards = largeNodes / 2
	s := newSim(t, 1, largeNodes)
	s.create(shards)
	s.write()
	id, successor := s.nodes[0].m.ID(), s.nodes[shards]
	s.crash(0)
	s.until(3*successor.cfg.NodeTimeout, "failover", func() bool {
		return successor.m.self.owner() && successor.m.leased()
	})
	for _, n := range s.nodes[shards+1:] {
		require.True(t, n.m.nodes[id].fail, "node %d", n.i)
		require.Zero(t, n.m.counters.sent[kindFail].Load(), "node %d", n.i)
	}
	s.start(0)
	s.until(5*successor.cfg.NodeTimeout, "recovery", func() bool { return s.converged() && s.allOK() })
}
