package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// copies says which data sets (by history) have all keys and changes of slots that move.
type copies struct {
	slots slots.Set
	of    map[uint32]*slots.Set
}

func (c *copies) at(history uint32) *slots.Set {
	if c.of[history] == nil {
		c.of[history] = new(slots.Set)
	}
	return c.of[history]
}

// begin notes that slots are about to move, and who has their keys.
func (c *copies) begin(set *slots.Set, history uint32) {
	c.slots.Union(set)
	for _, has := range c.of {
		has.Subtract(set)
	}
	c.at(history).Union(set)
}

// checkCopy: who serves a slot that moves, or has moved, has its keys. Whoever takes writes
// makes all other copies old.
func (s *sim) checkCopy(n *simNode, slot slots.Slot) {
	h := n.m.data.History
	if !s.copies.at(h).Has(slot) {
		s.fatalf("node %d serves slot %d without all of its keys", n.i, slot)
	}
	if n.m.migration.outgoing.to != "" && n.m.migration.outgoing.slots.Has(slot) { // offered: writes wait
		return
	}
	for other, has := range s.copies.of {
		if other != h {
			has.Remove(slot)
		}
	}
}

// deleted notes the keys that a primary deletes. A replica that does not hear of it keeps them, and may take over with them.
func (s *sim) deleted(n *simNode, lost *slots.Set) {
	if s.copies == nil || n.m == nil || !n.m.self.primary() || slices.ContainsFunc(s.replicasOf(n), func(r *simNode) bool { return s.apart(n, r) }) {
		return
	}
	for slot := range lost.All() {
		if n.m.bound[slot] != n.m.self && !s.succeeded(n, slot) {
			s.copies.at(n.m.data.History).Remove(slot)
		}
	}
}

// succeeded reports whether a replica that took over has the slot: what its old primary deletes
// then is another copy of the same history.
func (s *sim) succeeded(n *simNode, slot slots.Slot) bool {
	for _, o := range s.nodes {
		if o != n && o.m != nil && o.m.bound[slot] == o.m.self && o.m.data.History == n.m.data.History {
			return true
		}
	}
	return false
}

// move plays the servers' part in a move of slots: they are copied, writes to them wait, and
// the machines decide. If nothing comes of it, both clean up.
func (s *sim) move(from, to *simNode, r slots.Range) {
	var set slots.Set
	set.AddRange(r)
	source, lives := from.m.ID(), [2]int{from.life, to.life}
	same := func() bool {
		return from.m != nil && to.m != nil && from.life == lives[0] && to.life == lives[1]
	}
	if from.m.migration.outgoing.to != "" {
		return // its server sends one move at a time
	}
	begun := false
	s.call(to, func(m *Machine) { begun = m.Import(s.now, source, &set) == nil })
	if !begun {
		return // what is left of the move before is being cleaned up
	}
	if s.copies == nil {
		s.copies = &copies{of: map[uint32]*slots.Set{}}
	}
	s.copies.begin(&set, from.m.data.History)
	s.after(s.delay(), func() {
		if !same() {
			return
		}
		offered := false
		s.call(from, func(m *Machine) { offered = m.Offer(s.now, to.m.ID(), &set) == nil })
		if !offered {
			return
		}
		s.after(s.delay(), func() {
			if same() && to.m.self.primary() && to.m.self.rec.Incoming.Has(r.First) {
				s.copies.at(to.m.data.History).Union(&set)
				s.take(to, source, &set, s.now+500*time.Millisecond)
			}
		})
		s.after(2*from.cfg.NodeTimeout, func() {
			if from.m != nil && from.life == lives[0] {
				s.call(from, func(m *Machine) { m.Retract(s.now) })
			}
		})
	})
	s.after(3*to.cfg.NodeTimeout, func() {
		if to.m != nil && to.life == lives[1] {
			s.call(to, func(m *Machine) { m.EndImport(s.now, &set) })
		}
	})
}

// take asks for the slots, again and again while others change hands.
func (s *sim) take(to *simNode, source string, set *slots.Set, end time.Duration) {
	var err error
	life := to.life
	s.call(to, func(m *Machine) { err = m.Take(s.now, source, set) })
	if err == ErrMoveBusy && s.now < end {
		s.after(time.Millisecond, func() {
			if to.m != nil && to.life == life {
				s.take(to, source, set, end)
			}
		})
	}
}

// ownerOf is the running node whose own slots a slot is among, whoever else may think so.
func (s *sim) serving(slot slots.Slot) (all []*simNode) {
	for _, n := range s.nodes {
		if n.m != nil && n.m.bound[slot] == n.m.self && n.m.status.ok && n.m.leased() && (n.m.migration.heldSlots() == nil || !n.m.migration.heldSlots().Has(slot)) {
			all = append(all, n)
		}
	}
	return all
}

// TestSimulationMove: slots change hands in a moment, to a primary with slots or without, also
// the last ones of a node.
func TestSimulationMove(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 7)
		s.dialPeers()
		s.createShards([][]int{{0, 3}, {1, 4}, {2, 5}, {6}})
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		r := slots.Range{First: 0, Last: 511}
		if seed%3 == 0 {
			r = share(0, 4)
		}
		to := s.nodes[1+5*int(seed%2)] // node 6 has as many slots as the others, or node 1
		s.move(s.nodes[0], to, r)
		began := s.now
		s.until(2*time.Second, "the move", func() bool {
			now := s.serving(r.First)
			return len(now) == 1 && now[0] == to
		})
		require.Less(t, s.now-began, 400*time.Millisecond, "seed %d", seed)
		s.until(10*time.Second, "all agree, and nothing is left of the move", func() bool {
			return s.converged() && s.allOK() && !s.nodes[0].m.migration.moving() && !to.m.migration.moving() && to.m.self.rec.Incoming.Empty() &&
				!s.copies.at(1).Has(r.First) // deleted
		})
	})
}

// TestSimulationMoveBroken: whatever happens to whom in the middle of a move, the slots belong
// to one of both sides afterwards, which has all keys, and are served.
func TestSimulationMoveBroken(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for round := range uint64(3) {
			s := newSim(t, seed<<8|round, 8)
			s.dialPeers()
			s.createShards([][]int{{0, 3}, {1, 4}, {2, 5}, {6, 7}})
			s.write()
			s.until(10*time.Second, "ok", s.allOK)
			s.run(time.Second)
			r := slots.Range{First: 0, Last: 511}
			from, to := s.nodes[0], s.nodes[1]
			s.move(from, to, r)
			s.midst(from, to)
			back := s.breakMove(from, to)
			s.run(time.Duration(s.rand.IntN(6000)) * time.Millisecond)
			s.logf("healed")
			back()
			clear(s.cut)
			clear(s.mute)
			s.until(40*time.Second, "all agree", func() bool { return s.converged() && s.allOK() && len(s.serving(r.First)) == 1 })
			s.run(3 * time.Second)
			for _, slot := range []slots.Slot{r.First, r.Last} {
				if len(s.serving(slot)) != 1 {
					s.fatalf("slot %d is served by %d nodes", slot, len(s.serving(slot)))
				}
			}
			for _, n := range s.nodes {
				if n.m.migration.moving() || !n.m.self.rec.Incoming.Empty() || !n.m.doomed.Empty() {
					s.fatalf("node %d has not ended the move", n.i)
				}
			}
			s.checkEpochs()
		}
	})
}

// TestSimulationMoveLosesASide: one side crashes in the middle of a move, and stays down. With three voters, its
// replica needs the vote of the other side.
func TestSimulationMoveLosesASide(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		for round := range 8 {
			side := round % 2
			s := newSim(t, seed<<8|uint64(round), 6)
			s.dialPeers()
			s.createShards([][]int{{0, 3}, {1, 4}, {2, 5}})
			s.write()
			s.until(10*time.Second, "ok", s.allOK)
			s.run(time.Second)
			from, to := s.nodes[round/4], s.nodes[1-round/4] // either may have the greater configEpoch
			first := share(from.i, 3).First
			s.move(from, to, slots.Range{First: first, Last: first + 511})
			s.midst(from, to)
			s.crash(side)
			s.until(20*time.Second, "service", func() bool {
				return len(s.serving(first)) == 1 && len(s.serving(1000)) == 1 && len(s.serving(7000)) == 1
			})
			s.start(side)
			s.until(40*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
			s.checkEpochs()
		}
	})
}

// TestSimulationMoves: slots wander through a cluster in which something breaks all the time.
func TestSimulationMoves(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 8)
		s.dialPeers()
		s.createShards([][]int{{0, 3}, {1, 4}, {2, 5}, {6, 7}})
		s.write()
		r := slots.Range{First: 0, Last: 511}
		settled := func() bool { return s.converged() && s.allOK() && len(s.serving(r.First)) == 1 }
		for range 10 {
			s.until(40*time.Second, "all agree", settled)
			s.run(time.Duration(s.rand.IntN(4000)) * time.Millisecond)
			if !settled() {
				continue
			}
			from := s.serving(r.First)[0]
			var others []*simNode
			for _, n := range s.nodes {
				if n != from && n.m.self.owner() && len(s.replicasOf(n)) > 0 {
					others = append(others, n)
				}
			}
			if len(others) == 0 || len(s.replicasOf(from)) == 0 {
				continue
			}
			to := others[s.rand.IntN(len(others))]
			s.logf("slots go from node %d to %d", from.i, to.i)
			s.move(from, to, r)
			s.midst(from, to)
			if s.rand.IntN(4) == 0 || from.m == nil || to.m == nil {
				continue
			}
			back := s.breakMove(from, to)
			s.run(time.Duration(s.rand.IntN(5000)) * time.Millisecond)
			s.logf("healed")
			back()
			clear(s.cut)
		}
		s.until(40*time.Second, "all agree", settled)
		s.checkEpochs()
	})
}

// TestSimulationMovesMeet: a node gets slots while it gives others away, or two or three nodes give each other some. In half of the runs
// something breaks as well.
func TestSimulationMovesMeet(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 8)
		s.dialPeers()
		s.createShards([][]int{{0, 4}, {1, 5}, {2, 6}, {3, 7}})
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		a, b, c := s.nodes[0], s.nodes[1], s.nodes[2]
		if seed%8 < 2 {
			c = a
		}
		first, second := share(0, 4), share(1, 4)
		first.Last, second.Last = first.First+511, second.First+511
		s.move(a, b, first)
		s.run(time.Duration(s.rand.IntN(40)) * time.Millisecond)
		s.move(b, c, second)
		if seed%8 == 2 {
			s.move(c, a, slots.Range{First: share(2, 4).First, Last: share(2, 4).First + 511})
		}
		if seed%2 == 1 {
			s.midst(b, c)
			back := s.breakMove(b, []*simNode{a, c}[s.rand.IntN(2)])
			s.run(time.Duration(s.rand.IntN(6000)) * time.Millisecond)
			s.logf("healed")
			back()
			clear(s.cut)
		}
		s.until(40*time.Second, "all agree, and nothing is left of the moves", func() bool {
			for _, n := range s.nodes {
				if n.m.migration.moving() || !n.m.self.rec.Incoming.Empty() || !n.m.doomed.Empty() {
					return false
				}
			}
			return s.converged() && s.allOK() && len(s.serving(first.First)) == 1 && len(s.serving(second.First)) == 1
		})
		if seed%2 == 0 && (s.serving(first.First)[0] != b || s.serving(second.First)[0] != c) {
			s.fatalf("a move has failed")
		}
		s.checkEpochs()
	})
}

// midst lets a move go on to some moment, more often than not between two owners.
func (s *sim) midst(from, to *simNode) {
	phase := s.rand.IntN(4)
	reached := func() bool {
		switch {
		case from.m == nil || to.m == nil || phase == 0:
			return true
		case phase == 1:
			return from.m.migration.outgoing.given()
		}
		return to.m.migration.incoming.seq != 0
	}
	for range 100 {
		if reached() {
			break
		}
		s.run(time.Millisecond)
	}
	s.run(time.Duration(s.rand.IntN([]int{90, 30, 12, 30}[phase])) * time.Millisecond)
}

// breakMove breaks something, and returns what repairs it.
func (s *sim) breakMove(from, to *simNode) (repair func()) {
	start := func(nodes ...*simNode) func() {
		return func() {
			for _, n := range nodes {
				n.paused = 0
				if n.m == nil {
					s.start(n.i)
				}
			}
		}
	}
	one, other := from, to
	if s.rand.IntN(2) == 0 {
		one, other = to, from
	}
	switch what := s.rand.IntN(8); what {
	case 0, 1:
		s.crash(one.i)
	case 2:
		s.crash(one.i)
		s.run(time.Duration(s.rand.IntN(30)) * time.Millisecond)
		s.start(one.i)
	case 3:
		s.crash(one.i)
		s.run(time.Duration(s.rand.IntN(100)) * time.Millisecond)
		s.crash(other.i)
	case 4:
		s.logf("node %d stands still", one.i)
		one.paused = s.now + time.Duration(s.rand.IntN(4000))*time.Millisecond
	case 5:
		s.partition()
	case 6:
		s.logf("nodes %d and %d are apart", one.i, other.i)
		s.setCut(one.i, other.i, true)
	case 7:
		mode := FailoverMode(s.rand.IntN(2))
		next := s.byID(s.replicaOf(one))
		s.logf("node %d takes over, mode %v", next.i, mode)
		s.call(next, func(m *Machine) { _ = m.Failover(s.now, mode) })
	}
	return start(from, to)
}

// TestMoveErrors: what cannot be moved.
func TestMoveErrors(t *testing.T) {
	m := lone(nil)
	p := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 100, Last: 200}) })
	replica := withPeer(m, "3", func(r *Record) { r.Primary = p.id })
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
	m.Ready()
	set := func(text string) *slots.Set {
		set, err := slots.ParseSet(text)
		require.NoError(t, err)
		return set
	}
	for _, c := range []struct {
		to, slots string
		want      error
	}{
		{id40("9"), "0", errMoveUnknown},
		{m.ID(), "0", errMoveSelf},
		{replica.id, "0", errTargetReplica},
		{p.id, "0-11", slotError(11, "has no node served")},
		{p.id, "0 100", errMoveNotMine},
		{p.id, "0-10", nil},
	} {
		require.Equal(t, fmt.Sprint(c.want), fmt.Sprint(m.CanGive(0, c.to, set(c.slots))), c)
	}
	require.NoError(t, m.Offer(0, p.id, set("0")))
	require.Equal(t, ErrMoveBusy, m.Offer(0, p.id, set("1")))
	require.True(t, m.Retract(0))

	require.Error(t, m.Import(0, p.id, set("5")), "it is this node's")
	require.NoError(t, m.Import(0, p.id, set("150-160")))
	require.Error(t, m.Import(0, p.id, set("160")), "it is coming")
	require.Error(t, m.Take(0, p.id, set("161")), "it is not")
	m.EndImport(0, set("150-160"))
	require.Nil(t, m.Ready().Lost, "a replica could be elected for the slots still")
	require.NoError(t, m.Import(0, p.id, set("160")))
	require.Equal(t, set("150-159"), heard(m).Lost, "the server clears what comes again by itself")
}

// A target that restarts gives up a claim that nodes.conf has as provisional. So it must not have served the slots.
func TestTargetServesOnlyBySavedClaim(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		s := newSim(t, 1, 6)
		s.create(3)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		from, to, r := s.nodes[0], s.nodes[1], slots.Range{First: 0, Last: 511}
		s.move(from, to, r)
		s.runUntil(time.Second, "a provisional claim", to.m.migration.incoming.claimsNewSlots)
		to.full = true
		for range 10 {
			s.run(to.cfg.NodeTimeout / 10)
			require.True(t, to.view.Held != nil && to.view.Held.Has(r.First))
		}

		owner := to
		if restarts {
			s.crash(to.i)
			to.full, owner = false, from
			s.start(to.i)
		} else {
			to.full = false
		}
		s.until(20*time.Second, "one owner", func() bool {
			return slices.Equal(s.serving(r.First), []*simNode{owner}) && owner.view.Held == nil
		})
	}
}
