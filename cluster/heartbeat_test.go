package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// TestSlotsForANewcomer: with the cluster's first slots, a node becomes one of those whose majority the others need. Nobody stops serving
// for that, even if the cluster has just been made and heartbeats are rare.
func TestSlotsForANewcomer(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(50) {
		s := newSim(t, seed, 4)
		for _, n := range s.nodes {
			n.cfg.NodeTimeout = 30 * time.Second
			s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		}
		s.dialPeers()
		s.createShards([][]int{{0}, {1}, {2}})
		s.until(10*time.Second, "ok", func() bool { return s.nodes[0].m.status.ok && s.nodes[1].m.status.ok && s.nodes[2].m.status.ok })
		s.meet(3, 0)
		s.until(10*time.Second, "join", s.converged)
		s.run(200 * time.Millisecond)
		for i, slot := range []slots.Slot{0, 6000, 16000} {
			s.resharded(s.nodes[i], s.nodes[3], slot)
			for range 100 {
				s.run(time.Millisecond)
				for _, n := range s.nodes {
					require.True(t, n.m.status.ok, "seed %d: node %d after move %d", seed, n.i, i)
				}
			}
		}
	}
}
