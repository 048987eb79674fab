package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/commit"
	"clusternode/internal/testing/testrun"
)

// The model of the conclusive proofs of package appendonly. sim.crash is a power failure, after which there is none.

// takeConclusiveProof is the check at the start.
func (f *simFiles) takeConclusiveProof() (members commit.Proof) {
	if len(f.log) >= f.conclusive.synced {
		members = f.conclusive.members
	}
	f.conclusive = simProof{}
	return members
}

// kill ends a process on a machine that keeps running. Its AOF has what it has acknowledged, except by receipts.
func (s *sim) kill(n *simNode) {
	v, f, name := n.server, n.files, n.view.Durability().Name
	s.crash(n.i)
	if f.persistence >= everySecond && !f.unsaved(s.now) {
		acked := min(v.acked, len(v.log))
		f.log = slices.Clip(v.log[:acked+s.rand.IntN(len(v.log)-acked+1)])
		f.conclusive = simProof{v.conclusive.With(name), max(acked, v.promised)}
	}
}

// shutDown ends a process with a final save.
func (s *sim) shutDown(n *simNode) {
	v, f, name := n.server, n.files, n.view.Durability().Name
	s.crash(n.i)
	f.log = slices.Clip(v.log)
	f.conclusive = simProof{v.conclusive.With(name), len(v.log) + len(v.queue)}
}

// endAll ends all running nodes at once.
func (s *sim) endAll(end func(*simNode)) {
	s.logf("all nodes end")
	nodes := s.running()
	for _, n := range nodes { // so that none sees the end of another
		n.paused = s.now + 1
	}
	for _, n := range nodes {
		end(n)
	}
}

// newLogSim has three shards with the default log, whose fsync comes once a second.
func newLogSim(t *testing.T, seed uint64, replicas int) *sim {
	s := newSyncSim(t, seed, 0, threeShards(replicas)...)
	for _, n := range s.nodes {
		s.setPersistence(n, everySecond)
	}
	s.runUpTo(time.Second)
	return s
}

// conclusivePatience allows for the brief wait for a silent member, or for an election.
const conclusivePatience = 6 * time.Second

// queueWrites makes a replica acknowledge writes that it has not applied.
func (s *sim) queueWrites(r *simNode) {
	r.server.busyUntil = s.now + time.Minute
	s.runUntil(time.Second, "a committed write in the queue", func() bool {
		return len(r.server.queue) > 0 && s.byID(r.m.self.rec.Primary).server.acked > len(r.server.log)+20
	})
}

// conclusiveSchedules end all nodes of shards with one replica. p is a primary, and r its replica.
var conclusiveSchedules = map[string]func(s *sim, p, r *simNode){
	"killed, without the replica": func(s *sim, _, r *simNode) {
		s.endAll(s.kill)
		s.powerUp(r)
		s.awaitWrites(conclusivePatience)
	},
	"killed, without the primary": func(s *sim, p, _ *simNode) {
		s.endAll(s.kill)
		s.powerUp(p)
		s.awaitWrites(conclusivePatience)
	},
	"shut down with save rules, without either": func(s *sim, p, r *simNode) {
		p.files.persistence, r.files.persistence = saveRules, saveRules
		s.endAll(s.shutDown)
		s.powerUp([]*simNode{p, r}[s.rand.IntN(2)])
		s.awaitWrites(conclusivePatience)
	},
	"killed again before the shard has served": func(s *sim, p, r *simNode) {
		lost := []*simNode{p, r}[s.rand.IntN(2)]
		for range 3 {
			s.endAll(s.kill)
			s.powerUp(lost)
			s.runUpTo(2 * time.Second)
		}
		s.awaitWrites(conclusivePatience)
	},
	"the machines have restarted": func(s *sim, p, r *simNode) {
		s.cutPower()
		for _, n := range s.nodes { // nothing is lost, but no node can know that
			n.files.log = slices.Clip(n.server.log)
		}
		s.powerUp(r)
		s.expectWait(p, r)
	},
	"the primary's shutdown saved nothing": func(s *sim, p, r *simNode) {
		saved := p.files.log
		s.awaitWrites(5 * time.Second)
		s.endAll(s.shutDown)
		p.files.log = saved
		s.powerUp(r)
		s.expectWait(p, r)
	},
	"the replica had sent receipts": func(s *sim, p, r *simNode) {
		s.queueWrites(r)
		s.endAll(s.kill)
		s.powerUp(p)
		s.run(conclusivePatience)
		require.False(s.t, r.m.self.primary())
	},
	"the replica had been removed": func(s *sim, p, r *simNode) {
		s.kill(r)
		s.runUntil(2*time.Second, "shrink", func() bool { return len(p.view.CommitRule().Replicas) == 0 })
		s.awaitWrites(5 * time.Second)
		s.endAll(s.kill)
		s.powerUp(p)
		s.run(conclusivePatience)
		require.False(s.t, r.m.self.primary())
	},
	"the absent replica had been elected": func(s *sim, p, r *simNode) {
		s.kill(p)
		s.until(5*time.Second, "failover", r.m.self.primary)
		s.awaitWrites(5 * time.Second)
		s.endAll(s.kill)
		s.powerUp(r)
		s.run(conclusivePatience)
		require.False(s.t, p.m.self.owner())
	},
	"the absent node is only cut off": func(s *sim, p, r *simNode) {
		i := s.rand.IntN(2)
		away, other := []*simNode{p, r}[i], []*simNode{r, p}[i]
		s.isolate(away)
		s.kill(other)
		s.start(other.i)
		s.awaitWrites(conclusivePatience)
	},
}

func TestSimulationConclusiveProof(t *testing.T) {
	testrun.Tier2(t)
	for _, name := range sortedKeys(conclusiveSchedules) {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, func(t *testing.T, seed uint64) {
				s := newLogSim(t, seed, 1)
				conclusiveSchedules[name](s, s.nodes[0], s.nodes[3])
				s.repair()
			})
		})
	}
}

// An operator stops a shard, and gives its primary the file of another server. The replicas keep their files.
func TestSimulationRestoredFile(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newLogSim(t, seed, 1+int(seed%2))
		p := s.nodes[0]
		shard := s.shardOf(p)
		for _, n := range shard {
			n.paused = s.now + 1
		}
		for _, n := range shard {
			[]func(*simNode){s.kill, s.shutDown}[s.rand.IntN(2)](n)
		}
		s.clients.unchecked = true
		foreign := simEntry{key: -1, history: 1 << 30}
		p.files.log = []simEntry{foreign}
		s.start(p.i)
		s.powerUp()
		s.until(conclusivePatience, "the restored data on all nodes", func() bool {
			lacks := func(n *simNode) bool { return len(n.server.log) == 0 || n.server.log[0] != foreign }
			return !slices.ContainsFunc(shard, lacks)
		})
		require.True(t, p.m.self.owner())
	})
}

// TestSimulationKills ends all processes during other faults. One node of each shard stays away until the next round.
func TestSimulationKills(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		replicas := 1 + int(seed%2)
		s := newLogSim(t, seed, replicas)
		for range 4 {
			for range 4 {
				s.faultBeforeKill(s.nodes[s.rand.IntN(len(s.nodes))])
				s.runUpTo(700 * time.Millisecond)
			}
			var lost []*simNode
			for shard := range 3 {
				lost = append(lost, s.nodes[shard+3*s.rand.IntN(1+replicas)])
			}
			s.endAll(func(n *simNode) {
				if n.files.unsaved(s.now) || s.rand.IntN(2) == 0 { // no last copy may be only in memory
					s.shutDown(n)
				} else {
					s.kill(n)
				}
			})
			clear(s.cut)
			for _, n := range s.nodes {
				n.lagging = false
			}
			s.powerUp(lost...)
			s.run(conclusivePatience)
			s.repair()
			s.until(5*time.Second, "complete AOFs", func() bool { return !slices.ContainsFunc(s.nodes, s.unsaved) })
		}
	})
}

func (s *sim) faultBeforeKill(n *simNode) {
	if n.m == nil {
		s.start(n.i)
		return
	}
	switch s.rand.IntN(5) {
	case 0:
		s.kill(n)
	case 1:
		n.lagging = true
	case 2:
		s.isolate(n)
	case 3:
		n.server.busyUntil = s.now + 2*time.Second
	default:
		_ = s.failover(n, FailoverMode(s.rand.IntN(2)))
	}
}

// TestSimulationNoticesProofsThatIgnoreReceipts shows that the tests above would fail with a false proof.
func TestSimulationNoticesProofsThatIgnoreReceipts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newLogSim(t, 2, 1)
	s.clients.expectsBug = true
	s.queueWrites(s.nodes[3])
	s.endAll(s.kill)
	s.nodes[3].files.conclusive.synced = 0
	s.powerUp(s.nodes[0])
	s.run(conclusivePatience)
	require.NotEmpty(t, s.clients.violation)
}

// A primary knows that it has the last copy before it commits a write alone, but only if its shard has had a replica.
func TestSimulationLastCopy(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for _, n := range newLogSim(t, seed, 0).nodes {
			require.False(t, n.view.Durability().LastCopy)
		}
		s := newLogSim(t, seed, 1)
		i := s.rand.IntN(2)
		lost, left := s.nodes[3*i], s.nodes[3-3*i]
		commitsAlone := func() bool {
			rule := left.view.CommitRule()
			alone := rule.Primary && !rule.Unconfirmed && len(rule.Replicas) == 0
			require.True(t, !alone || left.view.Durability().LastCopy)
			return alone
		}
		require.False(t, left.view.Durability().LastCopy)
		s.kill(lost)
		s.runUntil(conclusivePatience, "the only member", commitsAlone)
		s.kill(left)
		s.start(left.i)
		s.runUntil(conclusivePatience, "the only member after its restart", commitsAlone)
		s.repair()
		require.False(t, left.view.Durability().LastCopy || lost.view.Durability().LastCopy)
	})
}
