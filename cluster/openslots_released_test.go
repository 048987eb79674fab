package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestSetSlotNodeOnTheSourceAloneFinishesTheMigration(t *testing.T) {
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
