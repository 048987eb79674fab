package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/commit"
	"clusternode/internal/testing/testrun"
)

// simProof models the proof of package appendonly.
type simProof struct {
	members commit.Proof
	synced  int // the length that the log had at least
}

// updateProof writes or withdraws the proof of a node. One that sends receipts acknowledges before its fsync.
func (s *sim) updateProof(n *simNode) {
	f, v := n.files, n.server
	switch {
	case f == nil:
	case f.persistence != always || f.unsaved(s.now) || len(v.queue) > 0 || v.diskError || n.view.Durability().Async():
		f.proof = simProof{}
	default:
		f.proof = simProof{f.proof.members.With(n.view.Durability().Name), min(v.acked, len(v.log))}
	}
}

func (f *simFiles) loadProof() commit.Proof {
	if len(f.log) < f.proof.synced {
		f.proof = simProof{}
	}
	return f.proof.members
}

// cutPower ends all running nodes at once. Each loses any part of what it had not acknowledged, and one without
// appendfsync always loses what it had not synced.
func (s *sim) cutPower() {
	s.logf("the power fails")
	nodes := s.running()
	for _, n := range nodes { // so that none sees the end of another
		n.paused = s.now + 1
	}
	for _, n := range nodes {
		s.crash(n.i)
		if f := n.files; f.persistence == always && !f.unsaved(s.now) {
			acked := min(n.server.acked, len(f.log))
			f.log = f.log[:acked+s.rand.IntN(len(f.log)-acked+1)]
		}
	}
}

// powerUp starts the nodes in any order, except for the lost ones.
func (s *sim) powerUp(lost ...*simNode) {
	for _, i := range s.rand.Perm(len(s.nodes)) {
		if n := s.nodes[i]; n.m == nil && !slices.Contains(lost, n) {
			s.runUpTo(200 * time.Millisecond)
			s.start(i)
		}
	}
}

// newProofSim has three shards with two replicas each, and appendfsync always on all nodes.
func newProofSim(t *testing.T, seed uint64) *sim {
	s := newSyncSim(t, seed, int(seed%2), threeShards(2)...)
	for _, n := range s.nodes {
		s.setPersistence(n, always)
	}
	s.runUpTo(time.Second)
	return s
}

// expectWait requires that a restarted primary does not serve without a member.
func (s *sim) expectWait(p, lost *simNode) {
	s.run(5 * time.Second)
	s.expectNoWrites(p)
	require.Contains(s.t, p.view.Durability().WaitsFor, "CLUSTER ACCEPTLOSS "+lost.lastID())
}

func (n *simNode) lastID() string {
	saved, _ := ParseConf(n.disk) // the simulation has written it
	return saved.Self
}

// snapshot returns a function that puts the node's disk back as it is now. No file's identity reveals that.
func (n *simNode) snapshot() (restore func()) {
	conf, files := n.disk, *n.files
	return func() {
		n.disk, *n.files = conf, files
		n.copied = true
		clear(n.boots)
	}
}

const proofPatience = 4 * time.Second // four node timeouts

// proofSchedules are power failures after which node 6 stays away. p is its primary, and r the other replica.
var proofSchedules = map[string]func(s *sim, p, r, lost *simNode){
	"under load": func(s *sim, _, _, lost *simNode) {
		s.cutPower()
		s.powerUp(lost)
		s.awaitWrites(proofPatience)
	},
	"with a lagging member": func(s *sim, _, r, lost *simNode) {
		[]*simNode{r, lost}[s.rand.IntN(2)].lagging = true
		s.runUpTo(300 * time.Millisecond)
		s.cutPower()
		r.lagging, lost.lagging = false, false
		s.powerUp(lost)
		s.awaitWrites(proofPatience)
	},
	"again before the shard has served": func(s *sim, _, _, lost *simNode) {
		for range 3 {
			s.cutPower()
			s.powerUp(lost)
			s.runUpTo(time.Second)
		}
		s.awaitWrites(proofPatience)
	},
	"again while the first set is pending": func(s *sim, p, r, lost *simNode) {
		s.cutPower()
		r.files.log = r.files.log[:min(len(r.files.log), len(p.files.log))]
		r.files.proof.synced = 0
		s.powerUp(lost)
		s.runUntil(proofPatience, "the end of restart recovery", func() bool { return !p.m.recovery.on })
		s.cutPower()
		s.powerUp(lost)
		s.awaitWrites(proofPatience)
	},
	"one member has no appendfsync always": func(s *sim, p, r, lost *simNode) {
		[]*simNode{p, r}[s.rand.IntN(2)].files.persistence = everySecond
		s.run(500 * time.Millisecond)
		s.cutPower()
		s.powerUp(lost)
		s.expectWait(p, lost)
	},
	"one member has no complete AOF": func(s *sim, p, r, lost *simNode) {
		s.resynchronize(r, always)
		r.files.baseAt = s.now + time.Minute
		s.awaitInSync()
		s.cutPower()
		s.powerUp(lost)
		s.expectWait(p, lost)
	},
	"one AOF is truncated": func(s *sim, p, r, lost *simNode) {
		s.cutPower()
		f := []*simNode{p, r}[s.rand.IntN(2)].files
		f.log = f.log[:s.rand.IntN(f.proof.synced)]
		s.powerUp(lost)
		s.expectWait(p, lost)
	},
	"one disk is a snapshot of the same incarnation": func(s *sim, p, r, lost *simNode) {
		restore := []*simNode{p, r}[s.rand.IntN(2)].snapshot()
		s.awaitWrites(5 * time.Second)
		s.cutPower()
		restore()
		s.powerUp(lost)
		s.run(5 * time.Second) // the proof is false, but the other member has the newer data
	},
	"both disks are snapshots of earlier incarnations": func(s *sim, p, r, lost *simNode) {
		restore := []func(){p.snapshot(), r.snapshot()}
		s.cutPower()
		s.repair()
		s.cutPower()
		for _, f := range restore {
			f()
		}
		s.powerUp(lost)
		s.run(5 * time.Second)
		s.expectNoWrites(p)
	},
	"a member ran a release without proofs in between": func(s *sim, p, r, lost *simNode) {
		s.crash(r.i)
		old := r.files.proof
		s.start(r.i)
		s.awaitInSync()
		s.cutPower()
		r.files.proof = old
		s.powerUp(lost)
		s.expectWait(p, lost)
	},
	"a member is being removed": func(s *sim, p, r, lost *simNode) {
		r.lagging = true
		s.runUntil(2*time.Second, "shrink", func() bool { return !inSet(p, r) })
		s.runUpTo(100 * time.Millisecond)
		s.cutPower()
		r.lagging = false
		s.powerUp(lost)
		s.expectWait(p, lost)
	},
	"the lost member had been elected": func(s *sim, p, r, lost *simNode) {
		s.crash(p.i)
		s.crash(r.i)
		s.until(5*time.Second, "failover", lost.m.self.primary)
		s.runUpTo(time.Second)
		s.cutPower()
		s.powerUp(lost)
		s.run(5 * time.Second)
	},
}

func TestSimulationProof(t *testing.T) {
	testrun.Tier2(t)
	for _, name := range sortedKeys(proofSchedules) {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, func(t *testing.T, seed uint64) {
				s := newProofSim(t, seed)
				proofSchedules[name](s, s.nodes[0], s.nodes[3], s.nodes[6])
				s.repair()
			})
		})
	}
}

// TestSimulationPowerCuts cuts the power during other faults. One node of each shard stays away until the next round.
func TestSimulationPowerCuts(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newProofSim(t, seed)
		for range 4 {
			calm := s.rand.IntN(3) == 0
			for i := 0; i < 4 && !calm; i++ {
				s.faultBeforePowerCut(s.nodes[s.rand.IntN(len(s.nodes))])
				s.runUpTo(700 * time.Millisecond)
			}
			var lost []*simNode
			for shard := range 3 {
				n := s.nodes[shard+3*s.rand.IntN(3)]
				if !calm || !n.m.self.primary() {
					lost = append(lost, n)
				}
			}
			s.cutPower()
			clear(s.cut)
			for _, n := range s.nodes {
				n.lagging = false
			}
			if s.powerUp(lost...); calm {
				s.awaitWrites(proofPatience)
			} else {
				s.run(proofPatience)
			}
			s.repair()
			s.until(5*time.Second, "complete AOFs", func() bool { return !slices.ContainsFunc(s.nodes, s.unsaved) })
			s.run(100 * time.Millisecond)
		}
	})
}

func (s *sim) faultBeforePowerCut(n *simNode) {
	if n.m == nil {
		s.start(n.i)
		return
	}
	switch s.rand.IntN(4) {
	case 0:
		s.crash(n.i)
	case 1:
		n.lagging = true
	case 2:
		s.isolate(n)
	default:
		_ = s.failover(n, FailoverMode(s.rand.IntN(2)))
	}
}

// TestSimulationNoticesFalseProofs proves the tests above: they fail if members claim writes that they had not synced.
func TestSimulationNoticesFalseProofs(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newProofSim(t, 2)
	s.clients.expectsBug = true
	restore := []func(){s.nodes[0].snapshot(), s.nodes[3].snapshot()}
	s.awaitWrites(5 * time.Second)
	s.cutPower()
	for _, f := range restore {
		f()
	}
	s.powerUp(s.nodes[6])
	s.run(proofPatience)
	require.NotEmpty(t, s.clients.violation)
}

func TestSimulationAcceptLoss(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newProofSim(t, seed)
		p, r, lost := s.nodes[0], s.nodes[3], s.nodes[6]
		accept := func(n *simNode, ids ...string) (err error) {
			s.call(n, func(m *Machine) { err = m.AcceptLoss(s.now, ids) })
			return err
		}
		require.Equal(t, errNotAwaited, accept(p, lost.id()))
		r.files.persistence = everySecond // one proof is not enough, although the primary has every write
		s.run(500 * time.Millisecond)
		s.cutPower()
		s.powerUp(lost)
		s.expectWait(p, lost)

		require.Equal(t, errNotAwaited, accept(r, lost.lastID()))
		require.ErrorContains(t, accept(p, lost.lastID(), r.id()), "has returned")
		for _, id := range []string{p.id(), s.nodes[1].id(), "x"} {
			require.ErrorContains(t, accept(p, lost.lastID(), id), "does not wait for")
		}
		s.expectWait(p, lost)
		s.must(accept(p, lost.lastID()))
		if s.rand.IntN(2) == 0 { // the decision is saved
			s.crash(p.i)
			s.start(p.i)
		}
		s.awaitWrites(proofPatience)
		s.repair()
	})
}
