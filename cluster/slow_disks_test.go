package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/region"
)

// slowAll makes each sync of each node take that long.
func (s *sim) slowAll(delay time.Duration) {
	s.slowDown(func(*simNode) time.Duration { return delay })
	s.run(time.Second + delay)
}

// The first lease of a new primary, and that of a primary whose voters change, follows several syncs.
func TestSwitchWithSlowDisksIsNoOutage(t *testing.T) {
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

func TestOnlyExpiredAttemptsMakeElectionsLonger(t *testing.T) {
	const timeout = 8 * time.Second
	var s slowVotes
	s.noteExpired(2)
	s.noteIgnored(&vote{epoch: 1, granted: true}, 3)
	s.noteIgnored(&vote{epoch: 2}, 3)
	require.Zero(t, s.stretch(timeout, 0))
	for _, want := range []time.Duration{timeout / 2, timeout, 2 * timeout, 2 * timeout} {
		s.noteIgnored(&vote{epoch: 2, granted: true}, 3)
		require.Equal(t, want, s.stretch(timeout, 0))
		require.Equal(t, want, s.stretch(timeout, 0), "no further vote was late")
	}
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
