package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// replicasOf lists the nodes that run and follow a primary.
func (s *sim) replicasOf(p *simNode) (all []*simNode) {
	for _, n := range s.nodes {
		if n.m != nil && p.m != nil && n.m.self.rec.Primary == p.m.ID() {
			all = append(all, n)
		}
	}
	return all
}

// unbalanced reports whether a serving primary has no replica while another has one to spare.
func (s *sim) unbalanced() bool {
	least, most := len(s.nodes), 0
	for _, n := range s.nodes {
		if n.m != nil && n.m.self.owner() {
			least, most = min(least, len(s.replicasOf(n))), max(most, len(s.replicasOf(n)))
		}
	}
	return least == 0 && most > 1
}

// moves counts how often a replica has moved.
func (s *sim) moves() int {
	return strings.Count(strings.Join(s.trace, "\n"), "Migrating to orphaned master")
}

// TestSimulationMigration: of three primaries with 2, 1 and 1 replicas one loses its only one.
// The spare replica moves there, and takes over with that shard's data when the primary fails.
func TestSimulationMigration(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 7)
		s.dialPeers()
		s.createShards([][]int{{0, 3, 4}, {1, 5}, {2, 6}})
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		orphan := s.nodes[1]
		s.crash(5)
		s.run(4 * time.Second)
		require.Zero(t, s.moves(), "a restart takes as long")
		s.until(10*time.Second, "a move", func() bool { return len(s.replicasOf(orphan)) == 1 })
		spare := s.replicasOf(orphan)[0]
		require.Contains(t, []int{3, 4}, spare.i)
		s.run(time.Second)
		s.crash(1)
		s.until(5*time.Second, "takeover", func() bool { return s.primaryOf(6000) == spare })
		s.start(1)
		s.start(5)
		s.until(20*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
		s.run(20 * time.Second)
		if s.moves() != 1 || len(s.replicasOf(spare)) != 2 {
			s.fatalf("%d moves, %d replicas came back", s.moves(), len(s.replicasOf(spare)))
		}
	})
}

// TestSimulationMigrationInZones: of four spare replicas, only one leaves both shards spread over zones.
func TestSimulationMigrationInZones(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 0)
		for _, zone := range "abb" + "ba" + "ba" + "c" {
			s.places = append(s.places, simPlace{zone: string(zone)})
		}
		for range s.places {
			s.add()
		}
		s.dialPeers()
		s.createShards([][]int{{0, 3, 4}, {1, 5, 6}, {2, 7}})
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		s.crash(7)
		s.until(15*time.Second, "a move", func() bool { return len(s.replicasOf(s.nodes[2])) == 1 })
		require.Equal(t, 4, s.replicasOf(s.nodes[2])[0].i)
	})
}

// TestSimulationSpares: replicas and primaries come and go. Whenever it has been quiet for a
// while, no primary is without a replica while another has two, and nobody moves any more.
func TestSimulationSpares(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 7+int(seed%4))
		s.create(3)
		s.write()
		s.until(10*time.Second, "ok", s.allOK)
		for range 12 {
			i := s.rand.IntN(len(s.nodes))
			if s.nodes[i].m == nil {
				s.start(i)
			} else if s.spareable(i) {
				s.crash(i)
			}
			s.run(time.Duration(s.rand.IntN(9000)) * time.Millisecond)
			if s.rand.IntN(3) > 0 {
				continue
			}
			s.run(3 * time.Second) // everybody knows who is gone
			s.until(30*time.Second, "balance", func() bool { return s.allOK() && !s.unbalanced() })
			s.run(2 * time.Second)
			before := s.moves()
			s.run(15 * time.Second)
			if s.moves() != before {
				s.fatalf("a replica moved without need")
			}
		}
		s.checkEpochs()
	})
}

// spareable reports whether the cluster can do without a node: all primaries serve, and if it
// is one of them, it has a replica with its data.
func (s *sim) spareable(i int) bool {
	for k := range 3 {
		if s.primaryOf(int(share(k, 3).First)) == nil {
			return false
		}
	}
	n := s.nodes[i]
	return !n.m.self.primary() || slices.ContainsFunc(s.replicasOf(n), func(r *simNode) bool { return r.m.data.Offset > 0 })
}
