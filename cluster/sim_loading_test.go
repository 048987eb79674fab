package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// simLoad is a load that outlasts a failover.
const simLoad = 3 * time.Second

// loadSlowly makes each restarted primary load its files for a time. The running nodes get a lock, as later ones do.
func (s *sim) loadSlowly(d time.Duration) {
	s.loadTime = d
	for _, n := range s.nodes {
		n.m.files.lock.begin(s.lockOf(n))
	}
	s.run(200 * time.Millisecond)
}

// lockOf is Config.Lock. A copy of a directory runs as another simNode.
func (s *sim) lockOf(n *simNode) uint64 {
	if s.loadTime == 0 {
		return 0
	}
	return uint64(1 + n.i + 1000*n.reboots)
}

// beginLoad lets the server judge its files when the load has ended.
func (s *sim) beginLoad(v *simServer) {
	v.loading = true
	s.after(s.loadTime, func() {
		if v.n.m == nil || v.n.server != v {
			return
		}
		v.loading, v.follows = false, v.n.m.self.rec.Primary
		s.finishLoad(v)
		s.ready(v.n)
	})
}

// flushConf makes the last save survive, as it does when only the process ends.
func (n *simNode) flushConf() {
	if n.unsaved != nil {
		n.flushRaft()
		n.disk, n.unsaved = n.unsaved, nil
	}
}

// killAndRestart starts a primary again at once, with a share of its stream in its files.
func (s *sim) killAndRestart(p *simNode, share float64) {
	p.flushConf()
	s.crashWith(p, share)
	s.start(p.i)
}

// expectEarlyFailover waits for writes while the old primary loads, and then for its return as a replica.
func (s *sim) expectEarlyFailover(old *simNode) {
	s.awaitWrites(simLoad - 500*time.Millisecond)
	require.True(s.t, old.server.loading)
	require.False(s.t, old.m.self.primary())
	s.until(10*time.Second, "replication", func() bool { return old.m.data.FromPrimary })
}

// expectLateDecision checks that the primary asks no replica to take over while it loads.
func (s *sim) expectLateDecision(p *simNode) {
	for p.server.loading {
		require.True(s.t, p.m.self.owner() && p.m.recovery.successor == "", "a failover during the load")
		s.run(10 * time.Millisecond)
	}
}

// drain stops the writes to a primary until its replicas have all of them, unless they lag.
func (h asyncShard) drain(p *simNode) {
	p.held = h.now + time.Second
	h.runUntil(time.Second, "the replicas", func() bool {
		return !slices.ContainsFunc(h.shardOf(p), func(n *simNode) bool { return !n.lagging && n.server.end() < p.server.end() })
	})
}

// earlyFailovers are restarts of the primary p of an asynchronous shard. The clients check that no write is lost.
var earlyFailovers = map[string]func(h asyncShard, p, r, other *simNode){
	"an old RDB file": func(h asyncShard, p, _, _ *simNode) {
		h.drain(p)
		h.killAndRestart(p, 0.5)
		h.expectEarlyFailover(p)
	},
	"a complete AOF, and one replica lags": func(h asyncShard, p, r, other *simNode) {
		other.lagging = true
		h.run(200 * time.Millisecond)
		h.drain(p)
		h.killAndRestart(p, 1)
		h.expectEarlyFailover(p)
		require.True(h.t, r.m.self.primary())
	},
	"a replica has not read its socket": func(h asyncShard, p, _, other *simNode) {
		h.drain(p)
		other.server.stuck = true
		h.killAndRestart(p, 0.5)
		h.run(time.Second)
		require.True(h.t, p.m.self.owner() && p.m.recovery.successor == "")
		other.server.stuck = false
		h.runUntil(500*time.Millisecond, "the request", func() bool { return p.m.recovery.successor != "" })
		h.awaitWrites(simLoad)
	},
	"the AOF has more than the replicas": func(h asyncShard, p, r, other *simNode) {
		r.lagging, other.lagging = true, true
		h.run(200 * time.Millisecond)
		h.killAndRestart(p, 1)
		h.expectLateDecision(p)
		h.expectServes(p)
	},
	"cluster-replica-no-failover": func(h asyncShard, p, r, other *simNode) {
		for _, n := range []*simNode{r, other} {
			n.cfg.ReplicaNoFailover = true
			h.call(n, func(m *Machine) { m.Configure(h.now, n.cfg) })
		}
		h.drain(p)
		h.killAndRestart(p, 1)
		h.expectLateDecision(p)
		h.expectServes(p)
		h.settle()
		h.drain(p)
		h.killAndRestart(p, 0.5) // newer data outweighs the directive
		h.expectEarlyFailover(p)
	},
	"replicas of an older release": func(h asyncShard, p, r, other *simNode) {
		for _, n := range []*simNode{r, other} {
			h.call(n, func(m *Machine) { m.self.rec.Capabilities, m.dirty.record = ownCapabilities&^capEarlyFailover, true })
		}
		h.drain(p)
		h.killAndRestart(p, 0.5)
		h.expectLateDecision(p)
	},
	"a reboot": func(h asyncShard, p, _, _ *simNode) {
		h.drain(p)
		p.reboots++
		h.killAndRestart(p, 0.5)
		h.expectLateDecision(p)
	},
	"the whole shard restarts": func(h asyncShard, p, r, other *simNode) {
		h.drain(p)
		for _, n := range []*simNode{r, other, p} {
			h.killAndRestart(n, 1)
		}
		h.expectLateDecision(p)
		h.expectServes(p)
	},
	"the replica dies when it is asked": func(h asyncShard, p, _, _ *simNode) {
		h.drain(p)
		h.killAndRestart(p, 1)
		h.runUntil(simLoad, "the request", func() bool { return p.m.recovery.successor != "" })
		successor := h.byID(p.m.recovery.successor)
		h.runUpTo(80 * time.Millisecond)
		h.clients.unchecked = successor.m.self.primary() // it may have writes of its own
		h.crashWith(successor, 0)
		h.awaitWrites(30 * time.Second)
	},
}

// startCopy starts a copy of a primary's directory, which the other nodes admit because they cannot reach the original.
func (s *sim) startCopy(p *simNode) *simNode {
	p.flushConf()
	files := s.copyDirectory(p)
	files.log = files.log[:len(files.log)/2] // the replicas have more
	clone := s.nodes[s.add()]
	s.putDirectory(clone, files)
	clone.cloneOf = p
	s.isolate(p)
	s.start(clone.i)
	return clone
}

// expectNoRequest checks that a copy asks for no failover, although a majority and its replicas answer it.
func (s *sim) expectNoRequest(clone *simNode) {
	s.until(simLoad, "a majority", func() bool { return clone.m.leaseEnds() > s.now })
	s.run(500 * time.Millisecond)
	require.True(s.t, clone.server.loading && clone.m.self.owner())
	require.Empty(s.t, clone.m.recovery.successor)
}

func TestSimulationEarlyFailover(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for name, run := range earlyFailovers {
			t.Run(name, func(t *testing.T) {
				h := newAsyncShard(t, seed, anyAge)
				h.loadSlowly(simLoad)
				run(h, h.members[0], h.members[1], h.members[2])
				h.settle()
			})
		}
		t.Run("a copy of the directory beside the primary", func(t *testing.T) {
			h := newAsyncShard(t, seed, anyAge)
			h.loadSlowly(simLoad)
			clone := h.startCopy(h.members[0])
			h.expectNoRequest(clone)
			h.killAndRestart(clone, 1) // it has held its own lock now, but has not served
			h.expectNoRequest(clone)
		})
	})
}

// The replica of the source is elected while the target's claim is provisional, and crashes before that claim ends.
func TestSimulationSuccessorCrashesInMigration(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1+int(seed%2))...)
		s.loadSlowly(simLoad)
		from, to, third := s.nodes[0], s.nodes[1], s.nodes[2]
		s.moveOneKey(from, to)
		s.runUntil(time.Second, "the provisional claim", func() bool { return to.m.migration.incoming.seq != 0 })
		s.mute[[2]int{from.i, to.i}], s.mute[[2]int{third.i, to.i}] = true, true // no confirmation arrives
		s.run(30 * time.Millisecond)
		s.killAndRestart(from, 1)
		elected := func(n *simNode) bool { return n.m.self.primary() }
		replicas := s.nodes[3:]
		s.runUntil(from.cfg.NodeTimeout, "the election", func() bool { return slices.ContainsFunc(replicas, elected) })
		successor := replicas[slices.IndexFunc(replicas, elected)]
		s.runUpTo(30 * time.Millisecond)
		require.False(t, successor.m.self.slots.Has(slotOfKey(0)), "the migrating slot is not decided yet")
		s.killAndRestart(successor, 1)
		if seed/2%2 == 0 {
			s.killAndRestart(to, 1)
		}
		s.runUpTo(2 * from.cfg.NodeTimeout)
		s.repair()
	})
}

// A member of the in-sync set takes over whatever the files have, but not at the request of a copy. Then all faults
// of TestSimulationSyncChaos meet primaries that are loading.
func TestSimulationEarlyFailoverInSync(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1+int(seed%2))...)
		if seed/2%2 == 0 {
			s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.SetVoters(s.now, 3) }))
		}
		s.loadSlowly(simLoad)
		s.killAndRestart(s.nodes[0], 1)
		s.expectEarlyFailover(s.nodes[0])
		s.awaitInSync()

		for range 3 {
			from, to := s.primaryOf(int(slotOfKey(1))), s.primaryOf(slots.Count-1)
			s.moveOneKey(from, to)
			s.midst(from, to)
			s.killAndRestart([]*simNode{from, to}[s.rand.IntN(2)], s.rand.Float64())
			s.awaitInSync()
		}
		s.syncChaos()
		s.repair()

		s.expectNoRequest(s.startCopy(s.primaryOf(0)))
	})
}

// The failed source's last record still claims the slot that it had released. That is no reason to delete its keys.
func TestSuccessorKeepsKeysThatOnlyItsPredecessorClaims(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(1)...)
	old, successor := s.nodes[0], s.nodes[3]
	id := old.id()
	s.crash(old.i)
	s.until(10*time.Second, "the election", successor.m.self.owner)
	m := successor.m
	var released slots.Set
	released.Add(0)
	m.bind(0, m.nodes[id])
	m.loseKeysIfClaimed(&released)
	m.confirmLosses()
	require.True(t, m.loss.unconfirmed.slots.Has(0))
	require.False(t, m.loss.open)
}
