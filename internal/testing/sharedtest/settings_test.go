//go:build integration

package sharedtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
)

func (n *node) sharedSettings(patterns string) []string {
	return client.ElementTexts(n.do("CLUSTER CONFIG GET " + patterns))
}

// awaitSetting does not rely on the reply of a change, which waits only a second for a slow node.
func awaitSetting(t *testing.T, name, want string, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		poll.Until(t, func() bool { return n.setting(name) == want }, name+" "+want)
	}
}

func TestSettings(t *testing.T) {
	t.Parallel()
	nodes := form(t, "--timeout 500", "--client-output-buffer-limit replica 1gb 1gb 1", "", "")
	a, b, c, d := nodes[0], nodes[1], nodes[2], nodes[3]
	require.Equal(t, "off", a.status("state"))
	require.NotContains(t, a.do("INFO").Str, "cluster_shared")

	b.do("CLUSTER CONFIG SET MAXMEMORY 1gb lua-time-limit 7000 timeout 600 client-output-buffer-limit", "pubsub 1mb 0 0")
	require.Equal(t, "1073741824", b.setting("maxmemory"))
	require.Equal(t, "normal 0 0 0 slave 1073741824 1073741824 1 pubsub 1048576 0 0", b.setting("client-output-buffer-limit"))
	awaitSetting(t, "timeout", "600", nodes...)
	require.Equal(t, []string{"busy-reply-threshold", "7000", "maxmemory", "1073741824"}, d.sharedSettings("maxm* lua-time-limit hz"))
	require.Equal(t, "4", d.info("cluster_shared_settings"))

	for command, want := range map[string]string{
		"SET hz 20 appendfsync often": "'appendfsync') - argument(s) must be one of",
		"SET hz 20 port 1":            "'port') - the directive is local",
		"SET hz 20 dir /tmp":          "'dir') - the directive is local",
		"SET hz 20 nope 1":            "Unknown option",
		"SET databases 2":             "immutable",
		"SET cluster-node-timeout 1":  "at least 500",
		"SET maxclients 8":            "at least 24",
		"SET hz":                      "wrong number of arguments",
		"UNSET timeout port":          "'port') - the directive is local",
		"RESET hz":                    "unknown subcommand",
	} {
		require.Contains(t, a.reply("CLUSTER CONFIG "+command), want, command)
	}
	require.Equal(t, "1", a.status("version"))

	require.Equal(t, "OK", c.reply("CONFIG SET maxmemory 1024mb"))
	require.Contains(t, c.reply("CONFIG SET maxmemory 2gb"), "CLUSTER CONFIG SET")

	// A node that was down, and one that joins, have the settings before they report that they serve.
	d.Crash()
	poll.Equal(t, "OK", func() string { return c.reply("CLUSTER CONFIG SET timeout 700") }, "a change without the node")
	d.restart()
	late := start(t, sharable)
	a.meet(late)
	for _, n := range []*node{d, late} {
		poll.Equal(t, "ok", func() string { return client.InfoField(n.do("CLUSTER INFO").Str, "cluster_state") }, "the node to serve")
		require.Equal(t, "700", n.setting("timeout"))
	}

	late.do("CLUSTER CONFIG UNSET timeout lua-time-limit hz")
	awaitSetting(t, "timeout", "500", a)
	awaitSetting(t, "timeout", "0", b, c, d, late)
	require.Equal(t, "OK", c.reply("CONFIG SET timeout 5"))
	require.Empty(t, a.sharedSettings("timeout"))
}
