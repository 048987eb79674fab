package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// write plays clients and replication: primaries that serve get writes, and replicas that
// reach their primary follow it. It goes on for ever.
func (s *sim) write() {
	s.writes = true
	for _, n := range s.nodes {
		if n.m == nil || s.now < n.paused {
			continue
		}
		d := n.m.data
		if p := s.byID(n.m.self.rec.Primary); !n.m.self.primary() {
			if p == nil || p.m.self.rec.Primary != "" || p.m.recovery.on || s.apart(n, p) || s.now < p.paused {
				d.Silence += 10 * time.Millisecond
			} else if s.rand.IntN(3) > 0 {
				d = p.m.data
				d.Silence, d.FromPrimary = 0, true
			}
		} else if n.m.status.ok && n.m.leased() && s.now >= n.held {
			d.Offset += int64(s.rand.IntN(100))
			d.Silence = 0
		}
		d.Offset, d.Synced = max(d.Offset, 1), !n.m.self.primary()
		d.Diverged = n.diverged && !n.m.self.primary()
		n.m.SetData(d)
	}
	s.checkLeases()
	s.after(10*time.Millisecond, s.write)
}

// slotGroups are the parts of the slots that checkLeases looks at, smaller than any share.
const slotGroups = 64

// checkLeases: no slot has two nodes that would serve it at this moment, or another shard's
// data. A node that is stopped serves nobody, but what it does when it goes on is looked at
// then. One that is alone among the primaries needs no lease, and a cluster has an id.
func (s *sim) checkLeases() {
	holders := map[string]*[slotGroups]*simNode{}
	for _, n := range s.nodes {
		if n.m == nil || s.now < max(n.paused, n.held) || n.m.soleVoter() && s.voters == 0 || n.m.cluster == "" || !n.m.self.owner() || !s.leased(n) {
			continue
		}
		holder, owned := holders[n.m.cluster], s.owned[n.m.cluster]
		if holder == nil {
			holder = new([slotGroups]*simNode)
			holders[n.m.cluster] = holder
		}
		if owned == nil {
			owned = new([slotGroups]uint32)
			s.owned[n.m.cluster] = owned
		}
		var held *slots.Set
		if n.m.migration.moving() || n.m.migration.unsaved.exists {
			held = n.m.migration.heldSlots()
		}
		for g := range slotGroups {
			first := slots.Slot(g * slots.Count / slotGroups)
			if n.m.bound[first] != n.m.self || held != nil && held.Has(first) {
				continue
			}
			if o := holder[g]; o != nil && !s.leaseOverridden(first) {
				s.fatalf("nodes %d and %d both serve slot %d", o.i, n.i, first)
			}
			holder[g] = n
			if s.copies != nil && s.copies.slots.Has(first) {
				s.checkCopy(n, first)
				continue
			}
			if h := owned[g]; h != 0 && h != n.m.data.History {
				s.fatalf("node %d serves slot %d with data of history %d instead of %d", n.i, first, n.m.data.History, h)
			}
			owned[g] = n.m.data.History
		}
	}
}

// checkEpochs: an epoch is won once.
func (s *sim) checkEpochs() {
	won := map[uint64]string{}
	for _, l := range s.trace {
		var at float64
		var node int
		var epoch uint64
		if n, _ := fmt.Sscanf(l, "%f node %d: configEpoch set to %d after successful failover", &at, &node, &epoch); n == 3 && strings.HasSuffix(l, "failover") {
			if old := won[epoch]; old != "" {
				s.fatalf("epoch %d was won twice: %s; %s", epoch, old, l)
			}
			won[epoch] = l
		}
	}
}

// primaryOf is the running node that owns a slot by its own word and serves.
func (s *sim) primaryOf(slot int) *simNode {
	for _, n := range s.nodes {
		if n.m != nil && s.now >= n.paused && n.m.bound[slot] == n.m.self && n.m.status.ok && n.m.leased() {
			return n
		}
	}
	return nil
}

// TestSimulationFailover: whichever primary dies, its replica serves soon, and the old one
// follows it when it returns.
func TestSimulationFailover(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6+3*int(seed%2))
		s.create(3)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		for round := range 4 {
			victim := s.primaryOf(round * 5000)
			old := victim.i
			began := s.now
			if seed%3 == 0 {
				s.logf("node %d stands still", old)
				victim.paused = s.now + 4*time.Second
			} else {
				s.crash(old)
			}
			s.until(10*time.Second, "takeover", func() bool { n := s.primaryOf(round * 5000); return n != nil && n.i != old })
			took := s.now - began
			require.GreaterOrEqual(t, took, victim.cfg.NodeTimeout*85/100, "seed %d", seed)
			require.LessOrEqual(t, took, 2*victim.cfg.NodeTimeout, "seed %d", seed)
			if seed%3 != 0 {
				s.start(old)
			}
			s.until(20*time.Second, "all agree", func() bool { return s.converged() && s.allOK() && !victim.m.self.primary() })
			s.run(3 * time.Second)
		}
		s.checkEpochs()
	})
}

// TestSimulationDeadWinner: a replica dies while it is elected. Nobody may ever know whether it had a majority, and its primary,
// which only stood still, gets its place back.
func TestSimulationDeadWinner(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 2*(2+int(seed%4)))
		s.create(len(s.nodes) / 2)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		old := s.primaryOf(0)
		next := s.byID(s.replicaOf(old))
		if len(s.nodes) > 4 && seed%3 > 0 {
			old.paused = s.now + old.cfg.NodeTimeout*5/4
			s.until(2*time.Second, "an election", func() bool { return next.m.election.epoch != 0 || next.m.self.primary() })
		} else {
			s.call(next, func(m *Machine) { s.must(m.Failover(s.now, FailoverMode(seed/3%2))) })
		}
		s.run(time.Duration(s.rand.IntN(60)) * time.Millisecond)
		s.crash(next.i)
		s.run(200 * time.Millisecond) // what it said is on its way
		if !s.knows(next) {
			s.until(5*time.Second, "the primary serves again", func() bool { return s.primaryOf(0) == old })
			s.run(5 * time.Second)
			if s.primaryOf(0) != old {
				s.fatalf("the primary serves no more")
			}
		}
		s.start(next.i)
		s.until(10*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
		s.checkEpochs()
	})
}

// knows reports whether anybody has heard that a node, which has crashed, was elected.
func (s *sim) knows(n *simNode) bool {
	for _, o := range s.nodes {
		if o.m != nil && o.m.nodes[n.id()].primary() {
			return true
		}
	}
	return false
}

// TestSimulationTwoPrimaries: a replica that takes over from one of two primaries goes on to serve when its votes are old.
func TestSimulationTwoPrimaries(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 4)
		s.create(2)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		next := s.byID(s.replicaOf(s.primaryOf(0)))
		s.call(next, func(m *Machine) { s.must(m.Failover(s.now, FailoverAgreed)) })
		s.until(5*time.Second, "handover", func() bool { return s.primaryOf(0) == next })
		s.run(3 * next.cfg.NodeTimeout)
		require.Equal(t, next, s.primaryOf(0))
	})
}

// TestSimulationSplits: whatever is cut and stopped, no slot is served twice, and when all is
// well again everybody agrees.
func TestSimulationSplits(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6+int(seed%4))
		s.create(3 + int(seed%2))
		s.write()
		s.loss, s.repeat = 0.1*s.rand.Float64(), 0.1*s.rand.Float64()
		for range 40 {
			i := s.rand.IntN(len(s.nodes))
			switch n := s.nodes[i]; s.rand.IntN(9) {
			case 0:
				s.crash(i)
			case 1, 2:
				if n.m == nil {
					s.start(i)
				}
			case 3:
				n.paused = s.now + time.Duration(s.rand.IntN(3000))*time.Millisecond
				s.logf("node %d is stopped until %v", i, n.paused)
			case 4:
				s.partition()
			case 5, 6:
				clear(s.cut)
			case 7:
				s.setCut(i, s.rand.IntN(len(s.nodes)), true)
			case 8:
				mode := FailoverMode(s.rand.IntN(2))
				s.call(n, func(m *Machine) { _ = m.Failover(s.now, mode) })
			}
			s.run(time.Duration(s.rand.IntN(1500)) * time.Millisecond)
		}
		clear(s.cut)
		s.loss, s.repeat = 0, 0
		for _, n := range s.nodes {
			n.paused = 0
			if n.m == nil {
				s.start(n.i)
			}
		}
		s.logf("healed")
		s.until(30*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
		s.checkEpochs()
	})
}

// TestSimulationReturn: a primary that is back before anybody noticed does not serve if it
// has less than its replica, which takes over.
func TestSimulationReturn(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6)
		s.create(3)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(2 * time.Second)
		old := s.primaryOf(0)
		next := s.byID(s.replicaOf(old))
		s.crash(old.i)
		had := next.m.data.Offset
		older := seed%3 > 0
		if older {
			old.kept = Data{Offset: had * int64(seed%3-1) / 2, History: 1}
		}
		s.run(time.Duration(100+s.rand.IntN(300)) * time.Millisecond)
		s.start(old.i)
		s.reachReplicas(old)
		s.until(5*time.Second, "somebody serves", func() bool { return s.primaryOf(0) != nil })
		if older != (s.primaryOf(0) == next) {
			s.fatalf("node %d serves, older %v", s.primaryOf(0).i, older)
		}
		require.GreaterOrEqual(t, s.primaryOf(0).m.data.Offset, had, "seed %d", seed)
		s.until(10*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
	})
}

// reachReplicas sees to it that a primary that has just started has links to its replicas in time: its wait for them is bounded.
func (s *sim) reachReplicas(p *simNode) {
	s.after(10*s.delay(), func() {
		for _, r := range s.replicasOf(p) {
			if !s.links[pair(p.i, r.i)] {
				s.linkUp(p, r)
			}
		}
	})
}

// TestSimulationBlackout: some primaries or all crash together, and come back without their data, at once or one long after the
// other. However long no majority is there to elect their replicas, no shard is wiped.
func TestSimulationBlackout(t *testing.T) {
	const written = 1 << 40 // more than an empty node can catch up with
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6+int(seed%3))
		s.create(3)
		for _, p := range s.nodes[:3] {
			p.m.data.Offset = written
		}
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		s.loss, s.repeat = 0.05*s.rand.Float64(), 0.1*s.rand.Float64()
		victims := s.nodes[:1+s.rand.IntN(3)]
		for _, p := range victims {
			s.crash(p.i)
			p.kept.Offset = 0
		}
		for _, p := range victims {
			s.run(time.Duration(s.rand.IntN(2)*s.rand.IntN(8000)) * time.Millisecond)
			s.start(p.i)
			s.reachReplicas(p)
		}
		for i := range 3 {
			slot := int(share(i, 3).First)
			s.until(time.Minute, "somebody serves", func() bool { return s.primaryOf(slot) != nil })
			if p := s.primaryOf(slot); p.m.data.Offset < written {
				s.fatalf("node %d serves slot %d without its keys", p.i, slot)
			}
		}
		s.until(10*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
		s.checkEpochs()
	})
}

// TestSimulationManualFailover: nothing is lost, and writes stop for a moment only.
func TestSimulationManualFailover(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6)
		s.create(3)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		for round := range 3 {
			old := s.primaryOf(0)
			next := s.byID(s.replicaOf(old))
			if round == 1 {
				s.call(old, func(m *Machine) { require.True(t, m.HandOver(s.now)) })
			} else {
				s.call(next, func(m *Machine) { s.must(m.Failover(s.now, FailoverAgreed)) })
			}
			began := s.now
			for !next.m.self.primary() && s.now-began < manualFailoverTimeout {
				s.run(100 * time.Microsecond) // so the old one has no time to follow it
			}
			require.GreaterOrEqual(t, next.m.data.Offset, old.m.data.Offset, "writes are lost")
			s.until(5*time.Second, "handover", func() bool { return s.primaryOf(0) == next })
			require.Less(t, s.now-began, 500*time.Millisecond)
			s.until(10*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
			s.run(3 * time.Second)
		}
		s.checkEpochs()
	})
}

func (s *sim) replicaOf(p *simNode) string {
	for _, n := range s.nodes {
		if n.m != nil && n.m.self.rec.Primary == p.m.ID() {
			return n.m.ID()
		}
	}
	s.fatalf("node %d has no replica", p.i)
	return ""
}

// TestLeaseWithoutOthersSlots: a primary that gives all its slots up is still one with slots to the others, as in Redis. It
// goes on answering them.
func TestLeaseWithoutOthersSlots(t *testing.T) {
	s := newSim(t, 1, 2)
	s.create(2)
	s.until(10*time.Second, "ok", s.allOK)
	s.call(s.nodes[1], func(m *Machine) { s.must(m.DelSlots(s.now, []slots.Range{share(1, 2)})) })
	s.run(5 * time.Second)
	require.True(t, s.nodes[0].m.nodes[s.nodes[1].m.ID()].owner())
	require.False(t, s.nodes[1].m.self.owner())
	require.True(t, s.nodes[0].m.leased())
}

// TestOnePrimaryHandsOver: the only primary has voted for its replica and does not hear any more how that ended. It serves no longer than
// its own vote allows.
func TestOnePrimaryHandsOver(t *testing.T) {
	testrun.Tier2(t)
	for _, mode := range []FailoverMode{FailoverForce, FailoverAgreed} {
		s := newSim(t, 1, 2)
		s.create(1)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		old, next := s.nodes[0], s.nodes[1]
		s.call(next, func(m *Machine) { s.must(m.Failover(s.now, mode)) })
		for len(old.m.ballots.open) == 0 || mode == FailoverAgreed && !next.m.failover.manual.paused {
			require.False(t, next.m.self.primary(), "mode %d", mode)
			s.run(10 * time.Microsecond)
		}
		require.False(t, next.m.self.primary())
		if mode == FailoverAgreed { // the last writes arrive before the replica is cut off
			caughtUp := next.m.data
			caughtUp.Offset = old.m.data.Offset
			next.m.SetData(caughtUp)
		}
		s.mute[[2]int{next.i, old.i}] = true
		serves := func(n *simNode) bool {
			return n.m.self.owner() && s.now >= n.held && int64(s.now) < n.m.lease.published.Load()
		}
		s.until(10*time.Second, "the failover", func() bool { return serves(next) })
		for range 2000 {
			s.run(10 * time.Millisecond)
			require.False(t, serves(old) && serves(next) && !s.leaseOverridden(0), "mode %d at %v", mode, s.now)
		}
		clear(s.mute)
		s.until(10*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
	}
}

// TestPromiseOfThatTime: a voter has a longer cluster-node-timeout now. What it said before does not hold for longer by that.
func TestPromiseOfThatTime(t *testing.T) {
	s := newSim(t, 1, 6)
	s.create(3)
	s.write()
	s.until(10*time.Second, "ok", s.allOK)
	set := func(n *simNode) {
		n.cfg.NodeTimeout = 15 * time.Second
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
	old, voter := s.nodes[0], s.nodes[1]
	set(old)
	s.run(3 * time.Second)
	for _, n := range s.nodes {
		s.setCut(old.i, n.i, true)
	}
	for !voter.m.contested(old.m.ID()) {
		s.run(100 * time.Microsecond)
	}
	for _, n := range s.nodes {
		if n != old {
			s.mute[[2]int{n.i, voter.i}] = true
		}
	}
	s.run(50 * time.Millisecond)
	set(voter)
	s.setCut(old.i, voter.i, false)
	s.run(20 * time.Second)
}
