package cluster

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// asyncShard is an asynchronous shard of three nodes with clients, beside two other primaries.
type asyncShard struct {
	*sim
	members []*simNode
}

// anyAge is a cluster-replica-validity-factor that the simulation never exceeds.
const anyAge = 1_000_000

func newAsyncShard(t *testing.T, seed uint64, validityFactor int) asyncShard {
	s := newSim(t, seed, 0)
	s.clients, s.validityFactor = &simClients{staleReads: true}, validityFactor
	for range 5 {
		s.add()
	}
	s.dialPeers()
	s.serve()
	s.createShards([][]int{{0, 3, 4}, {1}, {2}})
	h := asyncShard{s, []*simNode{s.nodes[0], s.nodes[3], s.nodes[4]}}
	h.settle()
	return h
}

// settle starts all nodes, and waits until they replicate and take writes.
func (h asyncShard) settle() {
	for _, n := range h.nodes {
		n.lagging = false
		if n.m == nil {
			h.start(n.i)
		}
	}
	h.until(time.Minute, "replication", func() bool {
		unlinked := func(n *simNode) bool { return !n.m.self.primary() && !n.m.data.FromPrimary }
		return h.converged() && h.allOK() && !slices.ContainsFunc(h.members, unlinked)
	})
	h.awaitWrites(15 * time.Second)
}

func (h asyncShard) anyMember() *simNode { return h.members[h.rand.IntN(len(h.members))] }

// shutDown is SIGTERM. A primary asks for a failover, and lets its replicas catch up.
func (h asyncShard) shutDown(n *simNode) {
	if n.m == nil {
		return
	}
	asked := false
	h.call(n, func(m *Machine) { asked = m.HandOver(h.now) })
	for end := h.now + 2*time.Second; asked && n.m.self.primary() && h.now < end; {
		h.run(10 * time.Millisecond)
		h.call(n, func(m *Machine) { asked = m.ContinueHandOver(h.now) })
	}
	behind := func(r *simNode) bool {
		l := r.server.link
		return r.m != nil && l != nil && l.to == n.server && (l.loadedAt != 0 || r.server.end() < n.server.end())
	}
	for slices.ContainsFunc(h.members, behind) {
		n.held = h.now + time.Second
		h.run(10 * time.Millisecond)
	}
	h.crashWith(n, 1)
}

func (h asyncShard) stopAndStartCleanly() {
	for range 40 {
		switch n := h.anyMember(); {
		case n.m == nil:
			h.start(n.i)
		case h.rand.IntN(4) == 0:
			_ = h.failover(n, FailoverAgreed) // a primary refuses
		default:
			h.shutDown(n)
		}
		h.runUpTo(time.Duration(200+h.rand.IntN(2)*4000) * time.Millisecond)
	}
	h.settle()
}

// Clean stops with an AOF lose no acknowledged write, in whatever order the nodes stop and start.
func TestSimulationCleanStops(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) { newAsyncShard(t, seed, anyAge).stopAndStartCleanly() })
}

// The other nodes of the shard do not replicate a new primary yet, but it must hand its writes over to them.
func TestShutdownRightAfterPromotion(t *testing.T) {
	h := newAsyncShard(t, 1, anyAge)
	promoted := h.members[1]
	h.must(h.failover(promoted, FailoverAgreed))
	h.runUntil(time.Second, "the promotion", promoted.m.self.primary)
	h.shutDown(promoted)
	h.run(100 * time.Millisecond)
	require.NotNil(t, h.primaryOf(0), "no node has taken over")
	h.settle()
}

// This proves TestSimulationCleanStops: with a validity factor of 0, a replica is elected with its old files.
func TestSimulationNoticesElectedFiles(t *testing.T) {
	t.Parallel()
	for seed := uint64(1); seed <= 20; seed++ {
		h := newAsyncShard(t, seed, 0)
		h.clients.expectsBug = true
		h.stopAndStartCleanly()
		if h.clients.violation != "" {
			return
		}
	}
	require.Fail(t, "no write was lost")
}

// compareLogs is the true order of two servers' data. The simulation numbers replication IDs in the order of their creation.
func compareLogs(a, b *simServer) int {
	return cmp.Or(cmp.Compare(a.lastHistory(), b.lastHistory()), cmp.Compare(a.end(), b.end()))
}

// No election and no restart recovery prefers older data to that of a running replica. One replica misses failovers and
// restarts, and may restart itself. Then the primary crashes, and may return at once with a part of its data.
func TestSimulationNewestDataWins(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		h := newAsyncShard(t, seed, anyAge)
		h.clients.unchecked = true // a crash loses the writes that no replica has
		for range 8 {
			shard := h.shardOf(h.primaryOf(0))
			i := 1 + h.rand.IntN(2)
			primary, stale, current := shard[0], shard[i], shard[3-i]
			stale.lagging = true
			for range h.rand.IntN(3) {
				if h.rand.IntN(3) == 0 {
					h.crashWith(primary, 1)
					h.start(primary.i)
				} else {
					h.must(h.failover(current, FailoverAgreed))
				}
				h.run(3 * time.Second)
				h.awaitWrites(15 * time.Second)
				if current.m.self.primary() {
					primary, current = current, primary
				}
			}
			if h.rand.IntN(3) == 0 {
				h.crashWith(stale, 1)
				h.start(stale.i)
			}
			h.run(time.Second)
			h.crashWith(primary, h.rand.Float64())
			newest := &simServer{log: current.server.log}
			require.Positive(t, compareLogs(newest, stale.server))
			if h.rand.IntN(3) == 0 {
				h.start(primary.i)
				h.reachReplicas(primary)
			}
			h.until(20*time.Second, "a primary", func() bool { return h.primaryOf(0) != nil })
			winner := h.primaryOf(0)
			// A replica that catches up labels older writes with the new replication ID.
			sameWrite := func(a, b simEntry) bool { return a.key == b.key && a.value == b.value }
			log := winner.server.log
			if len(log) < len(newest.log) || !slices.EqualFunc(log[:len(newest.log)], newest.log, sameWrite) {
				h.fatalf("node %d serves without the newer data of node %d", winner.i, current.i)
			}
			h.settle()
		}
	})
}
