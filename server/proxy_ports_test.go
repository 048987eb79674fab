package server

import (
	"bufio"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// onBothPorts is onBothPaths, and then the same with clients of the proxy port, in a pinned database.
func onBothPorts(t *testing.T, f func(t *testing.T, start func(directives ...string) *testNode)) {
	onBothPaths(t, f)
	t.Run("proxy", func(t *testing.T) {
		testrun.Tier2(t)
		t.Parallel()
		onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
			f(t, func(directives ...string) *testNode {
				n := startWithProxy(t, start, directives...)
				form(t, testserver.Shards(1), n)
				poll.Until(t, func() bool { return !n.s.table.Load().Closed(1) && n.s.counters.Clients.Load() == 0 })
				return n
			})
		})
	})
}

// startWithProxy starts a cluster node without slots, whose dial uses the proxy port.
func startWithProxy(t *testing.T, start func(...string) *testNode, directives ...string) *testNode {
	port, err := testserver.FreePorts(2)
	require.NoError(t, err)
	n := start(append([]string{"--port", strconv.Itoa(port), "--proxy-port", strconv.Itoa(port + 1), "--bind", "127.0.0.1",
		"--cluster-enabled", "yes", "--cluster-databases", "2", "--cluster-pinned-from", "1"}, directives...)...)
	n.proxy = "127.0.0.1:" + strconv.Itoa(port+1)
	return n
}

// dialOwn connects to the node's own socket.
func (n *testNode) dialOwn() *testClient { return (&testNode{t: n.t, path: n.path}).dial() }

// admin runs a command on the node's own socket.
func (n *testNode) admin(args ...string) string {
	c := n.dialOwn()
	defer c.nc.Close()
	return c.do(args...)
}

func (n *testNode) dialProxy() *testClient {
	conn, err := net.Dial("tcp", n.proxy)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { conn.Close() })
	nc := &testserver.Patient{Conn: conn, Wait: time.Minute}
	c := &testClient{t: n.t, nc: nc, in: bufio.NewReader(nc), node: n}
	require.Equal(n.t, "+OK", c.do("SELECT", "1"))
	return c
}

// administers reports whether a command must go to the node's own port.
func administers(args []string) bool {
	return len(args) > 1 && slices.Contains([]string{"CONFIG SET", "CONFIG RESETSTAT", "CLIENT PAUSE", "CLIENT UNPAUSE"}, strings.Join(args[:2], " "))
}
