package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// newCacheSim forms two shards with a replica each. The simulation still checks that no slot has two serving primaries.
func newCacheSim(t *testing.T, seed uint64, acceptLoss, synchronous bool) (s *sim, voters, others []*simNode) {
	s = newPilotSim(t, seed, 2, 1, "abca")
	s.synchronous, s.clients.unchecked, s.pilots.config.AcceptDataLoss = synchronous, true, acceptLoss
	for _, n := range s.nodes {
		s.crash(n.i)
		s.start(n.i)
	}
	s.awaitPlan(2, 1)
	for _, i := range s.rand.Perm(len(s.nodes)) {
		if n := s.nodes[i]; n.m.votes(n.m.self) {
			voters = append(voters, n)
		} else {
			others = append(others, n)
		}
	}
	return s, voters, others
}

// TestSimulationPilotLostVoters: two and then three voters return empty. More disks are lost during the recovery.
func TestSimulationPilotLostVoters(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s, _, _ := newCacheSim(t, seed, true, false)
		for count := 2; count <= 3; count++ {
			doc := s.nodes[0].m.doc
			var lost []*simNode
			for _, i := range s.rand.Perm(3)[:count] {
				lost = append(lost, s.byID(doc.voters[i].node))
			}
			for _, n := range lost {
				s.loseDisk(n)
			}
			s.runUpTo(2 * time.Second)
			s.endTrouble()
			s.pilotTrouble(int(seed%3)*4, 500*time.Millisecond)
			if seed%2 == 1 {
				s.runUpTo(2 * time.Second)
				s.loseDisk(lost[0])
				s.endTrouble()
			}
			s.until(30*time.Second, "new voters", func() bool { return doc.gen.less(lost[1].m.doc.gen) })
			require.Empty(t, lost[1].m.doc.pilot.paused)
			s.run(3 * time.Second)
			s.awaitPlan(2, 1)
		}
	})
}

func TestPilotKeepsLostVoters(t *testing.T) {
	testrun.Tier2(t)
	replace := func(s *sim, lost, _ []*simNode) {
		for _, n := range lost {
			s.loseDisk(n)
			s.start(n.i)
		}
	}
	addNamesakes := func(s *sim, lost []*simNode) {
		for _, n := range lost {
			s.addPods("a")
			duplicate := s.nodes[len(s.nodes)-1]
			duplicate.cfg.AnnounceHumanNodename = n.cfg.AnnounceHumanNodename
			s.call(duplicate, func(m *Machine) { m.Configure(s.now, duplicate.cfg) })
		}
	}
	cutOff := func(s *sim, lost, _ []*simNode) {
		for _, n := range lost {
			for _, o := range s.nodes {
				if !slices.Contains(lost, o) {
					s.mute[[2]int{n.i, o.i}], s.mute[[2]int{o.i, n.i}] = true, true
				}
			}
		}
	}
	for name, c := range map[string]struct {
		durable, synchronous bool
		fault                func(s *sim, lost, others []*simNode)
		waitsFor             string
	}{
		"loss not accepted": {durable: true, fault: replace, waitsFor: "a majority of the voters to respond"},
		"synchronous":       {synchronous: true, fault: replace, waitsFor: "a majority of the voters to respond"},
		"partition":         {fault: cutOff, waitsFor: "replaced by a node with its name"},
		"another node is down": {waitsFor: "replaced by a node with its name", fault: func(s *sim, lost, others []*simNode) {
			s.crash(others[0].i)
			replace(s, lost, nil)
		}},
		"the voters are still seeds": {waitsFor: "to leave cluster-seeds", fault: func(s *sim, lost, _ []*simNode) {
			addNamesakes(s, lost)
			cutOff(s, lost, nil)
		}},
		"duplicate names": {waitsFor: "all nodes to agree", fault: func(s *sim, lost, _ []*simNode) {
			addNamesakes(s, lost)
			s.run(2 * time.Second)
			s.pilots.resolves = func(_, seed *simNode) bool { return !slices.Contains(lost, seed) }
			cutOff(s, lost, nil)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s, voters, others := newCacheSim(t, 1, !c.durable, c.synchronous)
			left := voters[2]
			gen := left.m.doc.gen
			c.fault(s, voters[:2], others)
			s.run(6 * time.Second)
			require.Equal(t, gen, left.m.doc.gen)
			require.Contains(t, left.view.Autopilot().WaitsFor, c.waitsFor)
		})
	}
}

// Voters that were given up behind a partition are in touch with each other, but no operator has removed them.
func TestPilotGivenUpVoterStartsOver(t *testing.T) {
	s, voters, others := newCacheSim(t, 1, true, false)
	s.isolate(others[0])
	s.run(3 * time.Second)
	m := voters[0].m
	forgotten := m.members[m.ID()]
	forgotten.Forgotten = true
	m.members[m.ID()] = forgotten
	m.pilot.noteForgotten()
	require.True(t, m.pilot.startsOver())
}
