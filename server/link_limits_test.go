package server

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// tightLimits would refuse much of writeBeyondLimits if a client sent it.
var tightLimits = []string{
	"--proto-max-bulk-len", "1mb", "--client-query-buffer-limit", "1mb", "--client-output-buffer-limit", "normal 64kb 0 0",
	"--stream-idmp-maxsize", "1",
	"--rename-command", "DEL", "", "--rename-command", "PEXPIREAT", "hidden", "--rename-command", "MSET", "",
	"--rename-command", "RPUSH", "", "--rename-command", "MULTI", "", "--rename-command", "EXEC", "",
}

func writeBeyondLimits(t *testing.T, c *testClient) {
	long := strings.Repeat("v", 2<<20)
	many := []string{"RPUSH", "{b}many"}
	for i := range 6000 {
		many = append(many, strconv.Itoa(i)+long[:100])
	}
	for _, args := range [][]string{
		{"SETRANGE", "{b}range", "2000000", "x"}, {"SET", "{b}long", long}, {"APPEND", "{b}long", "more"}, {"SETBIT", "{b}bit", "20000000", "1"},
		{"BITFIELD", "{b}field", "SET", "u8", "20000000", "1"}, many, {"LPOP", "{b}many", "3000"},
		{"MSET", "{b}gone", "1", "{b}volatile", long}, {"EXPIRE", "{b}volatile", "100000"}, {"DEL", "{b}gone"},
		{"MULTI"}, {"SET", "{b}1", long}, {"GETSET", "{b}1", "short"}, {"DEL", "{b}2"}, {"EXEC"},
		{"XADD", "{b}s", "IDMP", "p", "1", "*", "f", "v"}, {"XADD", "{b}s", "IDMP", "p", "2", "*", "f", "v"},
	} {
		require.NotEqual(t, "-", c.do(args...)[:1], args[0])
	}
}

func requireSameData(t *testing.T, want string, c *testClient) {
	require.Equal(t, want, c.do("DEBUG", "DIGEST"))
	require.Contains(t, c.do("XINFO", "STREAM", "{b}s"), `$"iids-tracked" :2`)
	require.Zero(t, c.info("unexpected_error_replies"))
	require.Contains(t, c.do("DEL", "{b}1"), "unknown command", "clients still have the limits")
}

func TestClientLimitsSpareReplicationAndReplay(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, port := startPort(t, false, "--appendonly", "yes")
	limits := append([]string{"--maxmemory", "2mb", "--maxmemory-policy", "noeviction"}, tightLimits...)
	replica := startNode(t, false, append([]string{"--replicaof", "127.0.0.1", port}, limits...)...)
	synced(t, primary, replica)
	c := primary.dial()
	writeBeyondLimits(t, c)
	want := c.do("DEBUG", "DIGEST")
	poll.Until(t, func() bool { return replica.s.repl.Stream.Offset() == primary.s.repl.Stream.Offset() }, "replication")
	requireSameData(t, want, replica.dial())

	primary.s.Close()
	requireSameData(t, want, primary.again(t, false, append([]string{"--appendonly", "yes"}, limits...)...).dial())
}

func TestClientLimitsSpareImport(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	start := func(directives ...string) dbNode {
		n, port := startPort(t, false, append([]string{"--cluster-enabled", "yes", "--cluster-port", freePort(t)}, directives...)...)
		return dbNode{n, n.dial(), n.s.bus.node.View().MyID(), port}
	}
	source, target := start(), start(tightLimits...)
	form(t, testserver.SplitAt(16383), source, target)

	// This connection plays the source, so that every command arrives as it was written.
	link := target.dial()
	require.Equal(t, "+OK", link.do("CLUSTER", "SYNCSLOTS", "ESTABLISH", source.id, "job", "3300", "3300"))
	require.Equal(t, "+OK", target.c.do("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0")) // it reads its replies
	writeBeyondLimits(t, link)
	require.Equal(t, ":2000001", link.do("STRLEN", "{b}range"))
	require.Equal(t, ":3000", link.do("LLEN", "{b}many"))
}
