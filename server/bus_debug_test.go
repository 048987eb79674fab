package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestDebugBusFaults(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 2, !haveLoops)
	a, b, subscriber := nodes[0].dial(), nodes[1].dial(), nodes[1].dial()
	sender, receiver := nodes[0].s.bus.node, nodes[1].s.bus.node
	id := receiver.View().MyID()
	subscriber.do("SUBSCRIBE", "c")
	nextMessageIs := func(text string) {
		a.do("PUBLISH", "c", text)
		require.Equal(t, `*[$"message" $"c" $"`+text+`"]`, subscriber.read())
	}

	require.Equal(t, "+OK", b.do("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "4"))
	a.do("PUBLISH", "c", "dropped")
	poll.Until(t, func() bool { return receiver.LinkStats().PublishReceived == 1 })
	require.Equal(t, "+OK", b.do("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "10"))
	nextMessageIs("unfiltered")

	for _, direction := range []string{"TO", "from", "all"} {
		created := sender.Links()[0].CreateTime
		require.Equal(t, "+OK", a.do("DEBUG", "CLUSTERLINK", "KILL", direction, id))
		poll.Until(t, func() bool {
			links := sender.Links()
			return len(links) == 2 && links[1].CreateTime > created
		})
		nextMessageIs(direction)
	}

	require.Equal(t, "-ERR Unknown node x", a.do("DEBUG", "CLUSTERLINK", "KILL", "up", "x"))
	require.Equal(t, "-ERR Unknown direction up", a.do("DEBUG", "CLUSTERLINK", "KILL", "up", id))
	require.Contains(t, a.do("DEBUG", "CLUSTERLINK", "STOP", "to", id), "unknown subcommand")
	require.Contains(t, a.do("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "x"), "not an integer")
	standalone := startNode(t, true).dial()
	require.Contains(t, standalone.do("DEBUG", "CLUSTERLINK", "KILL", "to", id), "only available for cluster mode")
	require.Equal(t, "+OK", standalone.do("DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-1"))
}
