//go:build integration && !race

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testserver"
)

const pinnedDirectives = "cluster-databases 16\ncluster-pinned-from 1\n"

// reconfigurable starts a shard of three nodes with a key. Its second result restarts a node with other directives.
func reconfigurable(t *testing.T, directives string) (*votingNodes, func(*testserver.Server, string)) {
	file := filepath.Join(t.TempDir(), "more.conf")
	require.NoError(t, os.WriteFile(file, []byte(directives), 0o600))
	g := (&votingNodes{t: t}).start(3, "--appendonly", "yes", "--cluster-node-timeout", "5000", "--include", file)
	g.must("create --replicas 2 $0 $1 $2")
	mustDo(t, awaitWrite(t, g.nodes...), "SET", "kept", "value")
	return g, func(n *testserver.Server, directives string) {
		assert.NoError(t, n.Stop(time.Minute))
		assert.NoError(t, os.WriteFile(file, []byte(directives), 0o600))
		assert.NoError(t, n.Restart())
	}
}

func TestRestartContinuesToAddDatabases(t *testing.T) {
	t.Parallel()
	const durable = "cluster-durability sync\n"
	g, restart := reconfigurable(t, durable)
	var order []*testserver.Server
	act := func(n *testserver.Server) {
		if order = append(order, n); len(order) == 3 { // The operator has missed the primary's file.
			restart(n, durable)
		} else {
			restart(n, durable+pinnedDirectives)
		}
	}
	result, status := restartWith(t, g, act, "--timeout", "60000")
	require.Equal(t, exitProblems, status)
	require.Contains(t, result.Error, "cannot replicate")
	require.Len(t, order, 3)
	_, skip, _ := strings.Cut(result.Error, "--skip ")

	plan, _ := restartWith(t, g, act, "--dry-run")
	require.Len(t, plan.Nodes, 3, plan.Error)
	require.Equal(t, result.StoppedAt, plan.Nodes[0].ID)
	g.refused("restart $0 --exec {port} --skip nothing", "no node of the cluster matches")

	result, status = restartWith(t, g, act, "--timeout", "60000", "--skip", skip)
	require.Zero(t, status, result.Error)
	require.Len(t, order, 4)
	require.Same(t, order[2], order[3])
	require.Equal(t, "value", mustDo(t, awaitWrite(t, g.nodes...), "GET", "kept").Str)
	for _, n := range g.nodes {
		require.Equal(t, "15", client.InfoField(mustDo(t, n, "CLUSTER", "INFO").Str, "cluster_pinned_databases"))
	}
}
