package server

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestCommandWaitsForLateLease(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		c, bus := nodes[0].dial(), nodes[0].s.bus.node
		poll.Equal(t, "+OK", func() string { return c.do("SET", "b", "v") }, "the first write")
		nodes[1].s.Close()
		nodes[2].s.Close()
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "cluster-node-timeout", "200"))
		poll.Until(t, func() bool { return bus.Leased() <= 0 }, "the lease expires")
		require.Contains(t, c.do("GET", "b"), "-CLUSTERDOWN")
		require.LessOrEqual(t, bus.Leased(), -cluster.LeaseGrace(200*time.Millisecond))
	})
}
