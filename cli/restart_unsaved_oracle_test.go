//go:build oracle

package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// Redis does not list its unsaved changes, and neither does 0.6.0.
func TestRestartKeepsUnsavedChangesOfRedis(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	g := &votingNodes{t: t, nodes: testserver.StartCluster(t, bin, 1)}
	n, restarts := g.nodes[0], 0
	restart := func(n *testserver.Server) {
		restarts++
		assert.NoError(t, n.Stop(time.Minute))
		assert.NoError(t, n.Restart())
	}
	doAll(t, n, "ACL SETUSER app on >secret")
	got := run(t, "restart", n.Addr, "--exec", "echo {port}", "--force", "--yes")
	require.Contains(t, strings.Join(strings.Fields(got.err), " "), "has saved (app default)")

	doAll(t, n, "ACL DELUSER app; CONFIG RESETSTAT; CONFIG SET maxmemory 1gb masterauth hidden")
	result, status := restartWith(t, g, restart, "--force")
	require.Equal(t, exitProblems, status)
	require.Contains(t, result.Error, `without the value of masterauth, maxmemory "1073741824".`)

	result, status = restartWith(t, g, restart, "--force")
	require.Zero(t, status, result.Error)
	require.Equal(t, 2, restarts)

	doAll(t, n, "CONFIG SET maxmemory-policy allkeys-lru; CONFIG SET maxmemory-policy noeviction") // as sync does
	result, status = restartWith(t, g, func(n *testserver.Server) {
		assert.NoError(t, n.Stop(time.Minute))
		assert.NoError(t, n.RestartAs(bin, "--maxmemory", "1gb"))
	}, "--force")
	require.Zero(t, status, "an edit is applied: %s", result.Error)
}
