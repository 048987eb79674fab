//go:build integration

package regions

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// No node fails here, so the timeout is the default. A short one would make this a test of the machine's speed, because
// a manual failover has to end within a lease. TestSwitchWithSlowDisksIsNoOutage checks that with a simulated clock.
func TestPlannedChangesNeedNoFullSync(t *testing.T) {
	testrun.Tier3(t)
	c := form(t, 1, 3, 3, "--cluster-node-timeout 15000 --proxy-port PORT")
	stop, syncs := c.write(), c.fullSyncs()
	proxied, err := testserver.Dial("127.0.0.1:" + c.east[2].do("CONFIG GET proxy-port").Elems[1].Str)
	require.NoError(t, err)
	defer proxied.Close()

	c.east[1].do("CLUSTER FAILOVER")
	poll.Equal(t, "master", func() string { return c.east[1].info("role") }, "the failover")
	c.awaitActive("east", c.all())
	for _, name := range []string{"west", "east"} {
		_, err := proxied.Do("SET", "unconfirmed", "1")
		require.NoError(t, err)
		c.east[0].change("SWITCH " + name)
		c.awaitActive(name, c.all())
		replicas, err := proxied.Do("WAIT", "2", "0")
		require.NoError(t, err)
		require.Equal(t, "2", replicas.Str, "the proxy confirms a write from before the switch")
		require.Equal(t, "2", primaryOf(c.all()).session("SET key 1", "WAIT 2 0", "WAIT 3 100").Str)
	}
	stop()
	require.Equal(t, syncs, c.fullSyncs())
}

// primaryOf returns the primary of a cluster with one shard.
func primaryOf(nodes []*node) *node {
	for _, n := range nodes {
		if n.info("role") == "master" {
			return n
		}
	}
	nodes[0].t.Fatal("there is no primary")
	return nil
}
