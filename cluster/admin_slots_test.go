package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// TestSlotsOfTheDead: an admin gives the slots of a primary that is gone to this node. They stay there, and its
// old claims count again when it is back, but for less.
func TestSlotsOfTheDead(t *testing.T) {
	m := lone(nil)
	dead := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 0, Last: 9}) })
	alive := withPeer(m, "3", func(r *Record) { r.Claims.Add(20) })
	m.Ready()
	m.markFailed(dead)
	now := time.Minute
	pass := func() {
		now += 2 * time.Second
		m.Tick(now)
		m.Ready()
	}
	require.NoError(t, m.DelSlots(now, ranges(t, "0-5 20")))
	pass()
	require.Nil(t, m.bound[0], "nobody claims it who is there")
	require.Equal(t, alive, m.bound[20])
	require.Equal(t, dead, m.bound[6])

	require.NoError(t, m.AddSlots(now, ranges(t, "0-3")))
	require.Greater(t, m.self.epoch(), dead.epoch())
	pass()
	require.Equal(t, m.self, m.bound[3])
	require.True(t, m.doomed.Empty())

	m.alive(dead)
	require.False(t, dead.fail)
	pass()
	require.Equal(t, m.self, m.bound[3])
	require.Equal(t, dead, m.bound[4], "its claims count again")
}

// TestNoEpochWhileSlotsMove: as long as slots are between two nodes, what this one claims must not become worth more. So what needs that
// is refused, and nothing has changed.
func TestNoEpochWhileSlotsMove(t *testing.T) {
	m := lone(nil)
	p := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 100, Last: 200}) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
	m.Ready()
	m.migration.outgoing = outgoingMigration{to: p.id, token: 1}
	m.migration.outgoing.slots.Add(3)
	require.NoError(t, m.SetSlotImporting(0, 100, p.id, 0))
	before := string(m.conf())
	require.Equal(t, ErrMoveBusy, m.SetSlotNode(0, 100, m.ID(), 1))
	_, err := m.BumpEpoch(0)
	require.Equal(t, ErrMoveBusy, err)
	require.Equal(t, errMoveGoes, m.SetSlotStable(0, 3))
	require.Equal(t, before, string(m.conf()))

	m.migration.outgoing = outgoingMigration{}
	require.NoError(t, m.SetSlotNode(0, 100, m.ID(), 1))
	require.Greater(t, m.self.epoch(), p.epoch())
}

// TestSourceFailsOver: slots are imported by SETSLOT from a primary that fails. They come from its successor then, and the rest of
// this node's slots goes on being served.
func TestSourceFailsOver(t *testing.T) {
	s := newSim(t, 1, 6)
	s.create(3)
	s.write()
	s.until(10*time.Second, "ok", s.allOK)
	s.run(time.Second)
	from, to := s.nodes[0], s.nodes[1]
	s.call(to, func(m *Machine) { s.must(m.SetSlotImporting(s.now, 5, from.m.ID(), 0)) })
	s.call(from, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, 5, to.m.ID())) })
	s.crash(from.i)
	s.until(10*time.Second, "all ok", func() bool { return s.primaryOf(5) != nil && s.allOK() })
	successor := s.primaryOf(5)
	require.Equal(t, successor.m.ID(), to.m.importing[5].id)
	s.call(to, func(m *Machine) { s.must(m.SetSlotNode(s.now, 5, m.ID(), 1)) })
	s.until(10*time.Second, "the end", func() bool { return s.primaryOf(5) == to && s.converged() })
}

// TestOldClaimOfTheSource: SETSLOT NODE has brought a slot here, and then news of its source arrive that are older, with a greater
// configEpoch. They are outbid.
func TestOldClaimOfTheSource(t *testing.T) {
	m := lone(nil)
	p := withPeer(m, "2", func(r *Record) { r.Claims.Add(100); r.Claims.Add(101) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0")))
	m.Ready()
	require.NoError(t, m.SetSlotImporting(0, 100, p.id, 0))
	require.NoError(t, m.SetSlotNode(0, 100, m.ID(), 1))
	m.Ready()
	withPeer(m, "2", func(r *Record) {
		r.Version.Seq, r.ConfigEpoch = 2, m.self.epoch()+5
		r.Claims.Add(100)
		r.Claims.Add(101)
	})
	m.Ready()
	require.Equal(t, m.self, m.bound[100])
	require.Greater(t, m.self.epoch(), p.epoch())
	withPeer(m, "2", func(r *Record) { r.Version.Seq = 3; r.Claims.Add(101) })
	require.Empty(t, m.came)
}

// resharded moves a slot by SETSLOT, as redis-cli does.
func (s *sim) resharded(from, to *simNode, slot slots.Slot) {
	s.call(to, func(m *Machine) { s.must(m.SetSlotImporting(s.now, slot, from.m.ID(), 0)) })
	s.run(time.Millisecond)
	s.call(from, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, slot, to.m.ID())) })
	s.run(time.Millisecond)
	s.call(to, func(m *Machine) { s.must(m.SetSlotNode(s.now, slot, to.m.ID(), 0)) })
	s.run(time.Millisecond)
	s.call(from, func(m *Machine) { s.must(m.SetSlotNode(s.now, slot, to.m.ID(), 0)) })
	s.run(time.Millisecond)
}

// TestReshardingWithoutAPause: slots go there by SETSLOT, and one of them begins to go back. News are late by some milliseconds. Nobody
// gives up what he has all keys of.
func TestReshardingWithoutAPause(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(testrun.Count(5, 20)) {
		s := newSim(t, seed, 6)
		s.create(3)
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		a, b, c := s.nodes[0], s.nodes[1], s.nodes[2]
		s.resharded(b, a, 8000)
		s.resharded(b, a, 8001)
		s.resharded(a, b, 5)
		s.resharded(c, a, 16000)
		s.call(b, func(m *Machine) { s.must(m.SetSlotImporting(s.now, 8001, a.m.ID(), 0)) })
		s.call(a, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, 8001, b.m.ID())) })
		for range 5000 {
			s.run(time.Millisecond)
			require.Equal(t, a.m.self, a.m.bound[8001], "seed %d", seed)
			require.Equal(t, b.m.self, b.m.bound[5], "seed %d", seed)
			require.Equal(t, a.m.self, a.m.bound[16000], "seed %d", seed)
		}
		require.Empty(t, a.m.came)
		require.Empty(t, b.m.came)
	}
}

// TestCrossingImports: the source of a slot gets others, and greater configEpochs with them, in the moment in which the target gets that
// slot.
func TestCrossingImports(t *testing.T) {
	s := newSim(t, 1, 6)
	s.create(3)
	s.until(10*time.Second, "ok", s.allOK)
	s.run(time.Second)
	a, b, c := s.nodes[0], s.nodes[1], s.nodes[2]
	moves := []struct {
		slot     slots.Slot
		from, to *simNode
	}{{16000, c, a}, {16001, c, a}, {5, a, b}}
	for _, v := range moves {
		s.call(v.to, func(m *Machine) { s.must(m.SetSlotImporting(s.now, v.slot, v.from.m.ID(), 0)) })
		s.call(v.from, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, v.slot, v.to.m.ID())) })
	}
	s.run(time.Second)
	for _, v := range moves {
		s.call(v.to, func(m *Machine) { s.must(m.SetSlotNode(s.now, v.slot, m.ID(), 1)) })
	}
	for range 5000 {
		s.run(time.Millisecond)
		require.Equal(t, b.m.self, b.m.bound[5])
	}
	require.Equal(t, b.m.ID(), a.m.bound[5].id)
}

// TestImportsWhatItLost: a slot comes back before its old keys here are deleted. Others do not hear any more that its keys go: a replica that took over
// would delete those that have come.
func TestImportsWhatItLost(t *testing.T) {
	s := newSim(t, 1, 6)
	s.create(3)
	s.write()
	s.until(10*time.Second, "ok", s.allOK)
	s.run(time.Second)
	a, b := s.nodes[0], s.nodes[1]
	s.resharded(a, b, 5)
	s.call(a, func(m *Machine) { s.must(m.SetSlotImporting(s.now, 5, b.m.ID(), 0)) })
	s.call(b, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, 5, a.m.ID())) })
	s.run(5 * time.Second)
	require.False(t, b.m.nodes[a.m.ID()].rec.Incoming.Has(5))
}

// TestLostAgain: slots are lost, and while their keys are deleted they come and are lost once more. The keys of the second time go, too.
func TestLostAgain(t *testing.T) {
	m := lone(nil)
	p := withPeer(m, "2", func(r *Record) { r.Claims.Add(100) })
	require.NoError(t, m.AddSlots(0, ranges(t, "0")))
	m.Ready()
	var set slots.Set
	set.Add(100)
	lose := func() {
		require.NoError(t, m.Import(0, p.id, &set))
		m.EndImport(0, &set)
	}
	lost := func() *slots.Set {
		m.Ready()
		return heard(m).Lost
	}
	lose()
	require.Equal(t, &set, lost())
	require.Equal(t, ErrSlotDoomed, m.SetSlotImporting(0, 100, p.id, 1))
	lose()
	m.Deleted(0, &set) // the first ones
	require.Equal(t, &set, lost())
	m.Deleted(0, &set)
	require.True(t, m.doomed.Empty())
	require.NoError(t, m.SetSlotImporting(0, 100, p.id, 1))
}

// TestThereAndBackAtOnce: a slot goes there by SETSLOT, and comes back in one step a moment later, or later from who was the source's replica.
func TestThereAndBackAtOnce(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(testrun.Count(4, 16)) {
		s := newSim(t, seed, 6)
		s.create(3)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		from, to := s.nodes[0], s.nodes[1]
		if seed%2 == 0 {
			s.resharded(from, to, 5)
		} else { // the source dies before it has said that the slot is not its own
			s.call(to, func(m *Machine) { s.must(m.SetSlotImporting(s.now, 5, from.m.ID(), 0)) })
			s.call(from, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, 5, to.m.ID())) })
			s.call(to, func(m *Machine) { s.must(m.SetSlotNode(s.now, 5, m.ID(), 0)) })
			s.crash(from.i)
			s.until(20*time.Second, "the failover", func() bool { return s.primaryOf(6) != nil && s.allOK() })
			s.run(2 * time.Second)
			from = s.primaryOf(6)
		}
		s.move(to, from, slots.Range{First: 5, Last: 5})
		s.until(10*time.Second, "the way back", func() bool {
			now := s.serving(5)
			return len(now) == 1 && now[0] == from && s.allOK() && !to.m.migration.moving()
		})
	}
}

// TestImportedOnOneSide: SETSLOT NODE without MIGRATING at the other end, twice. The later one wins, and epochs do not grow for ever.
func TestImportedOnOneSide(t *testing.T) {
	s := newSim(t, 1, 3)
	s.create(3)
	s.until(10*time.Second, "ok", s.allOK)
	s.run(time.Second)
	b, a := s.nodes[0], s.nodes[1]
	s.resharded(b, a, 5)
	s.call(b, func(m *Machine) { s.must(m.SetSlotImporting(s.now, 5, a.m.ID(), 0)) })
	s.call(b, func(m *Machine) { s.must(m.SetSlotNode(s.now, 5, b.m.ID(), 0)) })
	s.run(5 * time.Second)
	epoch := a.m.epochs.current
	s.run(5 * time.Second)
	require.Equal(t, epoch, a.m.epochs.current)
	require.True(t, s.converged())
}

// TestComesAndGoesOn: a slot begins to go on to a third node, or back, before older news of its source arrive that come by others.
func TestComesAndGoesOn(t *testing.T) {
	for seed := range uint64(testrun.Count(8, 24)) {
		s := newSim(t, seed, 3)
		s.create(3)
		s.until(10*time.Second, "ok", s.allOK)
		s.run(time.Second)
		a, b, c := s.nodes[0], s.nodes[1], s.nodes[2]
		s.resharded(c, b, 16000)
		s.resharded(c, b, 16001)
		s.resharded(b, a, 8001)
		to := []*simNode{b, c}[seed%2]
		if to == b { // what it says itself comes in order over a real link, but not here
			s.run(20 * time.Millisecond)
		}
		s.call(to, func(m *Machine) { s.must(m.SetSlotImporting(s.now, 8001, a.m.ID(), 0)) })
		s.run(time.Millisecond)
		s.call(a, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, 8001, to.m.ID())) })
		for range 1000 {
			s.run(time.Millisecond)
			require.Equal(t, a.m.self, a.m.bound[8001], "seed %d", seed)
		}
	}
}

// An atomic migration is reported as finished once the target owns the slots. Commands that
// follow it must work before the next tick.
func TestAdminCommandsRightAfterAtomicMigration(t *testing.T) {
	for name, command := range map[string]func(m *Machine, target string) error{
		"SETSLOT IMPORTING": func(m *Machine, target string) error { return m.SetSlotImporting(0, 100, target, 0) },
		"BUMPEPOCH":         func(m *Machine, _ string) error { _, err := m.BumpEpoch(0); return err },
	} {
		m := lone(nil)
		p := withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 100, Last: 200}) })
		require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
		m.migration.outgoing = outgoingMigration{to: p.id, token: 1}
		m.migration.outgoing.slots.Add(100)
		require.NoError(t, command(m, p.id), name)
	}
}

// A source that learns of a migrated slot from the target, before its own SETSLOT NODE, must
// tell the voters at once. Otherwise it loses its lease during a long reshard.
func TestLostSlotIsAnnouncedAtOnce(t *testing.T) {
	m := lone(nil)
	voter := withPeer(m, "2", func(r *Record) { r.Claims.Add(100) })
	voter.link = true
	require.NoError(t, m.AddSlots(0, ranges(t, "0-10")))
	m.Ready()

	withPeer(m, "3", func(r *Record) { r.Claims.Add(5) })
	sent := m.Ready().Send
	require.False(t, m.self.rec.Claims.Has(5))
	require.Contains(t, sent, Send{To: voter.id, Body: m.appendNode([]byte{byte(kindDelta), deltaFormat}, m.ID())})
}

// A failed primary cannot resolve an epoch collision. The other nodes would keep its slots bound to it.
func TestOutranksFailedPrimaryWithTheSameEpoch(t *testing.T) {
	for name, command := range map[string]func(m *Machine) error{
		"BUMPEPOCH": func(m *Machine) error { _, err := m.BumpEpoch(0); return err },
		"ADDSLOTS":  func(m *Machine) error { return m.AddSlots(0, ranges(t, "3")) },
	} {
		t.Run(name, func(t *testing.T) {
			m := lone(nil)
			require.NoError(t, m.SetConfigEpoch(0, 7))
			failed := withPeer(m, "0", func(r *Record) { r.ConfigEpoch = 7; r.Claims.Add(3) })
			failed.fail = true
			m.Ready()
			require.NoError(t, m.DelSlots(0, ranges(t, "3")))
			require.Equal(t, failed.epoch(), m.self.epoch())
			require.NoError(t, command(m))
			require.Greater(t, m.self.epoch(), failed.epoch())
		})
	}
}
