package cluster

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// simEvent is an event and the node that has reported it.
type simEvent struct {
	Event
	by int
}

// recordEvents keeps the events of a Ready. Every simulation checks that they are well formed.
func (s *sim) recordEvents(n *simNode, events []Event) {
	for _, e := range events {
		if e.ID == "" || !ValidID(e.Node) || !strings.HasSuffix(e.Text, ".") || !strings.HasSuffix(e.Cause, ".") || strings.Contains(e.Text+e.Cause, "%") {
			s.fatalf("node %d reports the malformed event %+v", n.i, e)
		}
		s.events = append(s.events, simEvent{e, n.i})
	}
}

var simAddress = regexp.MustCompile(`10\.0\.0\.(\d+):7000`)

// timeline merges the events that the nodes, other than those left out, have reported. Node i is called N(i+1).
func (s *sim) timeline(without ...int) (lines []string) {
	var merged []simEvent
	for _, e := range s.events {
		i := slices.IndexFunc(merged, func(o simEvent) bool { return o.ID == e.ID })
		switch {
		case slices.Contains(without, e.by):
		case i < 0:
			merged = append(merged, e)
		case e.Rank > merged[i].Rank || e.by == merged[i].by:
			merged[i] = e
		}
	}
	for _, e := range merged {
		lines = append(lines, simAddress.ReplaceAllString(fmt.Sprintf("%s: %s %s", e.Kind, e.Text, e.Cause), "N$1"))
	}
	return lines
}

// requireTimeline matches each line with one pattern, in any order. In a pattern, * stands for any text.
func requireTimeline(t *testing.T, lines []string, patterns ...string) {
	t.Helper()
	rest := slices.Clone(lines)
	for _, pattern := range patterns {
		i := slices.IndexFunc(rest, regexp.MustCompile("^"+strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")+"$").MatchString)
		require.GreaterOrEqual(t, i, 0, "missing: %s\n%s", pattern, strings.Join(lines, "\n"))
		rest = slices.Delete(rest, i, i+1)
	}
	require.Empty(t, rest, "unexpected events")
}

// eventSeeds runs a scenario with a few seeds; the outcome of these scenarios hardly depends on them.
func eventSeeds(t *testing.T, name string, f func(t *testing.T, seed uint64)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		for seed := range max(seeds()/10, 2) {
			f(t, seed)
		}
	})
}

const (
	primaryFails = "failure: Primary N1 failed. It did not reply for the node timeout of 1000 ms, as confirmed by 2 of 3 primaries."
	replicaFails = "failure: Replica N4 failed. It did not reply for the node timeout of 1000 ms, as confirmed by 2 of 3 primaries."
	promotion    = "election: N4 replaced N1 as primary in epoch *. "
)

func TestEventsOfFailuresAndElections(t *testing.T) {
	testrun.Tier2(t)
	failover := func(mode FailoverMode) func(*sim) {
		return func(s *sim) { s.call(s.nodes[3], func(m *Machine) { s.must(m.Failover(s.now, mode)) }) }
	}
	for name, c := range map[string]struct {
		do       func(*sim)
		want     []string
		observed []string // without the accounts of N4; nil: the same
	}{
		"creation and restarts": {do: func(s *sim) {
			s.crash(4)
			s.start(4)
			s.meet(s.add(), 0)
			s.run(2 * time.Second)
			s.call(s.nodes[6], func(m *Machine) { s.must(m.Replicate(s.now, s.nodes[0].m.ID(), true)) })
		}},
		"crash": {
			do: func(s *sim) {
				s.crash(0)
				s.run(4 * time.Second)
				s.crash(5) // a node that starts or joins later adds nothing
				s.start(5)
				s.meet(s.add(), 1)
				s.run(4 * time.Second)
				s.start(0)
			},
			want: []string{primaryFails, promotion + "Primary N1 had failed.", "recovery: N1 is reachable again. It has restarted."},
		},
		"repeated failures": {
			do: func(s *sim) {
				for range 3 {
					s.nodes[3].paused = s.now + 2500*time.Millisecond
					s.run(4 * time.Second)
				}
			},
			want: slices.Repeat([]string{replicaFails, "recovery: N4 is reachable again. It replies again, and has not restarted."}, 3),
		},
		"no majority": {
			do: func(s *sim) {
				s.crash(0)
				s.crash(1)
				s.run(3 * time.Second)
				s.nodes[0].kept.Offset, s.nodes[1].kept.Offset = s.nodes[3].m.data.Offset, s.nodes[4].m.data.Offset
				s.start(0)
				s.start(1)
			},
			want: []string{
				"failure: N* cannot reach a majority of the primaries. N1 and N2 did not reply for the node timeout of 1000 ms.",
				"recovery: N* reaches a majority of the primaries again. * of 3 primaries are reachable.",
			},
		},
		"manual": {do: failover(FailoverAgreed), want: []string{promotion + causeManual}},
		"force": {
			do: failover(FailoverForce), want: []string{promotion + causeForce},
			observed: []string{promotion + "CLUSTER FAILOVER FORCE or TAKEOVER was run on it."},
		},
		"takeover": {
			do: failover(FailoverTakeover), want: []string{promotion + causeTakeover},
			observed: []string{promotion + "CLUSTER FAILOVER FORCE or TAKEOVER was run on it."},
		},
		"shutdown": {
			do:   func(s *sim) { s.call(s.nodes[0], func(m *Machine) { m.HandOver(s.now) }) },
			want: []string{promotion + causeShutdown}, observed: []string{promotion + "The primary had requested a failover in order to shut down."},
		},
		"restart": {
			do: func(s *sim) {
				s.crash(0)
				s.nodes[0].kept.Offset = 0
				s.start(0)
			},
			want: []string{promotion + causeRestart},
		},
		"not electable": {
			do: func(s *sim) {
				n := s.nodes[3]
				n.cfg.ReplicaNoFailover = true
				s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
				s.crash(0)
			},
			want:     []string{primaryFails, "election: Replica N4 cannot be elected to replace N1. cluster-replica-no-failover is set."},
			observed: []string{primaryFails},
		},
		"manual failover times out": {
			do: func(s *sim) {
				s.mute[[2]int{3, 0}] = true
				failover(FailoverAgreed)(s)
				s.call(s.nodes[3], func(m *Machine) { m.askPause(m.nodes[m.self.rec.Primary]); m.election = election{} })
				s.run(2 * time.Second)
			},
			want:     []string{"election: The manual failover to N4 timed out. Its primary did not confirm in time that it had paused writes."},
			observed: []string{},
		},
		"replicate": {
			do: func(s *sim) {
				s.call(s.nodes[3], func(m *Machine) { s.must(m.Replicate(s.now, s.nodes[1].m.ID(), true)) })
			},
			want:     []string{"replica-migration: Replica N4 moved from N1 to N2. CLUSTER REPLICATE assigned it to N2."},
			observed: []string{"replica-migration: Replica N4 moved from N1 to N2. The cause is not known to N*."},
		},
	} {
		eventSeeds(t, name, func(t *testing.T, seed uint64) {
			s := servingSim(t, seed, 6)
			c.do(s)
			s.run(4 * time.Second)
			requireTimeline(t, s.timeline(), c.want...)
			if c.observed == nil {
				requireTimeline(t, s.timeline(3), c.want...)
			} else {
				requireTimeline(t, s.timeline(3), c.observed...)
			}
		})
	}
}

// idleSim is servingSim without writes and the checks of who serves them.
func idleSim(t *testing.T, seed uint64, nodes int) *sim {
	s := newSim(t, seed, nodes)
	s.create(3)
	s.until(10*time.Second, "ok", s.allOK)
	s.run(time.Second)
	return s
}

func TestEventsOfMigrations(t *testing.T) {
	testrun.Tier2(t)
	eventSeeds(t, "orphan", func(t *testing.T, seed uint64) {
		s := servingSim(t, seed, 7)
		s.crash(4)
		s.run(10 * time.Second)
		requireTimeline(t, s.timeline(), "failure: Replica N5 failed. *", "replica-migration: Replica N* moved from N1 to N2. Primary N2 had no working replica.")
	})
	eventSeeds(t, "atomic", func(t *testing.T, seed uint64) {
		s := servingSim(t, seed, 6)
		move := func(from, to int, first, last slots.Slot) {
			s.move(s.nodes[from], s.nodes[to], slots.Range{First: first, Last: last})
			s.run(3500 * time.Millisecond)
		}
		move(0, 1, 0, 99)
		move(0, 1, 200, 299)
		move(1, 0, 5, 5)
		move(0, 1, 300, 309)
		want := []string{
			"slot-migration: 200 slots (0-99 and 200-299) moved from N1 to N2. Moved by atomic slot migration.",
			"slot-migration: 1 slot (5) moved from N2 to N1. Moved by atomic slot migration.",
			"slot-migration: 10 slots (300-309) moved from N1 to N2. Moved by atomic slot migration.",
		}
		requireTimeline(t, s.timeline(), want...)
		for i := range want { // an observer may miss the record with a provisional claim
			want[i] = strings.Replace(want[i], "Moved by atomic slot migration.", "*", 1)
		}
		requireTimeline(t, s.timeline(0, 1), want...)
	})
	eventSeeds(t, "last slots", func(t *testing.T, seed uint64) {
		s := servingSim(t, seed, 6)
		s.move(s.nodes[0], s.nodes[1], share(0, 3))
		s.run(3 * time.Second)
		requireTimeline(t, s.timeline(), "slot-migration: 5461 slots (0-5460) moved from N1 to N2. Moved by atomic slot migration.",
			"replica-migration: Primary N1 became a replica of N2. The last slots of its shard went to N2.",
			"replica-migration: Replica N4 moved from N1 to N2. * N2.")
	})
	eventSeeds(t, "key by key", func(t *testing.T, seed uint64) {
		s := idleSim(t, seed, 6) // both sides serve a slot that migrates key by key
		source, target := s.nodes[0], s.nodes[1]
		move := func(slot slots.Slot) {
			s.setSlot(target, func(m *Machine) error { return m.SetSlotImporting(s.now, slot, source.m.ID(), 0) })
			s.setSlot(source, func(m *Machine) error { return m.SetSlotMigrating(s.now, slot, target.m.ID()) })
			for _, n := range []*simNode{target, source, s.nodes[2]} {
				s.call(n, func(m *Machine) { s.must(m.SetSlotNode(s.now, slot, target.m.ID(), 0)) })
			}
		}
		for slot := range slots.Slot(30) {
			move(2 * slot)
		}
		s.run(slotRunGap + 2*time.Second)
		move(1)
		s.run(2 * time.Second)
		first, second := "slot-migration: 30 slots (0, 2, 4, 6 and 26 more ranges) moved from N1 to N2. ", "slot-migration: 1 slot (1) moved from N1 to N2. "
		requireTimeline(t, s.timeline(), first+"Moved by CLUSTER SETSLOT NODE.", second+"Moved by CLUSTER SETSLOT NODE.")
		requireTimeline(t, s.timeline(1), first+"The target claimed the slots; N* did not see how.", second+"The target claimed *")
	})
	eventSeeds(t, "reassigned", func(t *testing.T, seed uint64) {
		s := idleSim(t, seed, 3) // the data is given up
		s.crash(0)
		s.run(3 * time.Second)
		s.call(s.nodes[1], func(m *Machine) {
			s.must(m.DelSlots(s.now, []slots.Range{share(0, 3)}))
			s.must(m.AddSlots(s.now, []slots.Range{share(0, 3)}))
		})
		s.run(2 * time.Second)
		requireTimeline(t, s.timeline(), "failure: Primary N1 failed and has no replica. *",
			"slot-migration: 5461 slots (0-5460) moved from N1 to N2. Moved by CLUSTER ADDSLOTS.")
	})
}

func TestEventsOfInSyncSets(t *testing.T) {
	testrun.Tier2(t)
	const removed = "failure: N4 was removed from the in-sync set of N1. "
	const added = "recovery: N4 was added to the in-sync set of N1 again. It has caught up with the primary."
	eventSeeds(t, "lag", func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1)...)
		requireTimeline(t, s.timeline())
		s.nodes[3].lagging = true
		s.run(2 * time.Second)
		s.nodes[3].lagging = false
		s.awaitInSync()
		s.run(time.Second)
		requireTimeline(t, s.timeline(), removed+"It did not acknowledge writes for half the node timeout.", added)
		requireTimeline(t, s.timeline(0), removed+"The cause is not known to N*.", added)
	})
	eventSeeds(t, "crash of a replica", func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1)...)
		s.crash(3)
		s.run(3 * time.Second)
		requireTimeline(t, s.timeline(), removed+"Its connections to the primary were closed.", replicaFails)
	})
	eventSeeds(t, "crash of a primary", func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1)...)
		s.crash(0)
		s.run(4 * time.Second)
		want := []string{primaryFails, promotion + "Primary N1 had failed.", "failure: N1 was removed from the in-sync set of N4. It has failed."}
		requireTimeline(t, s.timeline(), want...)
		requireTimeline(t, s.timeline(3), want...)
	})
}
