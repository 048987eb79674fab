package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// servingSim starts three shards: nodes 0 to 2 are primaries, node i replicates node i%3.
func servingSim(t *testing.T, seed uint64, nodes int) *sim {
	s := newSim(t, seed, nodes)
	s.create(3)
	s.write()
	s.until(10*time.Second, "ok", s.allOK)
	s.run(time.Second)
	return s
}

func (s *sim) cutFromAll(n *simNode) {
	for i := range s.nodes {
		s.setCut(n.i, i, true)
	}
}

func (s *sim) reboot(nodes ...*simNode) {
	for _, n := range nodes {
		s.call(n, (*Machine).RequestSave)
		s.crash(n.i)
		s.start(n.i)
	}
}

// An isolated primary raises its configEpoch, before or after it is replaced.
// Its successor keeps the slots when the partition heals.
func TestDeposedPrimaryCannotOutbid(t *testing.T) {
	testrun.Tier2(t)
	imports := func(count slots.Slot) func(*sim, *Machine) {
		return func(s *sim, m *Machine) {
			for i := range count {
				s.must(m.SetSlotImporting(s.now, 8000+i, s.nodes[1].m.ID(), 0))
				s.must(m.SetSlotNode(s.now, 8000+i, m.ID(), 0))
			}
		}
	}
	for name, raise := range map[string]func(*sim, *Machine){
		"SETSLOT":   imports(3),
		"collision": imports(1),
		"BUMPEPOCH": func(s *sim, m *Machine) {
			m.sawEpoch(m.epochs.current + 5)
			_, err := m.BumpEpoch(s.now)
			s.must(err)
		},
		"ADDSLOTS": func(s *sim, m *Machine) {
			m.sawEpoch(m.epochs.current + 5)
			m.markFailed(m.bound[16000])
			s.must(m.DelSlots(s.now, ranges(s.t, "16000")))
			s.must(m.AddSlots(s.now, ranges(s.t, "16000")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(testrun.Count(4, 8)) {
				s := servingSim(t, seed, 6)
				old, successor := s.nodes[0], s.nodes[3]
				s.cutFromAll(old)
				s.run(time.Duration(seed%2) * 3 * time.Second) // with and without a lease
				s.call(old, func(m *Machine) { raise(s, m) })
				s.until(10*time.Second, "failover", func() bool { return s.primaryOf(0) == successor })
				if seed&2 != 0 {
					// This model has one replication ID per shard, so only an offset can make the successor's data newer.
					s.until(10*time.Second, "writes", func() bool { return successor.m.data.Offset > old.m.data.Offset })
					s.reboot(s.nodes...)
				}
				clear(s.cut)
				for range 500 {
					s.run(10 * time.Millisecond)
					require.True(t, successor.m.bound[0] == successor.m.self, "seed %d", seed)
				}
				s.until(20*time.Second, "agreement", func() bool { return s.converged() && s.allOK() })
				require.True(t, s.primaryOf(0) == successor)
			}
		})
	}
}

// An epoch that is raised again in the step that confirms the previous one is in no record yet.
func TestEpochRaisedBeforeItsRecordStaysProvisional(t *testing.T) {
	s := servingSim(t, 1, 6)
	n := s.nodes[0]
	raise := func(m *Machine) { m.setProvisionalEpoch(m.epochs.current + 1); m.sawEpoch(m.self.epoch()) }
	s.call(n, raise)
	n.m.timers.nextBind = s.now + time.Hour // the test confirms epochs itself
	s.run(time.Second)
	s.cutFromAll(n)
	s.call(n, func(m *Machine) { raise(m); m.confirmEpoch() })
	s.call(n, (*Machine).confirmEpoch)
	require.Less(t, n.m.self.acceptedEpoch(), n.m.self.epoch())
}
