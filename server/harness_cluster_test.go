package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
	"clusternode/slots"
)

// Do implements testserver.Node. It uses a new connection to the node's own socket, and logs in if necessary.
func (n *testNode) Do(args ...string) (resp.Value, error) {
	c := n.dialOwn()
	defer c.nc.Close()
	if password := n.s.cfg.String("requirepass"); password != "" {
		c.do("AUTH", password)
	}
	return c.value(args...), nil
}

// endpoint returns the server at the other end of the connection, which may be an oracle.
func (c *testClient) endpoint() testserver.Endpoint {
	return testserver.Endpoint{Send: func(args ...string) (resp.Value, error) { return c.value(args...), nil }}
}

// clusterMember is a testNode, or a type that embeds one.
type clusterMember interface {
	testserver.Node
	serves() bool
}

// form is testserver.Form. It also waits for the leases, which some tests read directly.
func form[N clusterMember](t testing.TB, ranges []slots.Range, nodes ...N) {
	t.Helper()
	require.NoError(t, testserver.Form(ranges, nodes...))
	for _, n := range nodes[:len(ranges)] {
		poll.Until(t, n.serves, "the lease")
	}
}
