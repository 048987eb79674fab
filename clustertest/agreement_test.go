//go:build integration

package clustertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/clustertest"
)

// A client loads its slot map from any node, so a method that changes an owner must wait for all nodes, not only for the new owner.
func TestAllNodesKnowTheNewOwner(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Primaries: 3, Replicas: 1, NodeTimeout: 2 * time.Second})
	const key = "b" // slot 3300, in the first shard
	requireRedirects := func(owner *clustertest.Node, nodes ...*clustertest.Node) {
		t.Helper()
		for _, n := range nodes {
			if n != owner {
				require.Contains(t, say(n, "SET", key, "1"), "MOVED 3300 "+owner.Addr())
			}
		}
	}
	old, bystander := c.Owner(key), c.Nodes()[5]

	c.Partition(bystander)
	old.Kill()
	successor := c.AwaitFailover(old) // does not wait for a node that cannot learn of it
	c.Heal()
	require.Same(t, successor, c.AwaitFailover(old))
	require.Regexp(t, successor.Addr()+`@\S+ master\S* .* 0-`, say(bystander, "CLUSTER", "NODES"))

	old.Restart()
	c.AwaitWhole()
	for range 5 {
		old.Failover()
		requireRedirects(old, c.Nodes()...)
		c.AwaitWhole()
		old, successor = successor, old
	}

	target := c.Nodes()[1]
	c.MoveSlots(successor, target, 3301)
	requireRedirects(target, c.Nodes()...)
}
