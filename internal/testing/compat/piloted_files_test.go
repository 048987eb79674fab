package compat

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// pilotedNodes names the directories of a recorded cluster with the autopilot: one shard whose nodes are all voters.
var pilotedNodes = []string{"node-0", "node-1", "node-2"}

// pinningArgs returns the directives that give nodes.conf format 3 and backup.json version 2, if dir's name asks for them.
func pinningArgs(dir string) []string {
	if strings.HasSuffix(dir, "-pinned") {
		return []string{"--cluster-pinned-from", "3"}
	}
	return nil
}

func freePorts(t *testing.T, count int) (ports []int) {
	for range count {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		ports = append(ports, port)
	}
	return ports
}

// startPiloted starts a synchronous cluster with the autopilot. By default, its goal is one shard of all nodes.
// With an empty root, the nodes get new directories.
func startPiloted(t *testing.T, bin testserver.Binary, root string, ports []int, args ...string) (nodes []*testserver.Server) {
	var seeds []string
	for _, port := range ports {
		seeds = append(seeds, fmt.Sprint("127.0.0.1:", port))
	}
	for i, port := range ports {
		name := fmt.Sprint("node-", i)
		o := testserver.Options{Port: port, Args: slices.Concat([]string{
			"--cluster-enabled", "yes", "--cluster-node-timeout", "4000", "--cluster-databases", "4", "--repl-diskless-sync-delay", "0",
			"--cluster-durability", "sync", "--cluster-secret", "the-secret-of-the-recorded-cluster", "--cluster-announce-human-nodename", name,
			"--cluster-autopilot", "yes", "--cluster-shards", "1", "--cluster-replicas", strconv.Itoa(len(ports) - 1), "--cluster-seeds", strings.Join(seeds, " "),
		}, args)}
		if root != "" {
			o.Dir = filepath.Join(root, name)
		}
		nodes = append(nodes, testserver.Start(t, bin, o))
	}
	return nodes
}

// awaitGoal waits until the nodes form so many equal shards with all replicas in sync, and returns the primaries.
func awaitGoal(t *testing.T, nodes []*testserver.Server, shards int) (primaries []*testserver.Server) {
	t.Helper()
	require.NoError(t, testserver.AwaitCluster(nodes, len(nodes)))
	poll.Until(t, func() bool {
		primaries = nil
		for _, s := range nodes {
			if info(t, s, "cluster_autopilot_state") != "idle" || info(t, s, "in_sync_member") != "1" || info(t, s, "master_link_status") == "down" {
				return false
			}
			if info(t, s, "role") == "master" && info(t, s, "in_sync_replicas") == strconv.Itoa(len(nodes)/shards-1) {
				primaries = append(primaries, s)
			}
		}
		return len(primaries) == shards
	}, "the autopilot's goal")
	require.NoError(t, testserver.AwaitCluster(nodes, len(nodes)))
	return primaries
}

// sharedState lists the shared settings and the users of a node.
func sharedState(t *testing.T, s *testserver.Server) string {
	return render(do(t, s, "CLUSTER", "CONFIG", "GET", "*")) + "\n" + render(do(t, s, "ACL", "LIST")) + "\n"
}

// clusterDocument lists the voters and the autopilot's goal.
func clusterDocument(t *testing.T, s *testserver.Server) string {
	field := func(subcommand, name string) testserver.Value {
		v := do(t, s, "CLUSTER", subcommand)
		return v.Elems[slices.Index(texts(v), name)+1]
	}
	return fmt.Sprintln("voters", slices.Sorted(slices.Values(texts(field("VOTERS", "voters")))),
		"goal", field("AUTOPILOT", "shards").Str, field("AUTOPILOT", "replicas").Str, field("AUTOPILOT", "balance").Str)
}

// loadPiloted restarts a cluster with fixed voters and a shared state. Only its shared settings turn the AOF on.
func loadPiloted(t *testing.T, bin testserver.Binary, dir, want string) {
	nodes := startPiloted(t, bin, dir, assignPorts(t, dir, pilotedNodes), pinningArgs(dir)...)
	primary := awaitGoal(t, nodes, 1)[0]
	poll.Until(t, func() bool { _, err := primary.Do("DEL", "missing"); return err == nil }, "a write")
	data := content(t, primary)
	for _, s := range nodes {
		require.Equal(t, want, clusterDocument(t, s)+sharedState(t, s)+data)
	}
	do(t, primary, "CLUSTER", "CONFIG", "SET", "slowlog-max-len", "78") // the Raft log continues
}

// loadSharedBackup restores a backup that has a shared state.
func loadSharedBackup(t *testing.T, bin testserver.Binary, dir, want string) {
	primary := awaitGoal(t, startPiloted(t, bin, "", freePorts(t, 3), pinningArgs(dir)...), 1)[0]
	admin(t, bin, "restore", primary.Addr, "--from", dir, "--yes")
	require.Equal(t, want, sharedState(t, primary)+content(t, primary))
}
