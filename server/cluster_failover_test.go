package server

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTakeoverServesTheNextCommand(t *testing.T) {
	t.Parallel()
	p, r := startShardPair(t)
	p.s.Close()
	r.raw(encode("CLUSTER", "FAILOVER", "TAKEOVER") + encode("SET", "k", "v"))
	require.Equal(t, "+OK", r.read())
	require.Equal(t, "+OK", r.read())
}

func TestReadsAndShardChannelsWithoutLease(t *testing.T) {
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		c := nodes[0].dial()
		until(t, "the first write", func() bool { return c.do("SET", "b", "v") == "+OK" })
		nodes[1].s.Close()
		nodes[2].s.Close()
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "cluster-node-timeout", "200"))
		until(t, "the lease expires", func() bool { return nodes[0].s.table.Load().Down() && nodes[0].s.bus.node.Leased() <= 0 })
		inTransaction := func(args ...string) string {
			require.Equal(t, "+OK", c.do("MULTI"))
			require.Equal(t, "+QUEUED", c.do(args...))
			return c.do("EXEC")
		}
		require.Contains(t, c.do("GET", "b"), "-CLUSTERDOWN")
		require.Equal(t, ":0", c.do("SPUBLISH", "b", "m"))
		require.Equal(t, "*[:0]", inTransaction("SPUBLISH", "b", "m"))

		require.Equal(t, "+OK", c.do("CONFIG", "SET", "cluster-allow-reads-when-down", "yes", "cluster-allow-pubsubshard-when-down", "no"))
		c.raw(encode("GET", "b") + encode("SET", "b", "w") + encode("GET", "b"))
		require.Equal(t, `$"v"`, c.read())
		require.Contains(t, c.read(), "only accepts read commands")
		require.Equal(t, `$"v"`, c.read())
		require.Equal(t, `*[$"v"]`, inTransaction("GET", "b"))
		require.Contains(t, c.do("SPUBLISH", "b", "m"), "-CLUSTERDOWN")
	})
}
