//go:build oracle

package scenarios

import (
	"strings"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestReplicaOfItself tells a node to replicate itself: it says why that does not work, keeps its data, and recovers.
func TestReplicaOfItself(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := start(t, bin)
		n.do("SET", "old", "data")
		n.do("REPLICAOF", "127.0.0.1", n.port())
		n.until("second attempt in the log", func() bool { return strings.Count(n.Log(), "Can't SYNC while not connected with my master") >= 2 })
		require.Equal(t, "down", n.info("master_link_status"))
		require.Equal(t, "slave", n.info("role"))
		require.Equal(t, "data", n.text("GET", "old"))
		require.Equal(t, readOnly, n.text("SET", "old", "x"))

		n.promote()
		n.do("SET", "old", "new")
		require.Equal(t, "new", n.text("GET", "old"))
	})
}

// TestReplicasOfEachOther tells two nodes to replicate each other: neither gets a copy of nothing, both keep their data, and
// making one of them a primary sets it right.
func TestReplicasOfEachOther(t *testing.T) {
	t.Parallel()
	forPairs(t, somePairs, func(t *testing.T, p pair) {
		a, b := p.startPrimary(t), p.startReplica(t)
		a.do("SET", "a", "1")
		b.do("SET", "b", "2")
		// Both have lost their primaries before, so that neither finds the other serving.
		for _, n := range []*node{a, b} {
			n.do("REPLICAOF", "127.0.0.1", "1")
		}
		a.do("REPLICAOF", "127.0.0.1", b.port())
		b.do("REPLICAOF", "127.0.0.1", a.port())
		for _, n := range []*node{a, b} {
			n.logs("Can't SYNC while not connected with my master")
			require.Equal(t, "down", n.info("master_link_status"))
		}
		require.Equal(t, "1", a.text("GET", "a"))
		require.Equal(t, "2", b.text("GET", "b"))

		a.promote()
		same(a, b)
		require.Equal(t, "", b.text("GET", "b"))
		require.Equal(t, "1", b.text("GET", "a"))
	})
}
