package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// detach plays CLUSTER REPLICATE NO ONE, which repeats its call for a while.
func (s *sim) detach(n *simNode) (err error) {
	for range 30 {
		if n.m == nil {
			return ErrInSync
		}
		if s.call(n, func(m *Machine) { err = m.Detach(s.now) }); err != ErrInSync {
			break
		}
		s.run(50 * time.Millisecond)
	}
	s.logf("REPLICATE NO ONE on node %d: %v", n.i, err)
	return err
}

// attachSpares makes each empty primary a replica of the owner of a slot.
func (s *sim) attachSpares(slotOf func(*simNode) int) {
	s.until(40*time.Second, "no spares", func() bool {
		spare := func(n *simNode) bool { return n.m != nil && n.m.self.primary() && !n.m.self.owner() && !n.cfg.Witness }
		for _, n := range s.nodes {
			if p := s.primaryOf(slotOf(n)); spare(n) && p != nil {
				s.call(n, func(m *Machine) { _ = m.Replicate(s.now, p.id(), true) })
			}
		}
		return !slices.ContainsFunc(s.nodes, spare)
	})
}

func TestDetach(t *testing.T) {
	s := newSyncSim(t, 1, 1, threeShards(2)...)
	p, first, last := s.nodes[0], s.nodes[3], s.nodes[6]
	require.NoError(t, s.detach(p))
	require.True(t, p.m.self.owner())

	require.NoError(t, s.detach(first))
	s.run(time.Second)
	require.True(t, p.m.nodes[first.id()].primary())
	require.NotEqual(t, p.m.self.rec.Shard, first.m.self.rec.Shard)
	require.False(t, inSet(p, first))

	require.Equal(t, ErrInSync, s.detach(last), "cluster-min-in-sync-replicas needs it")
	s.crashWith(p, 1)
	s.until(5*time.Second, "failover", func() bool { return last.m.self.owner() })
}

// The voters must not mistake a detached replica for a successor, which waits for the lease of its former primary.
func TestDetachedReplicaCanTakeSlotsAtOnce(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(1)...)
	source, spare := s.nodes[1], s.nodes[3]
	require.NoError(t, s.detach(spare))
	s.until(spare.cfg.lease()/2, "a confirmed in-sync set", func() bool {
		return spare.m.sync.checkSyncTarget(source.m.self, spare.m.self) == nil
	})
}

// An import would keep the target from making its first set, while the source makes its own.
func TestMigrationWaitsForTheFirstSets(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(0)...)
	m := s.nodes[0].m
	target := m.nodes[s.nodes[1].id()]
	m.self.rec.sync.forgetSet()
	require.NoError(t, m.CanGive(s.now, target.id, &m.self.slots))
	target.rec.sync.forgetSet()
	require.Equal(t, ErrTargetAsync, m.CanGive(s.now, target.id, &m.self.slots))
}

func TestPrimaryCrashesAfterReleasingItsReplica(t *testing.T) {
	for seed := range uint64(10) { // a crash may or may not keep an unsynced nodes.conf
		s := newSyncSim(t, seed+1, 0, threeShards(1)...)
		p := s.nodes[0]
		require.NoError(t, s.detach(s.nodes[3]))
		s.crashWith(p, 1)
		s.run(time.Second)
		s.start(p.i)
		s.until(5*time.Second, "a lease", func() bool { return p.m.leased() && !p.m.recovery.on })
	}
}

func TestDetachKeepsTheLastCopy(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(1)...)
	s.crashWith(s.nodes[0], 1)
	_ = s.detach(s.nodes[3]) // it succeeds without effect once the node is elected
	s.awaitWrites(5 * time.Second)
	require.True(t, s.nodes[3].m.self.owner())
}

// TestSimulationDetach detaches replicas amid the faults of TestSimulationSyncChaos. The clients check every reply.
func TestSimulationDetach(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		var s *sim
		if seed%2 == 0 {
			s = newSyncSim(t, seed, 0, threeShards(1+int(seed/2%2))...)
		} else {
			s = votersShapes[seed%5].build(t, seed, 3, true)
		}
		for range 30 {
			s.syncTrouble()
			s.runUpTo(1500 * time.Millisecond)
			if s.rand.IntN(3) == 0 {
				_ = s.detach(s.anyNode())
			}
		}
		s.mend()
		s.attachSpares(func(n *simNode) int { return 5000 * (n.i % 4) })
		s.repair()
	})
}

// TestSimulationDetachInRegions detaches replicas of both regions before a switch.
func TestSimulationDetachInRegions(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newRegionSim(t, seed, seed%2 == 0)
		for range 3 {
			require.NoError(t, s.detach(s.anyNode()))
			s.runUpTo(time.Second)
		}
		s.awaitWrites(5 * time.Second)
		s.attachSpares(func(n *simNode) int { return 10000 * (n.i % 2) })
		s.awaitActive(east)
		s.switchTo(west)
	})
}

// TestSimulationPilotUndoesDetach: the autopilot gives a detached replica a role again.
func TestSimulationPilotUndoesDetach(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		size := pilotSize{1, 2}
		s := (&pilotOperation{zones: "abc", from: size}).setUp(t, seed)
		s.awaitGoal(size, false)
		for range 4 {
			_ = s.detach(s.anyNode()) // its primary may need it
			s.runUpTo(2 * time.Second)
		}
		s.endTrouble()
		s.awaitGoal(size, false)
	})
}
