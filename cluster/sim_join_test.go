package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// seek lets every node that is apart look for the others as cluster-seeds does, once a second, and time pass meanwhile.
func (s *sim) seek(d time.Duration, seekers ...*simNode) {
	for end := s.now + d; s.now < end; s.run(time.Second) {
		for _, n := range seekers {
			v := n.m.view()
			if !v.Apart() && v.KnownNodes() > 1 {
				continue
			}
			for _, o := range s.nodes {
				if !v.Connected(o.host, o.port) {
					s.call(n, func(m *Machine) { s.must(m.Join(s.now, o.host, o.port)) })
				}
			}
		}
	}
}

// TestSimulationJoin: nodes that look for a cluster leave each other alone until there is one. After that a new one gets in, and one that
// was forgotten does not.
func TestSimulationJoin(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6)
		s.seek(3*time.Second, s.nodes...)
		for _, n := range s.nodes {
			require.Equal(t, 1, n.m.view().KnownNodes())
		}
		s.create(3)
		fresh := s.nodes[s.add()]
		s.seek(2*time.Second, fresh)
		s.until(10*time.Second, "joined", func() bool { return s.converged() && len(fresh.m.nodes) == 7 })

		lost := s.nodes[5]
		s.call(s.nodes[0], func(m *Machine) { s.must(m.Forget(s.now, lost.m.ID())) })
		s.until(10*time.Second, "forgotten", func() bool { return len(s.nodes[1].m.nodes) == 6 && len(s.nodes[6].m.nodes) == 6 })
		s.crash(5)
		s.start(5)
		s.seek(3*time.Second, lost)
		require.Len(t, s.nodes[0].m.nodes, 6)
	})
}

// TestSimulationAllElsewhere: all nodes stop, and each comes back at the address that another one had.
func TestSimulationAllElsewhere(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6)
		s.create(3)
		s.until(10*time.Second, "ok", s.allOK)
		for i := range s.nodes {
			s.crash(i)
		}
		places := s.rand.Perm(6)
		hosts := make([]string, 6)
		for i, n := range s.nodes {
			hosts[i] = n.host
		}
		for i, n := range s.nodes {
			n.host = hosts[places[i]]
			s.start(i)
		}
		s.seek(5*time.Second, s.nodes...)
		s.until(20*time.Second, "healed", func() bool { return s.converged() && s.allOK() })
	})
}

// TestTwoClustersMeetOneNode: two clusters are told to meet the same new node at the same moment. It joins one of them, and they stay two.
func TestTwoClustersMeetOneNode(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(8) {
		s := newSim(t, seed, 9)
		s.dialPeers()
		s.createShards([][]int{{0, 3}, {1}})
		s.createShards([][]int{{4, 7}, {5}})
		s.run(time.Second)
		s.meet(3, 8)
		s.meet(7, 8)
		s.run(20 * time.Second)
		known := []int{len(s.nodes[0].m.nodes), len(s.nodes[4].m.nodes), len(s.nodes[8].m.nodes)}
		require.ElementsMatch(t, []int{3, 4, 4}, known, "seed %d", seed)
	}
}
