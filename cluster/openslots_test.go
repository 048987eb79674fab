package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// setSlot applies a change and returns at the moment when SETSLOT would reply.
func (s *sim) setSlot(n *simNode, change func(*Machine) error) {
	s.call(n, func(m *Machine) { s.must(change(m)) })
	for end := s.now + 10*time.Second; ; s.run(time.Millisecond) {
		done, err := n.m.SlotsReplicated(n.m.SlotChanges())
		if s.must(err); done {
			return
		}
		require.Less(s.t, s.now, end)
	}
}

// openSlot5 starts to migrate slot 5 from node 0 to node 1.
func (s *sim) openSlot5() (source, target *simNode) {
	source, target = s.nodes[0], s.nodes[1]
	s.setSlot(target, func(m *Machine) error { return m.SetSlotImporting(s.now, 5, source.m.ID(), 0) })
	s.setSlot(source, func(m *Machine) error { return m.SetSlotMigrating(s.now, 5, target.m.ID()) })
	return source, target
}

func (s *sim) noOpenSlots() bool {
	for _, n := range s.nodes {
		if n.m != nil && len(n.view.migrating)+len(n.view.importing) > 0 {
			return false
		}
	}
	return true
}

func TestOpenSlotSurvivesFailover(t *testing.T) {
	testrun.Tier2(t)
	promote := func(s *sim, replica *simNode) {
		s.call(replica, func(m *Machine) { s.must(m.Failover(s.now, FailoverAgreed)) })
		s.until(10*time.Second, "promotion", func() bool { return replica.m.self.primary() && s.converged() && s.allOK() })
	}
	for name, fault := range map[string]func(s *sim, primary, replica *simNode){
		"kill":   func(s *sim, p, _ *simNode) { s.crash(p.i) },
		"manual": func(s *sim, _, r *simNode) { promote(s, r) },
		"there and back": func(s *sim, p, r *simNode) {
			promote(s, r)
			promote(s, p)
		},
		"both sides": func(s *sim, p, r *simNode) {
			s.call(s.nodes[4-p.i], func(m *Machine) { s.must(m.Failover(s.now, FailoverAgreed)) })
			promote(s, r)
		},
		"replica restarts": func(s *sim, p, r *simNode) {
			s.crash(p.i)
			s.reboot(r)
		},
		"late replica": func(s *sim, p, r *simNode) {
			s.crash(r.i)
			s.reboot(p)
			late := s.nodes[s.add()]
			s.meet(late.i, p.i)
			s.until(10*time.Second, "meet", func() bool { return len(late.m.nodes) == len(s.nodes) })
			s.call(late, func(m *Machine) { s.must(m.Replicate(s.now, p.m.ID(), true)) })
			s.run(3 * time.Second)
			s.crash(p.i)
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(testrun.Count(2, 6)) {
				s := servingSim(t, seed, 6)
				s.loss, s.repeat = 0.2, 0.2
				s.openSlot5()
				s.loss = 0
				fault(s, s.nodes[seed%2], s.nodes[3+seed%2])
				s.run(5 * time.Second)
				s.until(10*time.Second, "ok", s.allOK)
				source, target := s.primaryOf(0), s.primaryOf(8000)
				require.Equal(t, []move{{5, target.m.ID()}}, source.view.migrating, "seed %d", seed)
				require.Equal(t, []move{{5, source.m.ID()}}, target.view.importing, "seed %d", seed)
				for _, n := range []*simNode{target, source} {
					s.setSlot(n, func(m *Machine) error { return m.SetSlotNode(s.now, 5, target.m.ID(), 0) })
				}
				s.until(10*time.Second, "the end", func() bool { return s.primaryOf(5) == target && s.converged() && s.noOpenSlots() })
			}
		})
	}
}

// The target dies after SETSLOT NODE, and only some nodes have received its claim.
func TestImportedSlotIsNotStranded(t *testing.T) {
	testrun.Tier2(t)
	for _, deaf := range [][]int{{0, 2, 3, 4, 5}, {4}, {0, 2, 3, 5}} {
		for seed := range uint64(4) {
			s := servingSim(t, seed, 6)
			source, target := s.openSlot5()
			id, replica := target.m.ID(), s.nodes[4]
			for _, i := range deaf {
				s.mute[[2]int{target.i, i}] = true
			}
			s.call(target, func(m *Machine) { s.must(m.SetSlotNode(s.now, 5, id, 1)) })
			s.crash(target.i)
			clear(s.mute)
			for _, n := range []*simNode{source, s.nodes[2]} {
				s.call(n, func(m *Machine) { s.must(m.SetSlotNode(s.now, 5, id, 0)) })
			}
			if seed%2 == 1 {
				s.until(10*time.Second, "promotion", replica.m.self.primary)
				s.start(target.i)
			}
			s.until(20*time.Second, fmt.Sprint("recovery, deaf: ", deaf), func() bool {
				require.False(t, replica.m.doomed.Has(5), "the imported keys are deleted")
				return s.primaryOf(5) == replica && s.allOK() && s.converged() && s.noOpenSlots()
			})
		}
	}
}

func TestReplicaDropsOpenSlots(t *testing.T) {
	for name, end := range map[string]func(s *sim, primary, replica *simNode){
		"STABLE while it is down": func(s *sim, p, r *simNode) {
			s.call(r, (*Machine).RequestSave)
			s.crash(r.i)
			s.setSlot(p, func(m *Machine) error { return m.SetSlotStable(s.now, 5) })
			s.start(r.i)
		},
		"another shard": func(s *sim, _, r *simNode) {
			s.call(r, func(m *Machine) { s.must(m.Replicate(s.now, s.nodes[2].m.ID(), true)) })
		},
		"downgraded primary": func(s *sim, p, _ *simNode) {
			s.call(p, func(m *Machine) { m.self.rec.Capabilities, m.dirty.record = 0, true })
		},
	} {
		s := servingSim(t, 1, 6)
		_, target := s.openSlot5()
		replica := s.nodes[4]
		require.Len(t, replica.view.importing, 1)
		end(s, target, replica)
		s.until(10*time.Second, name, func() bool { return len(replica.view.importing) == 0 })
	}
}

func TestSetSlotOvertakenByFailover(t *testing.T) {
	s := servingSim(t, 1, 6)
	source := s.nodes[0]
	s.cutFromAll(source)
	s.until(10*time.Second, "promotion", s.nodes[3].m.self.primary)
	s.call(source, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, 5, s.nodes[1].m.ID())) })
	changes := source.m.SlotChanges()
	clear(s.cut)
	s.until(10*time.Second, "demotion", func() bool { return s.converged() && s.noOpenSlots() })
	_, err := source.m.SlotsReplicated(changes)
	require.Equal(t, errSetSlotDemoted, err)
}

func TestAllSlotsOpenFitOneMessage(t *testing.T) {
	o := openSlotsMessage{record: make([]byte, maxRecord), open: openSlots{}}
	for s := range slots.Count {
		o.open[slotOf(s)] = openSlot{fmt.Sprintf("%040x", 1+s%1000), s%3 == 0}
	}
	require.LessOrEqual(t, len(o.append(nil)), MaxMessage)
}

func FuzzOpenSlots(f *testing.F) {
	seed := openSlotsMessage{open: openSlots{0: {id40("2"), true}, 16383: {id40("2"), false}}}
	f.Add(seed.append(nil)[1:])
	f.Add([]byte("5:m:" + id40("2")))
	f.Add([]byte(id40("2") + ":4:" + id40("3") + ":3"))
	f.Fuzz(func(t *testing.T, input []byte) {
		var saved Saved
		if saved.parseFences(string(input)) == nil {
			for _, fence := range saved.fences {
				_, err := ParseRecord((&Record{ID: id40("2"), fence: fence}).Append(nil))
				require.NoError(t, err)
			}
		}
		o, err := parseOpenSlots(input)
		if err != nil {
			if saved.parseOpenSlots(string(input)) != nil {
				return
			}
			o = openSlotsMessage{open: saved.open}
		}
		again, err := parseOpenSlots(o.append(nil)[1:])
		require.NoError(t, err)
		require.Equal(t, o.open, again.open)
	})
}
