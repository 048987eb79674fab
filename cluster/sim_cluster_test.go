package cluster

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// seeds is how many seeds a simulation runs: SEEDS, or one.
// `.ci/run --all` runs ten, because some simulations choose their scenario by seed.
func seeds() uint64 {
	if n, err := strconv.ParseUint(os.Getenv("SEEDS"), 10, 32); err == nil {
		return n
	}
	return 1
}

// firstSeed is SEED, to repeat that one, or with SEEDS to begin there; else 1.
func firstSeed() (first uint64, only bool) {
	n, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	return max(n, 1), err == nil && os.Getenv("SEEDS") == ""
}

// maxFailedSeeds ends a simulation. The first failure does not, as a long run should show all that is rare.
const maxFailedSeeds = 5

// eachSeed runs a subtest for each seed that is kept or asked for.
func eachSeed(t *testing.T, f func(t *testing.T, seed uint64)) {
	t.Parallel()
	first, only := firstSeed()
	all := []uint64{first}
	if !only {
		all = nil
		if os.Getenv("SEEDS") != "" { // as in the simulation step of CI
			all = keptSeeds(t)
		}
		for i := range seeds() {
			all = append(all, first+i)
		}
	}
	failed := 0
	for _, seed := range all {
		if t.Run(fmt.Sprint(seed), func(t *testing.T) { f(t, seed) }) {
			continue
		}
		if failed++; failed == maxFailedSeeds {
			return
		}
	}
}

func (s *sim) must(err error) {
	s.t.Helper()
	if err != nil {
		s.fatalf("%v", err)
	}
}

// create makes one cluster of the nodes. The first `primaries` nodes get slots, the others
// follow them in turn.
func (s *sim) create(primaries int) {
	s.dialPeers()
	shards := make([][]int, primaries)
	for i := range s.nodes {
		shards[i%primaries] = append(shards[i%primaries], i)
	}
	s.createShards(shards)
}

// createShards makes a cluster as redis-cli does: slots, epochs, MEET, wait, REPLICATE. The
// first node of each shard is its primary.
func (s *sim) createShards(shards [][]int) {
	var members []*simNode
	for i, shard := range shards {
		s.call(s.nodes[shard[0]], func(m *Machine) {
			s.must(m.AddSlots(s.now, []slots.Range{share(i, len(shards))}))
			s.must(m.SetConfigEpoch(s.now, uint64(i+1)))
		})
		for _, n := range shard {
			members = append(members, s.nodes[n])
		}
	}
	for _, n := range members[1:] {
		s.meet(n.i, members[0].i)
	}
	agree := func() bool { return s.different(members...) == "" }
	s.until(20*time.Second, "create", agree)
	for _, shard := range shards {
		primary := s.nodes[shard[0]].m.ID()
		for _, i := range shard[1:] {
			s.call(s.nodes[i], func(m *Machine) { s.must(m.Replicate(s.now, primary, true)) })
		}
	}
	s.until(20*time.Second, "replicate", agree)
}

func share(i, n int) slots.Range {
	return slots.Range{First: slots.Slot(i * slots.Count / n), Last: slots.Slot((i+1)*slots.Count/n - 1)}
}

func (s *sim) meet(i, with int) {
	to := s.nodes[with]
	s.call(s.nodes[i], func(m *Machine) { s.must(m.Meet(s.now, to.host, to.port, 0)) })
}

// converged reports whether all running nodes know the same.
func (s *sim) converged() bool { return s.different() == "" }

// different names the first difference between what some running nodes know; of all, if none
// are named.
func (s *sim) different(nodes ...*simNode) string {
	if nodes == nil {
		nodes = s.nodes
	}
	var first *simNode
	for _, n := range nodes {
		if n.m == nil {
			continue
		}
		if first == nil {
			first = n
			continue
		}
		if d := compare(first.m, n.m); d != "" {
			return fmt.Sprintf("nodes %d and %d: %s", first.i, n.i, d)
		}
	}
	return s.inconsistent(first)
}

// inconsistent looks for what must not be among nodes that know the same.
func (s *sim) inconsistent(n *simNode) string {
	epochs := map[uint64]string{}
	for _, o := range n.m.order {
		if !o.owner() {
			continue
		}
		if other, taken := epochs[o.epoch()]; taken {
			return fmt.Sprintf("%.6s and %.6s have configEpoch %d", other, o.id, o.epoch())
		}
		epochs[o.epoch()] = o.id
	}
	for i, o := range &n.m.bound {
		if o != nil && !o.primary() {
			return fmt.Sprintf("slot %d is bound to a replica", i)
		}
	}
	return ""
}

func compare(a, b *Machine) string {
	if a.digest() != b.digest() || len(a.meets)+len(b.meets) > 0 {
		return "digests"
	}
	if len(a.order) != len(b.order) {
		return fmt.Sprintf("%d and %d nodes", len(a.order), len(b.order))
	}
	for i, n := range a.order {
		o := b.order[i]
		if n.id != o.id || n.rec.Version != o.rec.Version {
			return fmt.Sprintf("records of %.6s and %.6s", n.id, o.id)
		}
	}
	if a.epochs.current != b.epochs.current {
		return fmt.Sprintf("currentEpoch %d and %d", a.epochs.current, b.epochs.current)
	}
	var lastN, lastO *node
	for i, n := range &a.bound {
		o := b.bound[i]
		if n == lastN && o == lastO { // as the slot before
			continue
		}
		lastN, lastO = n, o
		if (n == nil) != (o == nil) || n != nil && n.id != o.id {
			return fmt.Sprintf("slot %d", i)
		}
	}
	if a.status.ok != b.status.ok {
		return fmt.Sprintf("cluster_state %v and %v", a.status.ok, b.status.ok)
	}
	return ""
}

func (s *sim) allOK() bool {
	for _, n := range s.nodes {
		if n.m != nil && !n.m.status.ok {
			return false
		}
	}
	return true
}

func TestSimulationCreate(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 6)
		s.loss, s.repeat = 0.1, 0.1
		s.create(3)
		s.until(10*time.Second, "ok", s.allOK)
	})
}

// TestSimulationChain: MEETs in a chain, all at once, among primaries that own slots
// and have no epochs.
func TestSimulationChain(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 7)
		s.dialPeers()
		for i, n := range s.nodes {
			s.call(n, func(m *Machine) { s.must(m.AddSlots(s.now, []slots.Range{share(i, 7)})) })
		}
		for i := range 6 {
			s.meet(i, i+1)
		}
		s.until(20*time.Second, "chain", func() bool { return s.converged() && s.allOK() && len(s.nodes[0].m.nodes) == 7 })
	})
}

// TestSimulationDoubleClaims: fresh nodes that all claim all slots end with one owner.
func TestSimulationDoubleClaims(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 4)
		s.loss, s.repeat = 0.1, 0.1
		s.dialPeers()
		for _, n := range s.nodes {
			s.call(n, func(m *Machine) { s.must(m.AddSlots(s.now, []slots.Range{{First: 0, Last: slots.Count - 1}})) })
		}
		for i := 1; i < 4; i++ {
			s.meet(i, 0)
		}
		s.until(30*time.Second, "one owner", func() bool {
			return s.converged() && s.allOK() && len(s.nodes[0].m.nodes) == 4 && s.nodes[0].m.size == 1
		})
	})
}

// TestSimulationRestart: nodes restart one after the other, on other ports too.
func TestSimulationRestart(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 5)
		s.create(3)
		for i := range s.nodes {
			s.crash(i)
			s.run(time.Duration(s.rand.IntN(3000)) * time.Millisecond)
			if s.rand.IntN(2) == 0 {
				s.nodes[i].port += 10
			}
			s.start(i)
			s.until(15*time.Second, "restart", func() bool { return s.converged() && s.allOK() })
		}
	})
}

// TestSimulationFailure: a primary that is cut off is FAIL for all others, serves no
// more, and all is well again after it is back.
func TestSimulationFailure(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSim(t, seed, 7)
		s.create(4)
		s.until(5*time.Second, "ok", s.allOK)
		victim := s.rand.IntN(4)
		for j := range s.nodes {
			s.setCut(victim, j, true)
		}
		id := s.nodes[victim].m.ID()
		s.until(5*time.Second, "FAIL", func() bool {
			for i, n := range s.nodes {
				if i != victim && (!n.m.nodes[id].fail || n.m.status.ok) || i == victim && n.m.status.ok {
					return false
				}
			}
			return true
		})
		for j := range s.nodes {
			s.setCut(victim, j, false)
		}
		s.until(15*time.Second, "healed", func() bool { return s.converged() && s.allOK() })
		s.until(5*time.Second, "all forgiven", func() bool {
			for _, n := range s.nodes {
				for _, o := range n.m.order {
					if all, _ := n.m.freshReports(o); o.fail || o.pfail || all > 0 {
						return false
					}
				}
			}
			return true
		})
	})
}

// TestSimulationCrowd: many nodes meet the first one at once, and are one cluster
// before the digests have to help.
func TestSimulationCrowd(t *testing.T) {
	testrun.Tier2(t)
	const n = 40
	s := newSim(t, 1, n)
	s.dialPeers()
	for i, node := range s.nodes {
		s.call(node, func(m *Machine) {
			s.must(m.AddSlots(s.now, []slots.Range{share(i, n)}))
			s.must(m.SetConfigEpoch(s.now, uint64(i+1)))
		})
	}
	for i := 1; i < n; i++ {
		s.meet(i, 0)
	}
	s.until(20*time.Second, "join", func() bool { return s.converged() && s.allOK() && len(s.nodes[0].m.nodes) == n })
	require.Less(t, s.nodes[0].m.counters.sent[kindSync].Load(), int64(n))
}
