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
func TestHandoverWithSlowDisksIsNoOutage(t *testing.T) {
	for _, synchronous := range []bool{false, true} {
		t.Run(fmt.Sprint("synchronous ", synchronous), func(t *testing.T) {
			t.Parallel()
			s := newRegionSim(t, 1, synchronous)
			s.slowAll(280 * time.Millisecond)
			s.beginRegion(s.nodes[0], region.Request{Action: region.Switch, Name: west})
			s.runUntil(30*time.Second, "the switch", func() bool {
				require.True(t, s.allOK())
				return !s.anyRunning(func(m *Machine) bool { return m.doc.regions.Active != west || m.doc.regions.Switching() })
			})
			s.holdsFor(3*time.Second, "cluster_state is ok", s.allOK)
			for _, n := range s.nodes {
				require.Zero(t, n.m.Grace().Load(), "the handover is over")
			}
		})
	}
}

func TestIsolationEndsTheGraceOfAHandover(t *testing.T) {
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
