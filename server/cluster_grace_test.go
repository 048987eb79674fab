package server

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
)

func TestCommandWaitsForLateLease(t *testing.T) {
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		c, bus := nodes[0].dial(), nodes[0].s.bus.node
		until(t, "the first write", func() bool { return c.do("SET", "b", "v") == "+OK" })
		nodes[1].s.Close()
		nodes[2].s.Close()
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "cluster-node-timeout", "200"))
		until(t, "the lease expires", func() bool { return bus.Leased() <= 0 })
		require.Contains(t, c.do("GET", "b"), "-CLUSTERDOWN")
		require.LessOrEqual(t, bus.Leased(), -cluster.LeaseGrace(200*time.Millisecond))
	})
}
