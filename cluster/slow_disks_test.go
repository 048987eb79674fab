package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/region"
	"clusternode/internal/testing/testrun"
)

// slowAll makes each sync of each node take that long.
func (s *sim) slowAll(delay time.Duration) {
	s.slowDown(func(*simNode) time.Duration { return delay })
	s.run(time.Second + delay)
}

// The first lease of a new primary, and that of a primary whose voters change, follows several syncs.
func TestSwitchWithSlowDisksIsNoOutage(t *testing.T) {
	testrun.Tier2(t)
	for _, synchronous := range []bool{false, true} {
		t.Run(fmt.Sprint("synchronous ", synchronous), func(t *testing.T) {
			t.Parallel()
			s := newRegionSim(t, 1, synchronous)
			s.slowAll(250 * time.Millisecond)
			s.beginRegion(s.nodes[0], region.Request{Action: region.Switch, Name: west})
			s.runUntil(30*time.Second, "the switch", func() bool {
				require.True(t, s.allOK())
				return !s.anyRunning(func(m *Machine) bool { return m.doc.regions.Active != west || m.doc.regions.Switching() })
			})
			s.holdsFor(3*time.Second, "cluster_state is ok", s.allOK)
			for _, n := range s.nodes {
				require.Zero(t, n.m.Grace().Load(), "the grace has ended")
			}
		})
	}
}

func TestIsolationEndsThePlannedGrace(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(1)...)
	r := s.nodes[3]
	s.must(s.failover(r, FailoverAgreed))
	s.runUntil(time.Second, "the promotion", r.m.self.primary)
	require.Positive(t, r.m.Grace().Load())
	s.isolate(r)
	s.runUntil(r.cfg.NodeTimeout*5/4, "cluster_state fail", func() bool { return !r.view.OK() })
	require.Zero(t, r.m.Grace().Load())
}

// The candidate and the voters each sync a file, which together takes longer than the first attempt lasts.
func TestElectionWaitsForSlowDisks(t *testing.T) {
	testrun.Tier2(t)
	const timeout = 2 * time.Second
	for _, voters := range []int{0, 3} {
		for _, delay := range []time.Duration{300 * time.Millisecond, 700 * time.Millisecond} {
			for _, manual := range []bool{false, true} {
				t.Run(fmt.Sprintf("%d voters, %v, manual %t", voters, delay, manual), func(t *testing.T) {
					t.Parallel()
					s := votersShape{"", 6, threeShards(1), ""}.build(t, 1, voters, true)
					for _, n := range s.nodes {
						s.configure(n, func(c *Config) { c.NodeTimeout = timeout })
					}
					s.slowAll(delay)
					r := s.nodes[3]
					if manual {
						s.must(s.failover(r, FailoverAgreed))
					} else {
						s.crashWith(s.nodes[0], 0)
					}
					s.runUntil(6*timeout, "the promotion", r.m.self.primary)
				})
			}
		}
	}
}

func TestSimulationCompetingCandidatesOnSlowDisks(t *testing.T) {
	testrun.Tier2(t)
	const timeout = 2 * time.Second
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := votersShape{"", 11, [][]int{{0, 5, 7}, {1, 6, 8}, {2, 9}, {3, 10}, {4}}, ""}.build(t, seed, 5*int(seed%2), true)
		delays := make([]time.Duration, len(s.nodes))
		for i, n := range s.nodes {
			s.configure(n, func(c *Config) { c.NodeTimeout = timeout })
			delays[i] = time.Duration(s.rand.IntN(900)) * time.Millisecond
		}
		s.slowDown(func(n *simNode) time.Duration { return delays[n.i] })
		s.run(2 * time.Second)
		s.crashWith(s.nodes[0], 0)
		s.crashWith(s.nodes[1], 0)
		replaced := func(a, b int) bool { return s.nodes[a].m.self.primary() || s.nodes[b].m.self.primary() }
		s.runUntil(30*timeout, "both promotions", func() bool { return replaced(5, 7) && replaced(6, 8) })
	})
}

func TestOnlyExpiredAttemptsMakeElectionsLonger(t *testing.T) {
	const timeout = 8 * time.Second
	var s slowVotes
	s.noteExpired(&election{epoch: 2, asked: 10 * time.Second})
	current := &election{epoch: 3, asked: 13 * time.Second}
	s.noteLate(13*time.Second, 1, current)
	require.Zero(t, s.limit(timeout))
	s.noteLate(13*time.Second, 2, current)
	require.Equal(t, 6*time.Second, s.limit(timeout))
	s.noteLate(17*time.Second, 3, current)
	require.Equal(t, 8*time.Second, s.limit(timeout))
	s.noteLate(time.Hour, 2, current)
	require.Equal(t, 2*timeout, s.limit(timeout))
}

// After a suspension, the votes may be handled before the tick that ends the manual failover.
func TestVotesAfterTheEndOfAManualFailoverDoNotCount(t *testing.T) {
	s := votersShape{"", 6, threeShards(1), ""}.build(t, 1, 0, true)
	s.slowAll(300 * time.Millisecond)
	m := s.nodes[3].m
	s.must(s.failover(s.nodes[3], FailoverAgreed))
	s.runUntil(3*time.Second, "an election during the pause", func() bool { return m.failover.manual.paused && m.counting() })
	m.failover.manual.until = m.now
	for _, n := range m.order {
		m.stepVote(n, vote{epoch: m.election.epoch, granted: true})
	}
	require.False(t, m.self.primary())
}
