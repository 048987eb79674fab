package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestBlacklist(t *testing.T) {
	const ttl = time.Minute
	forgotten := func(t *testing.T) (s *sim, back func() bool) {
		s = newSim(t, 1, 4)
		s.dialPeers()
		s.found(0, 1, 2)
		s.meet(3, 0)
		back = func() bool { return s.converged() && len(s.nodes[0].m.nodes) == 4 }
		s.until(10*time.Second, "joined", back)
		for _, n := range s.nodes {
			n.m.cfg.BlacklistTTL = ttl
		}
		s.call(s.nodes[1], func(m *Machine) { s.must(m.Forget(s.now, s.nodes[3].m.ID())) })
		s.run(5 * time.Second)
		return s, back
	}
	t.Run("the node's own MEET works after the TTL", func(t *testing.T) {
		s, back := forgotten(t)
		s.meet(3, 2) // a member that has only heard of the FORGET
		s.run(ttl)
		for _, n := range s.nodes[:3] {
			require.Len(t, n.m.nodes, 3)
		}
		s.meet(3, 2)
		s.until(10*time.Second, "back", back)
	})
	t.Run("a member's MEET works at once", func(t *testing.T) {
		s, back := forgotten(t)
		s.meet(2, 3)
		s.until(10*time.Second, "back", back)
	})
}
