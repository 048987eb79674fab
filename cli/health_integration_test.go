//go:build integration && !race

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/testserver"
)

// Each node has its bus on the port after its client port, and all have the same seeds.
func TestSeedsWithAClusterPortAndALostNodesConf(t *testing.T) {
	t.Parallel()
	base, err := testserver.FreePorts(12)
	require.NoError(t, err)
	var nodes []*testserver.Server
	for port := base; port < base+12; port += 2 {
		nodes = append(nodes, testserver.Start(t, ourBinary(t), testserver.Options{Port: port, Args: []string{
			"--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(port + 1), "--cluster-node-timeout", "3000", "--repl-diskless-sync-delay", "0",
			"--cluster-seeds", fmt.Sprintf("127.0.0.1:%d 127.0.0.1:%d", base, base+2),
		}}))
	}
	createFrom(t, nodes, 1)
	awaitCheck(t, nodes[0].Addr, func(r checkResult) bool { return len(r.Problems)+len(r.Warnings) == 0 })

	lost := nodes[5]
	old, shard := mustDo(t, lost, "CLUSTER", "MYID").Str, mustDo(t, lost, "CLUSTER", "MYSHARDID").Str
	lost.Crash()
	files, err := filepath.Glob(filepath.Join(lost.Dir, "nodes.conf*"))
	require.NoError(t, err)
	for _, name := range files {
		require.NoError(t, os.Remove(name))
	}
	require.NoError(t, lost.Restart())
	result := awaitCheck(t, nodes[0].Addr, func(r checkResult) bool {
		return len(r.Problems)+len(r.Warnings) == 0 && !strings.Contains(fmt.Sprint(r.Nodes), old)
	})
	require.Len(t, result.Nodes, 6)
	require.Equal(t, shard, mustDo(t, lost, "CLUSTER", "MYSHARDID").Str)
}

func TestNodeThatIsCutOffFromTheBus(t *testing.T) {
	t.Parallel()
	nodes := testserver.StartNodes(t, ourBinary(t), 4, "--cluster-node-timeout", "3000", "--enable-debug-command", "yes")
	createFrom(t, nodes[:3], 0)
	require.Zero(t, run(t, "add-node", nodes[3].Addr, nodes[0].Addr, "--replica").status)
	mustDo(t, nodes[3], "DEBUG", "DROP-CLUSTER-PACKET-FILTER", "-2")
	awaitCheck(t, nodes[0].Addr, func(r checkResult) bool {
		text := fmt.Sprint(r.Problems)
		return strings.Contains(text, string(health.BusLinkDown)) && strings.Contains(text, nodes[3].Addr+" replies CLUSTERDOWN because a majority")
	})
}
