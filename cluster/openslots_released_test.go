package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func TestSetSlotNodeOnTheSourceAloneFinishesTheMigration(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(4) {
		s := servingSim(t, seed, 6)
		source, target := s.openSlot5()
		s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, target.m.ID(), 0) })
		s.until(5*time.Second, "the end", func() bool { return target.m.bound[5] == target.m.self && s.converged() && s.noOpenSlots() })
		for _, n := range s.nodes {
			require.Equal(t, target.m.ID(), n.m.bound[5].id)
		}
	}
}

func TestTargetTakesTheLastSlotOfTheSource(t *testing.T) {
	s := servingSim(t, 1, 3)
	source, target := s.nodes[s.add()], s.nodes[1]
	s.meet(source.i, 0)
	s.until(10*time.Second, "meet", func() bool { return len(source.m.nodes) == len(s.nodes) && s.converged() })
	s.call(source, func(m *Machine) {
		m.cfg.AllowReplicaMigration = true
		s.must(m.SetSlotImporting(s.now, 5, s.nodes[0].m.ID(), 0))
		s.must(m.SetSlotNode(s.now, 5, m.ID(), 0))
	})
	s.run(5 * time.Second)
	s.setSlot(target, func(m *Machine) error { return m.SetSlotImporting(s.now, 5, source.m.ID(), 0) })
	s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, target.m.ID(), 0) })
	require.False(t, source.m.self.primary())
	s.until(5*time.Second, "the end", func() bool { return target.m.bound[5] == target.m.self && s.converged() && s.allOK() })
}

func TestImportStaysOpenUnlessTheSourceReleasesTheSlot(t *testing.T) {
	slot5 := []slots.Range{{First: 5, Last: 5}}
	for name, change := range map[string]func(s *sim, source, target *simNode){
		"it goes to a third node": func(s *sim, source, _ *simNode) {
			third := s.nodes[2]
			s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, third.m.ID(), 0) })
			s.run(200 * time.Millisecond)
			s.setSlot(third, func(m *Machine) error { return m.SetSlotNode(s.now, 5, m.ID(), 0) })
		},
		"the source names a third node": func(s *sim, source, _ *simNode) {
			s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, s.nodes[2].m.ID(), 0) })
		},
		"the source corrects itself": func(s *sim, source, target *simNode) {
			s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, target.m.ID(), 0) })
			s.run(900 * time.Millisecond)
			s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, s.nodes[2].m.ID(), 0) })
		},
		"DELSLOTS": func(s *sim, source, _ *simNode) {
			s.call(source, func(m *Machine) { s.must(m.DelSlots(s.now, slot5)) })
		},
		"DELSLOTS hides that the source has keys": func(s *sim, source, target *simNode) {
			s.call(source, func(m *Machine) { s.must(m.DelSlots(s.now, slot5)) })
			s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, target.m.ID(), 1) })
		},
		"the source takes it back": func(s *sim, source, _ *simNode) {
			s.call(source, func(m *Machine) { s.must(m.DelSlots(s.now, slot5)) })
			s.run(200 * time.Millisecond)
			s.call(source, func(m *Machine) { s.must(m.AddSlots(s.now, slot5)) })
		},
		"the source has yet to claim it": func(s *sim, source, target *simNode) {
			s.setSlot(target, func(m *Machine) error { return m.SetSlotStable(s.now, 5) })
			s.call(source, func(m *Machine) { s.must(m.DelSlots(s.now, slot5)) })
			s.run(2 * time.Second)
			s.setSlot(target, func(m *Machine) error { return m.SetSlotImporting(s.now, 5, source.m.ID(), 0) })
		},
		"the target is cut off": func(s *sim, source, target *simNode) {
			s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, target.m.ID(), 0) })
			s.until(time.Second, "the news", func() bool { return len(target.m.slotRepl.released) > 0 })
			s.cutFromAll(target)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := servingSim(t, 1, 3)
			source, target := s.openSlot5()
			change(s, source, target)
			s.run(10 * time.Second)
			require.Len(t, target.view.importing, 1)
			require.NotSame(t, target.m.self, target.m.bound[5])
		})
	}
}

func TestOnlyTheNamedImporterTakesTheSlot(t *testing.T) {
	for seed := range uint64(6) {
		s := servingSim(t, seed, 3)
		source, target := s.openSlot5()
		other := s.nodes[2]
		s.setSlot(other, func(m *Machine) error { return m.SetSlotImporting(s.now, 5, source.m.ID(), 0) })
		s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, 5, target.m.ID(), 0) })
		if seed%2 == 1 {
			s.call(target, (*Machine).RequestSave)
			s.crash(target.i)
			s.run(3 * time.Second)
			s.start(target.i)
		}
		s.until(10*time.Second, "the end", func() bool {
			require.NotSame(t, other.m.self, other.m.bound[5])
			return target.m.bound[5] == target.m.self && len(source.m.slotRepl.assigned) == 0
		})
	}
}

func TestMalformedAssignment(t *testing.T) {
	for _, tail := range []string{"\x00", "\x40\x00"} {
		_, err := parseAssignment(append(assignment{}.append(nil)[1:], tail...))
		require.ErrorIs(t, err, ErrWire)
	}
}
