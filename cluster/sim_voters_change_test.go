package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// votersChanges are the kinds of change, with the number of voters before.
var votersChanges = []struct {
	before int
	begin  func(s *sim)
}{
	{0, func(s *sim) { s.beginSet(s.anyNode(), 3) }},
	{3, func(s *sim) { s.beginSet(s.anyNode(), 5) }},
	{5, func(s *sim) { s.beginSet(s.anyNode(), 3) }},
	{3, func(s *sim) { s.beginSet(s.anyNode(), 0) }},
	{3, func(s *sim) { voters, _ := s.fixedVoters(); s.beginRemove(s.anyNode(), voters[s.rand.IntN(3)]) }},
}

func (s *sim) raftLeader() *simNode {
	for _, n := range s.nodes {
		if n.m != nil && n.m.voters.leads() {
			return n
		}
	}
	return s.anyNode()
}

// votersDisturbances happen at a random step of a change.
var votersDisturbances = map[string]func(s *sim){
	"a crash":           func(s *sim) { s.crash(s.anyNode().i) },
	"crashes in a save": func(s *sim) { s.fragile = 0.005; s.run(300 * time.Millisecond); s.fragile = 0 },
	"the leader fails":  func(s *sim) { s.crash(s.raftLeader().i) },
	"the leader is cut": func(s *sim) { s.isolate(s.raftLeader()) },
	"a second command":  func(s *sim) { s.beginSet(s.anyNode(), []int{0, 3, 5}[s.rand.IntN(3)]) },
	"an election": func(s *sim) {
		_ = s.failover(s.nodes[2], FailoverMode(s.rand.IntN(2)))
		s.runUpTo(time.Second / 10)
		s.partition()
	},
	"an in-sync change": func(s *sim) { s.crash(2); s.runUpTo(time.Second / 5); s.isolate(s.nodes[0]) },
	"a migration": func(s *sim) {
		s.moveKeys(s.nodes[0], s.nodes[1], slots.Range{First: 0, Last: 1})
		s.runUpTo(time.Second / 5)
		s.isolate(s.nodes[s.rand.IntN(2)])
	},
}

// TestSimulationVotersChange disturbs each kind of change in each way. One seed tries every disturbance, and five every pair.
func TestSimulationVotersChange(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for i, name := range sortedKeys(votersDisturbances) {
			t.Run(name, func(t *testing.T) {
				change := votersChanges[(int(seed)+i)%len(votersChanges)]
				s := shardPair.build(t, seed<<8|uint64(i), change.before, true)
				s.after(time.Duration(s.rand.IntN(200))*time.Millisecond, func() { change.begin(s) })
				s.runUpTo(600 * time.Millisecond)
				votersDisturbances[name](s)
				s.run(3 * time.Second)
				s.recover()
			})
		}
	})
}

// TestSimulationMissedChanges: a primary that votes is cut off and replaced, and then misses two changes.
func TestSimulationMissedChanges(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := largeShard.build(t, seed, 5, true)
		s.isolate(s.nodes[0])
		s.run(100 * time.Millisecond)
		s.awaitWrites(4 * time.Second)
		for _, count := range []int{3, 5 * int(seed%2)} {
			s.must(s.complete(s.nodes[1], func(m *Machine) error { return m.SetVoters(s.now, count) }))
		}
		s.run(time.Second)
		s.setCut(0, 1+s.rand.IntN(5), false)
		s.run(2 * time.Second)
		s.recover()
	})
}

// copySchedules hide something from the new voters that the old ones have promised. Node 0 is the primary and node 1 its
// replica. replace gives the votes of old to three of the others.
var copySchedules = map[string]func(s *sim, old, others []*simNode, replace func()){
	"a lease": func(s *sim, old, others []*simNode, replace func()) {
		s.setTimeout(4 * time.Second)
		for _, n := range others[2:] {
			s.setCut(0, n.i, true)
		}
		s.run(5 * time.Second)
		s.isolate(s.nodes[0])
		replace()
		_ = s.failover(s.nodes[1], FailoverForce)
	},
	"a vote": func(s *sim, old, others []*simNode, replace func()) {
		s.setTimeout(4 * time.Second)
		replica := s.nodes[1]
		s.isolate(s.nodes[0])
		s.runUntil(10*time.Second, "an election", func() bool { return replica.m.election.epoch != 0 })
		s.drops = func(from, _ *simNode, k kind) bool { return from == replica && k != kindAsk }
		s.runUntil(2*time.Second, "the promotion", replica.m.self.primary)
		s.isolate(replica)
		replace()
		for _, n := range others[2:] {
			s.setCut(0, n.i, false)
		}
	},
	"an in-sync set": func(s *sim, old, others []*simNode, replace func()) {
		s.drops = func(_, to *simNode, k kind) bool { return k == kindDelta && slices.Contains(others[1:], to) }
		s.nodes[1].lagging = true
		s.until(5*time.Second, "the removal", func() bool { return !inSet(s.nodes[0], s.nodes[1]) })
		s.run(time.Second)
		s.crash(0)
		replace()
		s.isolate(old...)
		s.drops = nil
	},
}

func (s *sim) setTimeout(timeout time.Duration) {
	for _, n := range s.nodes {
		n.cfg.NodeTimeout = timeout
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
	s.run(2 * time.Second)
}

// TestSimulationNoticesMissingCopy proves the checks: they fail if new voters copy nothing from the old ones.
func TestSimulationNoticesMissingCopy(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, schedule := range copySchedules {
		for _, skipsCopy := range []bool{false, true} {
			s := votersShape{nodes: 8, shards: [][]int{{0, 1}}}.build(t, 1, 3, true)
			s.clients.expectsBug = true
			for _, n := range s.nodes {
				n.m.voters.skipCopy = skipsCopy
			}
			old, others := s.fixedVoters()
			schedule(s, old, others, func() {
				s.call(s.raftLeader(), func(m *Machine) {
					next := m.doc.next()
					next.excluded = m.doc.voters.nodes()
					m.voters.proposeDocument(next)
				})
				s.run(1500 * time.Millisecond)
			})
			s.run(3 * time.Second)
			require.Equal(t, skipsCopy, s.clients.violation != "", "%s: %s", name, s.clients.violation)
		}
	}
}

// TestSimulationEmptyVoter: a voter returns with an empty disk and a new ID, and gets the vote of its former self.
func TestSimulationEmptyVoter(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := []votersShape{oneShard, withWitness}[seed%2].build(t, seed, 3, true)
		n := s.anyNode()
		former := n.id()
		s.crash(n.i)
		s.runUpTo(2 * time.Second)
		n.disk, n.name = nil, n.name+1 // the Raft file stays
		s.start(n.i)
		s.meet(n.i, (n.i+1)%3)
		s.until(10*time.Second, "the join", func() (done bool) {
			s.call(n, func(m *Machine) { done = len(m.order) == 4 && m.JoinShard(s.now) })
			return done
		})
		s.until(20*time.Second, "the former ID is forgotten", func() (done bool) {
			s.call(n, func(m *Machine) { done = m.ForgetFormerSelf(s.now) })
			return done
		})
		s.recover()
		require.True(t, s.nodes[0].m.doc.votes(n.id()) && s.nodes[0].m.members[former].Forgotten)
		s.crash(s.primaryOf(0).i)
		s.run(100 * time.Millisecond)
		s.awaitWrites(3 * time.Second)
	})
}

// TestSimulationForce: FORCE restores a lost majority, and the lost voters follow when they return.
func TestSimulationForce(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := shardPair.build(t, seed, 3, true)
		force := func(m *Machine) error { return m.ForceVoters(s.now) }
		require.Equal(t, errVotersAlive, s.complete(s.nodes[0], force))
		voters, others := s.fixedVoters()
		s.crash(voters[1].i) // the last is the witness, so each shard keeps a copy
		s.crash(voters[2].i)
		s.run(3 * time.Second)
		require.Nil(t, s.primaryOf(0))
		s.begin(voters[0], force)
		s.must(s.complete(others[0], force))
		s.awaitVoters(3)
		s.awaitWrites(5 * time.Second)
		s.recover()
	})
}

// In state off, a wanted number would mean that the mode waits to start again.
func TestVotersStatusFollowsTheDocument(t *testing.T) {
	s := shardPair.build(t, 1, 3, true)
	s.beginSet(s.nodes[0], 0)
	for range 2000 {
		s.run(time.Millisecond)
		for _, n := range s.nodes {
			if v := n.view.Voters(); v.State != "on" {
				require.Zero(t, v.Wanted, "in state %s", v.State)
			}
		}
	}
	require.Equal(t, "off", s.nodes[0].view.Voters().State)
}
