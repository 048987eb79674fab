package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// leftoversIn is a Keyspace with keys outside database 0 in one slot.
type leftoversIn slots.Slot

func (l leftoversIn) HasKeysOutsideDB0(s slots.Slot) bool { return s == slots.Slot(l) }

// leftoverSim gives a cluster of three shards several databases. Slot 5 is migrating from the first, which has keys of it outside database 0.
func leftoverSim(s *sim) (source, replica, target *simNode) {
	for _, n := range s.nodes {
		n.databases = 2
		if n.i%3 == 0 {
			n.keyspace = leftoversIn(5)
		}
		n.cfg.Databases, n.cfg.Keyspace = n.databases, n.keyspace
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
	s.until(10*time.Second, "the records are known", s.converged)
	source, target = s.openSlot5()
	return source, s.nodes[3], target
}

func (s *sim) claimSlot5(target *simNode) {
	s.setSlot(target, func(m *Machine) error { return m.SetSlotNode(s.now, 5, m.ID(), 0) })
}

// requireLeftovers waits until n is a primary that keeps the keys of slot 5, and requires that it stays one.
func (s *sim) requireLeftovers(n, owner *simNode) {
	s.until(10*time.Second, "the slot is open", func() bool { return n.m.self.primary() && n.m.importing[5] != nil })
	s.run(3 * time.Second)
	require.True(s.t, n.m.self.primary())
	require.Equal(s.t, []move{{5, owner.m.ID()}}, n.view.importing)
	require.False(s.t, n.m.doomed.Has(5))
	require.ErrorContains(s.t, n.m.SetSlotNode(s.now, 5, owner.m.ID(), 1), "still hold keys")
}

func TestLeftoversAreKept(t *testing.T) {
	for seed := range uint64(2) {
		s := servingSim(t, seed, 6)
		source, replica, target := leftoverSim(s)
		s.claimSlot5(target)
		s.requireLeftovers(source, target)
		s.reboot(source)
		s.requireLeftovers(source, target)
		s.crash(source.i)
		s.requireLeftovers(replica, target)
	}
}

func TestLeftoversAreKeptByTheSuccessorOfTheSource(t *testing.T) {
	for seed := range uint64(2) {
		s := servingSim(t, seed, 6)
		source, replica, target := leftoverSim(s)
		s.crash(source.i)
		s.claimSlot5(target)
		s.requireLeftovers(replica, target)
		s.start(source.i)
		s.until(10*time.Second, "the old primary replicates", func() bool { return source.m.self.rec.Primary == replica.m.ID() })
	}
}

func TestShardWithLeftoversSurvivesItsLastSlot(t *testing.T) {
	testrun.Tier2(t)
	for _, name := range []string{"in the last slot", "in a closed slot", "in a closed slot, with SETSLOT", "none"} {
		t.Run(name, func(t *testing.T) {
			s := newSim(t, 1, 6)
			s.create(3)
			source, replica, target := leftoverSim(s)
			rest := source.m.self.slots
			rest.Remove(5)
			takeRest := func() {
				s.call(target, func(m *Machine) {
					for slot := range rest.All() {
						m.bind(slot, m.self)
					}
					m.newConfigEpoch()
				})
				s.run(3 * time.Second)
			}
			switch name {
			case "in the last slot":
				takeRest()
				s.claimSlot5(target)
				s.requireLeftovers(source, target)
			case "none":
				for _, n := range []*simNode{source, replica} {
					n.m.cfg.Keyspace = nil
				}
				takeRest()
				s.claimSlot5(target)
				s.until(10*time.Second, "the shard dissolves", func() bool {
					return source.m.self.rec.Primary == target.m.ID() && replica.m.self.rec.Primary == target.m.ID()
				})
				return
			default:
				s.claimSlot5(target)
				s.requireLeftovers(source, target)
				s.setSlot(source, func(m *Machine) error { return m.SetSlotStable(s.now, 5) })
				if name != "in a closed slot" {
					s.call(source, func(m *Machine) {
						for slot := range rest.All() {
							s.must(m.SetSlotNode(s.now, slot, target.m.ID(), 0))
						}
					})
				}
				takeRest()
			}
			require.Zero(t, source.m.self.owned)
			require.True(t, source.m.self.primary())
			require.Equal(t, source.m.ID(), replica.m.self.rec.Primary)
		})
	}
}
