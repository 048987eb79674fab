//go:build integration

package searchtest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/testserver"
)

func TestShardsCheckPermissions(t *testing.T) {
	t.Parallel()
	c := startShards(t, nil)
	c.fill(80)
	first, last := c.nodes[0], c.nodes[2]
	for _, n := range c.nodes {
		n.line("ACL SETUSER app on >app ~doc:* +@read")
		n.line("ACL SETUSER reader on >reader +psync")
	}
	app := c.connect(first.Addr, "app", "app")
	require.Equal(t, "80", app.do(countAll...).Elems[0].Str)
	for _, rule := range []string{"-ft.search", "resetkeys ~other:*", "db=1", "off"} {
		last.line("ACL SETUSER app " + rule)
		require.Contains(t, app.try(countAll...).Str, "NOPERM", "another shard has the rule %s", rule)
		last.line("ACL SETUSER app on ~doc:* +@read alldbs")
	}

	anonymous := &node{t: t, conn: first.dial()}
	require.Contains(t, anonymous.try("@fanout", "x").Str, "NOAUTH")
	require.Contains(t, app.try("@fanout", "x").Str, "NOPERM")
	require.Contains(t, c.proxy().try("@fanout", "x").Str, "unknown command")
	require.Contains(t, first.do("@fanout", "x").Elems[1].Str, "Malformed")

	first.do("CONFIG", "SET", "masterauth", "")
	first.do(countAll...) // requirepass serves the default user
	require.Contains(t, app.try(countAll...).Str, "Set masteruser and masterauth")
	first.line("CONFIG SET masteruser app masterauth app")
	require.Contains(t, first.try(countAll...).Str, "Set masteruser and masterauth")

	first.line("CONFIG SET masteruser reader masterauth reader")
	app.do(countAll...)
	keys := last.do("DBSIZE").Str
	require.Contains(t, first.try("FT.DROPINDEX", "model", "DD").Str, "NOPERM")
	require.Equal(t, keys, last.do("DBSIZE").Str, "a login that can only read has deleted keys")
}

func TestShardsOverTLSUnderLoad(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir(), "127.0.0.1")
	require.NoError(t, err)
	c := startShards(t, func() []string {
		return []string{"tls-port " + sparePort(t) + " " + strings.Join(files.Args(), " "), "tls-replication yes"}
	})
	m, large := c.fill(40), strings.Repeat("x", 3<<20)
	c.proxy().do("HSET", m.Key(0), "large", large)
	for _, n := range c.nodes {
		reply := n.line("FT.SEARCH model * RETURN 1 large INKEYS 2", m.Key(0), large)
		require.True(t, reply.Elems[2].Elems[1].Str == large)
	}

	// Every node has more queries than places for them, and all need the other nodes.
	var clients []*testserver.Conn
	for i := range 150 {
		clients = append(clients, c.connect(c.nodes[i%3].Addr, shardsPassword).conn)
	}
	for _, client := range clients {
		require.NoError(t, client.Send(countAll...))
	}
	for _, client := range clients {
		reply, err := client.Receive()
		require.NoError(t, err)
		require.Equal(t, "*1\r\n:40\r\n", string(testserver.AppendValue(nil, reply)))
	}
}
