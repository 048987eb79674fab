package cluster

import (
	"testing"
	"time"

	"clusternode/slots"
)

// TestSimulationReshardFailover: either side of a reshard fails right after a
// random SETSLOT. The remaining steps succeed with its replica, and the target
// shard never gives up the keys that it has received.
func TestSimulationReshardFailover(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := servingSim(t, seed, 6+3*int(seed%2))
		s.loss, s.repeat = 0.05*s.rand.Float64(), 0.2*s.rand.Float64()
		const count = 3
		source, target := s.nodes[0], s.nodes[1]
		fail := func(n *simNode) {
			if s.rand.IntN(2) == 0 {
				s.call(n, (*Machine).RequestSave) // the driver writes an edit before SETSLOT replies
				s.crash(n.i)
				s.after(time.Duration(s.rand.IntN(3000))*time.Millisecond, func() { s.start(n.i) })
			} else {
				s.cutFromAll(n)
				s.after(3*time.Second, func() { clear(s.cut) })
			}
			s.run(5 * time.Second)
			s.until(20*time.Second, "recovery", func() bool { return s.allOK() && s.primaryOf(0) != nil && s.primaryOf(8000) != nil })
			source, target = s.primaryOf(0), s.primaryOf(8000)
		}
		failAt := s.rand.IntN(4 * count)
		for step := range 4 * count {
			slot := slots.Slot(1 + step/4)
			switch step % 4 {
			case 0:
				s.setSlot(target, func(m *Machine) error { return m.SetSlotImporting(s.now, slot, source.m.ID(), 0) })
			case 1:
				s.setSlot(source, func(m *Machine) error { return m.SetSlotMigrating(s.now, slot, target.m.ID()) })
			case 2:
				if source.m.migrating[slot] != source.m.nodes[target.m.ID()] || target.m.importing[slot] != target.m.nodes[source.m.ID()] {
					s.fatalf("slot %d is not open between nodes %d and %d", slot, source.i, target.i)
				}
				s.setSlot(target, func(m *Machine) error { return m.SetSlotNode(s.now, slot, m.ID(), 1) })
			case 3:
				s.setSlot(source, func(m *Machine) error { return m.SetSlotNode(s.now, slot, target.m.ID(), 0) })
			}
			if step == failAt {
				fail(s.nodes[s.rand.IntN(2)])
			}
		}
		s.until(20*time.Second, "all slots at the target", func() bool {
			return target.m.self.owned == share(1, 3).Len()+count && s.converged() && s.allOK() && s.noOpenSlots()
		})
	})
}
