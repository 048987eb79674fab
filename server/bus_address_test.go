package server

import (
	"io"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/gossip/member"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// startBound starts a cluster node on one loopback address.
func startBound(t *testing.T, ip string, directives ...string) (n *testNode, port string) {
	ln, err := net.Listen("tcp", net.JoinHostPort(ip, "0"))
	if err != nil {
		t.Skipf("this host lacks the loopback address %s: %v", ip, err)
	}
	require.NoError(t, ln.Close())
	return startPort(t, true, append([]string{"--cluster-enabled", "yes", "--bind", ip}, directives...)...)
}

func (c *testClient) awaitNodesText(text string) {
	c.t.Helper()
	poll.Contains(c.t, text, func() string { return c.do("CLUSTER", "NODES") }, text+" in CLUSTER NODES")
}

func TestAnnouncedAddressFollowsConfig(t *testing.T) {
	t.Parallel()
	a, aPort := startBound(t, "127.0.0.2")
	b, bPort := startBound(t, "127.0.0.3")
	ac, bc := a.dial(), b.dial()
	require.Equal(t, "+OK", ac.do("CLUSTER", "MEET", "127.0.0.3", bPort))
	bc.awaitNodesText(" 127.0.0.2:" + aPort + "@")
	require.Equal(t, "+OK", ac.do("CONFIG", "SET", "cluster-announce-ip", "127.0.0.9", "cluster-announce-human-nodename", "pod/a"))
	bc.awaitNodesText(" 127.0.0.9:" + aPort + "@")
	require.Equal(t, "+OK", ac.do("CONFIG", "SET", "cluster-announce-ip", ""))
	bc.awaitNodesText(" 127.0.0.2:" + aPort + "@")
	require.Equal(t, "+OK", ac.do("CONFIG", "SET", "bind", "127.0.0.4"))
	bc.awaitNodesText(" 127.0.0.4:" + aPort + "@")

	busPort := strconv.Itoa(a.s.bus.node.BusPort())
	vacated, err := net.Listen("tcp", "127.0.0.2:"+busPort)
	require.NoError(t, err)
	defer vacated.Close()
	require.Contains(t, ac.do("CONFIG", "SET", "bind", "127.0.0.2"), "Failed to bind")
	require.Contains(t, ac.do("CONFIG", "SET", "bind", ""), "required for the Cluster bus")
	for _, bad := range []string{"a b", "[::1]", "127.0.0.1:7000", "fe80::1%lo"} {
		require.Equal(t, "+OK", ac.do("CONFIG", "SET", "cluster-announce-ip", bad))
		require.NotContains(t, ac.do("CLUSTER", "NODES"), " "+bad+":")
	}
	require.Contains(t, ac.do("CLUSTER", "NODES"), " 127.0.0.4:"+aPort+"@")
	for _, port := range []string{aPort, busPort} {
		nc, err := net.Dial("tcp", "127.0.0.4:"+port)
		require.NoError(t, err)
		require.NoError(t, nc.Close())
	}
}

// The expected replies are those of Redis 7.2.
func TestSingleNodeAddress(t *testing.T) {
	t.Parallel()
	n, port := startBound(t, "127.0.0.1", "--cluster-preferred-endpoint-type", "unknown-endpoint")
	c := n.dial()
	require.Equal(t, "+OK", c.do("CLUSTER", "ADDSLOTS", "1"))
	require.Contains(t, c.do("CLUSTER", "SLOTS"), `*[$"ip" $""]`)
	require.Contains(t, c.do("CLUSTER", "SHARDS"), `$"endpoint" $""`)
	require.Equal(t, "-ERR Invalid node address specified: 127.0.0.1:"+port, c.do("CLUSTER", "MEET", "127.0.0.1", port, "0"))
	require.Equal(t, "+OK", c.do("CLUSTER", "MEET", "127.0.0.1", port))
	c.awaitNodesText(" 127.0.0.1:" + port + "@" + strconv.Itoa(n.s.bus.node.BusPort()) + " myself")
}

func TestBusNeedsABindAddress(t *testing.T) {
	cfg, dir := config.New(), t.TempDir()
	_, err := cfg.Load([]string{"--port", freePort(t), "--cluster-enabled", "yes", "--bind", "", "--dir", dir, "--unixsocket", dir + "/s"}, strings.NewReader(""))
	require.NoError(t, err)
	_, err = New(Options{Config: cfg, Log: redislog.New(redislog.Options{Out: io.Discard})})
	require.ErrorIs(t, err, member.ErrNoBind)
}

func TestSeedWithBusPort(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	busPort := freePort(t)
	a, port := startBound(t, "::1", "--cluster-port", busPort)
	b, _ := startBound(t, "::1")
	require.Equal(t, "+OK", a.dial().do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
	require.Equal(t, "+OK", b.dial().do("CLUSTER", "MEET", "::1", port, busPort))
	joining, _ := startBound(t, "::1", "--cluster-seeds", "::1:"+port+"@"+busPort)
	synced(t, a, joining)
}

func TestReplicaRefusesAnotherNodeAtItsPrimarysAddress(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, port := startBound(t, "127.0.0.1")
	replica, _ := startBound(t, "127.0.0.1")
	pc, rc, id := primary.dial(), replica.dial(), primary.s.bus.node.View().MyID()
	form(t, testserver.Shards(1), primary, replica)
	require.Equal(t, "+OK", rc.do("CLUSTER", "REPLICATE", id))
	poll.Equal(t, "+OK", func() string { return pc.do("SET", "k", "v") }, "a write")
	synced(t, primary, replica)
	primary.s.Close()

	other, _ := startBound(t, "127.0.0.1", "--port", port)
	oc := other.dial()
	poll.Until(t, func() bool {
		return oc.field("stats", "total_connections_received") > 3 || replica.s.ksKeys() == 0
	}, "repeated attempts to replicate")
	require.Equal(t, ":1", rc.do("DBSIZE"))
	require.Zero(t, oc.field("stats", "sync_full"))
	rc.awaitNodesText(id + " :0@0 ")
}

func TestReplicaWithRenamedClusterCommand(t *testing.T) {
	t.Parallel()
	primary, port := startBound(t, "127.0.0.1", "--rename-command", "CLUSTER", "ADMIN", "--requirepass", "secret")
	replica, _ := startBound(t, "127.0.0.1", "--masterauth", "secret")
	rc, id := replica.dial(), primary.s.bus.node.View().MyID()
	require.Equal(t, "+OK", rc.do("CLUSTER", "MEET", "127.0.0.1", port))
	rc.awaitNodesText(id)
	require.Equal(t, "+OK", rc.do("CLUSTER", "REPLICATE", id))
	poll.Until(t, replica.s.repl.link.Up, "the replication link")
}
