//go:build oracle

package cli

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/memusage"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestOnCallWithOtherServers(t *testing.T) {
	for _, name := range []string{"redis72", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			node := testserver.StartCluster(t, bin, 1, "--enable-debug-command", "yes")[0]
			do := func(args ...string) {
				reply, err := node.Do(args...)
				require.NoError(t, err)
				require.False(t, reply.IsError(), reply.Str)
			}
			do("SET", "canary:1", "canary", "EX", "1000")
			r := decodeJSON[memusage.Result](t, run(t, "memory", node.Addr, "--json").out)
			require.True(t, r.Exact)
			require.Equal(t, memusage.Usage{Keys: 1, Bytes: r.Largest[0].Bytes}, r.Total)

			do("DEBUG", "POPULATE", "150000", "canary", "10")
			do("DEBUG", "POPULATE", "50000", "other", "10")
			r = decodeJSON[memusage.Result](t, run(t, "memory", node.Addr, "--json").out)
			require.False(t, r.Exact)
			require.Contains(t, r.Notes[0], node.Addr)
			require.Equal(t, "canary:*", r.Prefixes[0].Name)
			require.InEpsilon(t, 150000, r.Prefixes[0].Keys, 0.05)

			do("DEBUG", "SLEEP", "0.02")
			log := decodeJSON[monitor.SlowLog](t, run(t, "slowlog", node.Addr, "--json", "--count", "200").out)
			require.NotEmpty(t, log.Entries)
			require.Contains(t, log.Notes[0], "do not record the user")

			report, text := writeReport(t, node.Addr)
			require.NotContains(t, text, "canary")
			require.Equal(t, "ok", report.Nodes[0].Info["cluster_state"])

			do("ACL", "SETUSER", "reader", "on", ">pw", "~*", "+@all", "-@admin")
			require.Contains(t, run(t, "memory", node.Addr, "--user", "reader", "-a", "pw").err, "@admin")
		})
	}
}

func TestMemoryOfRedisWithAnOpenSlot(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	nodes := testserver.StartCluster(t, bin, 2)
	source, target := nodes[0], nodes[1]
	do := func(node *testserver.Server, args ...string) string {
		reply, err := node.Do(args...)
		require.NoError(t, err)
		require.False(t, reply.IsError(), reply.Str)
		return reply.Str
	}
	const slot = "3300" // of the hash tag
	do(source, "MSET", "{b}1", "x", "{b}2", "x", "{b}3", "x")
	do(target, "CLUSTER", "SETSLOT", slot, "IMPORTING", do(source, "CLUSTER", "MYID"))
	do(source, "CLUSTER", "SETSLOT", slot, "MIGRATING", do(target, "CLUSTER", "MYID"))
	host, port, _ := net.SplitHostPort(target.Addr)
	do(source, "MIGRATE", host, port, "", "0", "5000", "KEYS", "{b}1", "{b}2")
	r := decodeJSON[memusage.Result](t, run(t, "memory", source.Addr, "--json").out)
	require.True(t, r.Exact)
	require.EqualValues(t, 3, r.Total.Keys)

	do(source, "CLUSTER", "DELSLOTS", "0")
	poll.Until(t, func() bool { return strings.Contains(do(source, "CLUSTER", "INFO"), "cluster_state:fail") })
	got := run(t, "memory", source.Addr)
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.out+got.err, "cluster-allow-reads-when-down")
	do(source, "CONFIG", "SET", "cluster-allow-reads-when-down", "yes")
	require.EqualValues(t, 3, decodeJSON[memusage.Result](t, run(t, "memory", source.Addr, "--json").out).Total.Keys)
}
