package gossip

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// fixedBusPort picks a port that stays free while the node restarts.
func fixedBusPort(t *testing.T) func(*Config) {
	return func(c *Config) {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		c.Cluster.BusPort = port
	}
}

func TestNodesExchangeAddresses(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, takes := range [][]int{{1, 0}, {1, 2, 0}, {2, 3, 0, 1}} {
		t.Run(fmt.Sprint(takes), func(t *testing.T) {
			nodes := startCluster(t, len(takes), fixedBusPort(t))
			var ports []int
			for _, n := range nodes {
				ports = append(ports, n.BusPort())
				n.Close()
			}
			for i, n := range nodes {
				n.cfg.Cluster.BusPort = ports[takes[i]]
				n.start()
			}
			for _, n := range nodes {
				poll.Until(t, func() bool { return len(n.d.mesh.memberLinks()) == len(nodes)-1 }, "links to all peers")
			}
			allOK(t, nodes)
		})
	}
}
