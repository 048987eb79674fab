package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/autopilot"
	"clusternode/internal/region"
	"clusternode/internal/testing/testrun"
)

// newPilotRegionSim starts nodes in the east, which is to be active, and in the west.
func newPilotRegionSim(t *testing.T, seed uint64, size pilotSize, inEast, inWest int) *sim {
	s := newPilotSim(t, seed, size.shards, size.replicas, "")
	s.activeRegion = east
	s.addPodsIn(west, inWest)
	s.addPodsIn(east, inEast)
	return s
}

func (s *sim) addPodsIn(name string, count int) {
	for range count {
		s.places = append(s.places, simPlace{region: name, zone: name + string(rune('a'+len(s.inRegion(name))%3))})
		s.add()
	}
}

// copiesIn returns the sorted numbers of running copies that the shards have in a region.
func (s *sim) copiesIn(name string) (counts []int) {
	for _, p := range s.running() {
		if p.m.self.owner() {
			elsewhere := func(n *simNode) bool { return n.m == nil || n != p && n.m.self.rec.Primary != p.id() }
			counts = append(counts, len(slices.DeleteFunc(s.inRegion(name), elsewhere)))
		}
	}
	slices.Sort(counts)
	return counts
}

// awaitCopies waits until the autopilot is idle with these copies in the east and the west. It must never pause.
func (s *sim) awaitCopies(inEast, inWest []int) {
	s.until(2*time.Minute, "the copies in both regions", func() bool {
		s.requireUnpaused()
		return s.pilotIdle() && slices.Equal(s.copiesIn(east), inEast) && slices.Equal(s.copiesIn(west), inWest)
	})
	s.awaitWrites(2*manualFailoverTimeout + 2*time.Second)
}

func (s *sim) requireUnpaused() {
	for _, n := range s.running() {
		if why := n.m.doc.pilot.paused; why != "" {
			s.fatalf("the autopilot is paused: %s", why)
		}
	}
}

// awaitPilotWait waits until the autopilot of a region's nodes waits for something.
func (s *sim) awaitPilotWait(name, text string) {
	s.until(time.Minute, "a wait for "+text, func() bool {
		s.requireUnpaused()
		return !s.anyRunning(func(m *Machine) bool { return m.cfg.Region == name && !strings.Contains(m.pilot.waitsFor, text) })
	})
}

func TestSimulationPilotFormsRegions(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		late := 3 * int(seed%2)
		s := newPilotRegionSim(t, seed, pilotSize{2, 1}, 3, 3-late)
		s.awaitPilotWait(east, "4 nodes in region 'east' to form 2 shards")
		s.addPodsIn(east, 1)
		s.runUntil(20*time.Second, "the first slots", func() bool { return s.anyRunning(func(m *Machine) bool { return m.self.owner() }) })
		require.False(t, s.anyRunning(func(m *Machine) bool { return m.self.owner() && (m.cfg.Region != east || !m.doc.regions.On()) }))
		s.addPodsIn(west, late)
		s.awaitCopies([]int{2, 2}, []int{1, 2})
		s.awaitActive(east)
		for _, n := range s.nodes {
			require.Empty(t, n.view.Autopilot().NotReady)
		}
	})
}

// TestSimulationPilotScalesRegions: the standbys crash or are cut off at any time, and a switch comes in between.
func TestSimulationPilotScalesRegions(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotRegionSim(t, seed, pilotSize{2, 1}, 4, 4)
		s.awaitCopies([]int{2, 2}, []int{2, 2})
		s.scale(3, 1)
		s.addPodsIn(east, 2)
		for range 3 {
			s.runUpTo(3 * time.Second)
			if s.rand.IntN(2) == 0 {
				s.isolate(s.inRegion(west)...)
			} else {
				s.crash(s.rand.IntN(4))
			}
			s.runUpTo(6 * time.Second)
			s.mend()
		}
		s.awaitCopies([]int{2, 2, 2}, []int{1, 1, 2})
		s.addPodsIn(west, 2)
		s.awaitCopies([]int{2, 2, 2}, []int{2, 2, 2})
		s.scale(2, 1)
		s.runUpTo(5 * time.Second)
		s.until(time.Minute, "a switch is accepted", func() bool { return s.changeRegions(s.anyNode(), region.Switch, west) == nil })
		s.awaitCopies([]int{2, 2}, []int{2, 2})
		s.stopRetired(8)
		s.until(time.Minute, "the retired nodes are forgotten", func() bool { return len(s.nodes[0].m.order) == 8 })
		s.awaitActive(west)
	})
}

// TestSimulationPilotPromotion: the smaller region is promoted and repaired, the old one returns, and takes over again.
func TestSimulationPilotPromotion(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotRegionSim(t, seed, pilotSize{2, 1}, 4, 3)
		s.awaitCopies([]int{2, 2}, []int{1, 2})
		old := s.lastWrites()
		s.isolate(s.inRegion(east)...)
		if seed%2 == 0 {
			s.crashRegion(east)
		}
		s.pilots.resolves = func(n, seed *simNode) bool { return s.placeOf(n).region == s.placeOf(seed).region }
		require.True(t, s.promoteRegion(west, nil))
		s.clients.unchecked, s.pilots.resolves = true, nil // the old region serves until it learns of the promotion
		s.awaitPilotWait(west, "another node in region 'west', to be a replica of")
		s.run(time.Duration(seed%3) * 20 * time.Second)
		if seed%4 == 0 {
			s.loseDisk(s.inRegion(east)[s.rand.IntN(4)])
		}
		s.mend()
		s.addPodsIn(west, 1)
		s.awaitCopies([]int{2, 2}, []int{2, 2})
		s.resumeChecks()
		s.switchTo(east)
		s.awaitCopies([]int{2, 2}, []int{2, 2})
		require.Empty(t, s.missingKeys(old))
	})
}

// TestSimulationPilotWithoutStandbyRegion repairs the active region, and scales once the silent one is detached.
func TestSimulationPilotWithoutStandbyRegion(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotRegionSim(t, seed, pilotSize{2, 1}, 4, 2)
		s.awaitCopies([]int{2, 2}, []int{1, 1})
		s.crashRegion(west)
		replaced := s.inRegion(east)[s.rand.IntN(4)]
		s.loseDisk(replaced)
		s.start(replaced.i)
		s.until(time.Minute, "the replacement", func() bool { return replaced.view.IsReplica() && replaced.view.Autopilot().NotReady == "" })
		s.awaitPilotWait(east, "region 'west' to return")

		s.scale(1, 3)
		s.awaitPilotWait(east, "detach west")
		s.must(s.changeRegions(replaced, region.Detach, west))
		s.awaitCopies([]int{4}, []int{0})
		for _, n := range s.inRegion(west) { // A replaced primary stays too, if a standby still names it.
			require.Contains(t, replaced.m.nodes, n.id())
		}
		s.mend()
		s.awaitCopies([]int{4}, []int{2})
		s.until(time.Minute, "the replaced node is forgotten", func() bool { return len(replaced.m.order) == 6 })
	})
}

// A cache recovers its voters while the standby region is silent. It does not revive a shard whose standby has the data.
func TestSimulationPilotCacheWithRegions(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 1, 2, "")
		s.activeRegion, s.synchronous, s.clients.unchecked, s.pilots.config.AcceptDataLoss = east, false, true, true
		s.addPodsIn(east, 3)
		s.addPodsIn(west, 1)
		s.awaitCopies([]int{3}, []int{1})
		standby := s.nodes[3]
		replace := func(lost []*simNode) {
			for _, n := range lost {
				s.loseDisk(n)
			}
			for _, n := range lost {
				s.start(n.i)
			}
		}
		s.isolate(standby)
		replace(slices.DeleteFunc(s.inRegion(east), func(n *simNode) bool { return n.m.self.owner() }))
		s.awaitPilotWait(east, "region 'west' to return")
		s.mend()
		s.awaitCopies([]int{3}, []int{1})

		old := s.lastWrites()
		replace(s.inRegion(east))
		s.awaitPilotWait(east, "run CLUSTER FAILOVER TAKEOVER")
		require.NotEqual(t, autopilot.Revive, standby.m.doc.pilot.step.Kind)
		s.must(s.failover(standby, FailoverTakeover))
		s.awaitCopies([]int{3}, []int{1})
		s.awaitActive(east)
		require.Empty(t, s.missingKeys(old))
	})
}
