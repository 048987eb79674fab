//go:build oracle

package cli

import (
	"os/exec"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestOneShardGrowsAndShrinks goes to three shards, and back to one that has none of the first nodes, while a client writes.
func TestOneShardGrowsAndShrinks(t *testing.T) {
	testrun.Tier3(t)
	for _, durability := range []string{"async", "sync"} {
		t.Run(durability, func(t *testing.T) {
			t.Parallel()
			g := (&votingNodes{t: t}).start(7, "--cluster-durability", durability)
			g.must("create --replicas 2 $0 $1 $2")
			stop := counting(t, g.nodes[0].Addr)
			for _, line := range []string{
				"add-node $3 $0", "add-node $4 $0 --primary-id $3", "add-node $5 $0", "add-node $6 $0 --primary-id $5", "rebalance $0 --use-empty-primaries",
			} {
				g.must(line)
			}
			require.Contains(t, g.must("info $0"), "in 3 primary nodes")
			require.Len(t, g.voters("$0 set 5").IDs, 5)
			require.Len(t, g.voters("$6 set 3").IDs, 3)
			first := g.voters("$0").Nodes[0]
			require.NotContains(t, g.voters("$0 remove "+first.Address).IDs, first.ID)
			for _, line := range []string{"del-node $3 $1", "del-node $3 $2", "del-node $3 $0 --drain", "del-node $3 $5 --drain"} {
				g.must(line)
			}
			stop()

			slots, replicas := shareOfHealthy(t, g.nodes[3])
			require.Equal(t, [2]int{16384, 2}, [2]int{slots, replicas})
			require.Len(t, g.voters("$3").IDs, 3)
			mustDo(t, g.nodes[3], "WAIT", "2", "0")
			g.nodes[3].Crash()
			awaitWrite(t, g.nodes[4], g.nodes[6])
		})
	}
}

// shareOfHealthy is shareOf once check finds no problem.
func shareOfHealthy(t *testing.T, n *testserver.Server) (slots, replicas int) {
	awaitCheck(t, n.Addr, func(r checkResult) bool { return len(r.Problems) == 0 })
	return shareOf(t, n.Addr, n.Addr)
}

// TestRedisCLIWithFixedVoters grows and shrinks a shard with a witness.
func TestRedisCLIWithFixedVoters(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	g := (&votingNodes{t: t}).start(3).start(1, "--cluster-witness", "yes")
	tool := testserver.Tools("redis-cli")[0]
	try := func(line string) (string, error) {
		out, err := exec.CommandContext(t.Context(), tool, slices.Concat([]string{"--cluster"}, g.words(line), []string{"--cluster-yes"})...).CombinedOutput()
		return string(out), err
	}
	must := func(line string) {
		t.Helper()
		out, err := try(line)
		require.NoError(t, err, "%s: %s", line, out)
		poll.Until(t, func() bool { // redis-cli does not wait for the nodes to agree.
			return run(t, "check", g.nodes[3].Addr).status == 0
		}, line)
	}
	var ids []string
	for _, n := range g.nodes {
		ids = append(ids, mustDo(t, n, "CLUSTER", "MYID").Str)
	}
	g.must("create --replicas 1 $0 $1 $3")
	stop := counting(t, g.nodes[0].Addr)
	must("check $0")
	must("add-node $2 $0")
	out, err := try("reshard $0 --cluster-from " + ids[0] + " --cluster-to " + ids[3] + " --cluster-slots 1")
	require.Error(t, err, out) // redis-cli takes a witness for an empty primary.
	require.Contains(t, out, "cluster-witness")
	must("reshard $0 --cluster-from " + ids[0] + " --cluster-to " + ids[2] + " --cluster-slots 20")
	must("rebalance $0 --cluster-weight " + ids[0] + "=200")
	moved, _ := shareOfHealthy(t, g.nodes[2])
	require.Greater(t, moved, 20)
	must("rebalance $0 --cluster-weight " + ids[2] + "=0")

	require.Contains(t, g.voters("$0").IDs, ids[1])
	out, err = try("del-node $0 " + ids[1])
	require.Error(t, err, out)
	require.Contains(t, out, "CLUSTER VOTERS REMOVE")
	g.must("voters $0 remove $1")
	must("del-node $0 " + ids[1])
	stop()
	require.ElementsMatch(t, []string{ids[0], ids[2], ids[3]}, g.voters("$0").IDs)
}
