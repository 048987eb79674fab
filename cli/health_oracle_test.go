//go:build oracle

package cli

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/testserver"
)

// Redis has no INFO health, so check derives the findings.
func TestHealthOfRedis(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	nodes := testserver.StartNodes(t, bin, 6, "--cluster-node-timeout", "15000", "--repl-diskless-sync-delay", "0")
	createFrom(t, nodes, 1)
	awaitCheck(t, nodes[0].Addr, func(r checkResult) bool { return len(r.Problems)+len(r.Warnings) == 0 })

	mustDo(t, nodes[0], "CONFIG", "SET", "maxmemory", "1000")
	mustDo(t, nodes[1], "CONFIG", "SET", "min-replicas-to-write", "2")
	mustDo(t, nodes[5], "CONFIG", "SET", "masterauth", "stale")
	mustDo(t, nodes[5], "CLIENT", "KILL", "TYPE", "master")
	result := awaitCheck(t, nodes[0].Addr, func(r checkResult) bool { return slices.Contains(kindsOf(r.Problems), health.LinkDown) })
	require.ElementsMatch(t, []health.Kind{health.OutOfMemory, health.TooFewReplicas, health.LinkDown}, kindsOf(result.Problems))
	require.Equal(t, []health.Kind{health.SettingsDiffer, health.SettingsDiffer}, kindsOf(result.Warnings))
}
