package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func (s *sim) awaitVoterCount(count int) {
	s.until(20*time.Second, "the number of voters", func() bool {
		return !slices.ContainsFunc(s.running(), func(n *simNode) bool {
			v := n.view.Voters()
			return v.State != "on" || v.Wanted != count || len(v.IDs) != count || v.WaitsFor != ""
		})
	})
}

// With cluster-voters 5, the number of voters follows the size, and two lost nodes of six need only their replacements.
func TestSimulationPilotVotersFollowTheSize(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSimWithVoters(t, seed, 1, 2, "abc", 5)
		s.awaitPlan(1, 2)
		s.awaitVoterCount(3)

		s.scale(3, 1)
		s.addPods("abc")
		s.pilotTrouble(int(seed%3)*4, time.Second)
		s.awaitPlan(3, 1)
		s.awaitVoterCount(5)

		if seed%2 == 0 {
			s.scale(2, 1)
			s.pilotTrouble(int(seed%3)*4, time.Second)
			s.awaitPlan(2, 1)
			s.awaitVoterCount(3)
			s.stopRetired(4)
			s.awaitPlan(2, 1)
			return
		}
		lost := []*simNode{s.primaryOf(0), s.primaryOf(16383)}
		for _, n := range lost {
			s.crash(n.i)
			s.pilots.retired[n] = true
		}
		s.awaitWrites(10 * time.Second)
		s.addPods(s.placeOf(lost[0]).zone + s.placeOf(lost[1]).zone)
		s.awaitPlan(3, 1)
		s.awaitVoterCount(5)
		for _, n := range s.nodes { // Even the new nodes know which seeds to drop.
			require.Equal(t, n.m == nil, s.nodes[7].view.Autopilot().WasMember(n.host, n.port), "node %d", n.i)
		}
	})
}

// Pods have addresses of their own, so only the names of their machines keep copies and votes apart.
func TestSimulationPilotSpreadsOverMachines(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 3, 1, "")
		for _, machine := range s.rand.Perm(6) {
			s.places = append(s.places, simPlace{machine: string(rune('a' + machine/2))})
			s.add()
		}
		s.awaitPlan(3, 1)
		voting := map[string]bool{}
		for _, n := range s.nodes {
			for _, r := range s.replicasOf(n) {
				require.NotEqual(t, s.placeOf(n).machine, s.placeOf(r).machine)
			}
			if n.m.doc.votes(n.id()) {
				voting[s.placeOf(n).machine] = true
			}
		}
		require.Len(t, voting, 3)
	})
}

// Five voters would give zone a the majority, so the cluster has three until another zone grows.
func TestSimulationPilotVotersSurviveTheLargestZone(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSimWithVoters(t, seed, 1, 2, "abcaa", 5)
		s.awaitPlan(1, 2)
		s.awaitVoterCount(3)
		if seed%2 == 0 {
			s.addPods("b")
			s.awaitVoterCount(5)
		}
		s.until(20*time.Second, "a spread of the voters", func() bool {
			ids := s.primaryOf(0).view.Voters().IDs
			inA := func(n *simNode) bool { return s.placeOf(n).zone == "a" && slices.Contains(ids, n.m.self.id) }
			return 2*len(slices.DeleteFunc(s.running(), func(n *simNode) bool { return !inA(n) })) < len(ids)
		})
		for _, n := range s.running() {
			if s.placeOf(n).zone == "a" {
				s.crash(n.i)
			}
		}
		s.awaitWrites(10 * time.Second)
	})
}

// Three of five voters would not survive another failure, and three of three do.
func TestPilotKeepsThreeVotersWhileTwoOfFiveNodesAreLost(t *testing.T) {
	s := newPilotSimWithVoters(t, 1, 1, 2, "abcab", 5)
	s.awaitPlan(1, 2)
	s.awaitVoterCount(5)
	var spares []*simNode
	for _, n := range s.nodes {
		if n.m.self.primary() && !n.m.self.owner() {
			spares = append(spares, n)
			s.crash(n.i)
			s.pilots.retired[n] = true
		}
	}
	require.Len(t, spares, 2)
	s.run(s.primaryOf(0).m.cfg.replaceAfter())
	s.awaitVoterCount(3)
	primary := s.primaryOf(0)
	s.crash(primary.i)
	s.awaitWrites(10 * time.Second)

	for _, n := range append(spares, primary) {
		s.start(n.i)
	}
	s.awaitVoterCount(5)
}

// Three voters in the zones a, a and c would not survive the loss of zone a, even after zone b has returned.
func TestPilotKeepsFiveVotersWhileAZoneIsLost(t *testing.T) {
	s := newPilotSimWithVoters(t, 1, 1, 4, "aabbc", 5)
	s.awaitPlan(1, 4)
	s.awaitVoterCount(5)
	s.crash(2)
	s.crash(3)
	s.run(2 * s.nodes[0].cfg.replaceAfter())
	s.crash(0)
	s.crash(1)
	s.start(2)
	s.start(3)
	s.runUntil(20*time.Second, "a majority of the voters", func() bool {
		return s.nodes[4].m.quorate(s.nodes[4].m.connected, nil)
	})
}
