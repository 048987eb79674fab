//go:build integration && !race

package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestToolsWithAWitness(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).start(2, "--cluster-witness", "yes").start(3)
	g.refused("create --replicas 2 $0 $2 $3", "a witness does not count")
	g.refused("create --replicas 1 $2 $3", "needs at least 3 nodes")
	require.Contains(t, g.must("create --replicas 1 --durability sync $0 $2 $3"), g.nodes[0].Addr+" is a witness")
	g.must("create --if-needed --replicas 1 $0 $2 $3")
	require.Equal(t, "witness", g.voters("$0").Nodes[indexOfAddress(g.voters("$0"), g.nodes[0].Addr)].Role)

	for _, line := range []string{
		"reshard $2 --from $2 --to $0 --slots 1", "reshard $2 --from $0 --to $2 --slots 1", "rebalance $2 --weight $0=1",
		"add-node $4 $2 --primary-id $0", "add-node $1 $2 --replica", "failover $0", "failover $0 --force",
	} {
		g.refused(line, "is a witness")
	}
	single := startSyncSide(t, 0, 0)
	single.do(single.servers[0], "FUNCTION", "LOAD", syncTestLibrary)
	single.do(single.servers[0], "MSET", "a", "1", "b", "2")
	dir := t.TempDir()
	for _, step := range [][2]string{
		{"import $0 --copy --from " + single.addr(), "2 keys imported"},
		{"sync $0 --replace --cutover --from " + single.addr(), "Switch the clients"},
		{"rebalance $0 --use-empty-primaries", "No rebalancing is needed"},
		{"fix $0", "slots are covered"},
		{"info $0", "2 keys in 1 primary node"},
		{"watch $0 --count 1 --json", "witness"},
		{"backup $0 --to " + dir, "Backed up 2 keys"},
		{"call $0 --cluster-only-primaries FLUSHALL", g.nodes[2].Addr},
		{"restore $0 --from " + dir, "2 keys restored"},
		{"compare " + single.addr() + " $0", "No differences in 2 keys"},
		{"add-node $4 $0 --replica", "is now a replica of " + g.nodes[2].Addr},
		{"add-node $1 $0", "is now a witness"},
		{"del-node $2 $0", "was removed"},
	} {
		require.Contains(t, g.must(step[0]), step[1], step[0])
	}
	poll.Until(t, func() bool { // add-node does not wait for the new replica to enter the in-sync set.
		info := mustDo(t, g.nodes[2], "INFO", "replication").Str
		return strings.Contains(info, "in_sync_replicas:2\r\n") && !strings.Contains(info, "in_sync_waiting:1")
	})
	require.Contains(t, g.must("check $1"), "slots are covered")
	require.NotContains(t, g.must("call $1 --cluster-only-primaries PING"), g.nodes[1].Addr)
	require.Empty(t, mustDo(t, g.nodes[1], "FUNCTION", "LIST").Elems)
	require.Equal(t, -1, indexOfAddress(g.voters("$1"), g.nodes[0].Addr))
	require.Len(t, g.voters("$1").IDs, 3)
	require.Equal(t, "off", g.voters("$1 set 0").State)
	g.refused("voters $1 remove $2", "no fixed voters")
}

func TestOneShardFailsOverAndRecoversItsVoters(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).start(3, "--cluster-node-timeout", "1000")
	require.Contains(t, g.must("create --replicas 2 --durability sync $0 $1 $2"), "3 fixed nodes will vote")
	for _, n := range g.nodes {
		require.Contains(t, mustDo(t, n, "CLUSTER", "INFO").Str, "cluster_voters:3\r\n")
	}
	before := g.voters("$0")
	require.Equal(t, "on", before.State)
	require.Len(t, before.Nodes, 3)

	g.refused("del-node $0 $2", "was not removed")
	g.refused("voters $0 remove $2", "")
	g.refused("voters $0 force", "majority")
	require.Contains(t, runWith(t, "no\n", nil, g.words("voters $0 set 0")...).err, "nothing was changed")
	require.Equal(t, before.Version, g.voters("$2").Version)

	require.Equal(t, "OK", mustDo(t, g.nodes[0], "SET", "key", "value").Str)
	g.nodes[0].Crash()
	successor := awaitWrite(t, g.nodes[1:]...)
	require.Equal(t, "value", mustDo(t, successor, "GET", "key").Str)

	successor.Crash()
	if successor == g.nodes[1] {
		g.nodes[1], g.nodes[2] = g.nodes[2], g.nodes[1]
	}
	poll.Contains(t, "cluster_voters_reachable:1\r\n", func() string { return mustDo(t, g.nodes[1], "CLUSTER", "INFO").Str })
	g.refused("failover $1 --takeover", "voters "+g.nodes[1].Addr+" force")
	after := g.voters("$1 force")
	require.Greater(t, after.Generation, before.Generation)
	require.Len(t, after.IDs, 1)
	require.Equal(t, "value", mustDo(t, awaitWrite(t, g.nodes[1]), "GET", "key").Str)
}
