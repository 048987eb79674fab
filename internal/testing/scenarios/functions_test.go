//go:build oracle

package scenarios

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// Libraries pass between Redis 7.2 and clusternode in every form, in both directions.
func TestFunctionExchange(t *testing.T) {
	t.Parallel()
	for _, names := range [][2]string{{ours, "redis72"}, {"redis72", ours}} {
		from, to := binary(t, names[0]), binary(t, names[1])
		t.Run("from "+from.Name, func(t *testing.T) {
			t.Run("RDB", func(t *testing.T) { exchangeFunctionFiles(t, from, to, "--save", "3600 1") })
			t.Run("AOF", func(t *testing.T) { exchangeFunctionFiles(t, from, to, "--appendonly", "yes") })
			t.Run("AOF without preamble", func(t *testing.T) {
				exchangeFunctionFiles(t, from, to, "--appendonly", "yes", "--aof-use-rdb-preamble", "no")
			})
			t.Run("replication", func(t *testing.T) {
				primary, replica := start(t, from), start(t, to)
				changeFunctions(primary, func() {
					replica.do("REPLICAOF", "127.0.0.1", primary.port())
					replica.linked()
				})
				primary.do("FAILOVER")
				replica.await("role", "master")
				requireChangedFunctions(replica)
			})
			t.Run("DUMP and --functions-rdb", func(t *testing.T) {
				source, target := start(t, from), start(t, to)
				changeFunctions(source, func() { source.do("SET", "k", "v") })
				target.do("FUNCTION", "RESTORE", source.do("FUNCTION", "DUMP").Str)
				requireChangedFunctions(target)

				target.Crash()
				source.cli("--functions-rdb", filepath.Join(target.Dir, "dump.rdb"))
				require.NoError(t, target.Restart())
				requireChangedFunctions(target)
				require.Zero(t, target.number("DBSIZE"))
			})
		})
	}
}

// changeFunctions changes libraries before and after a snapshot.
func changeFunctions(n *node, snapshot func()) {
	n.do("FUNCTION", "RESTORE", functionDump(oneFunction("kept", "f"), oneFunction("replaced", "old"), oneFunction("deleted", "h")))
	snapshot()
	n.do("FUNCTION", "LOAD", "REPLACE", oneFunction("replaced", "g"))
	n.do("FUNCTION", "DELETE", "deleted")
	n.do("FUNCTION", "RESTORE", functionDump(oneFunction("restored", "h")))
}

func requireChangedFunctions(n *node) {
	n.t.Helper()
	for function, want := range map[string]string{"f": "kept", "g": "replaced", "h": "restored", "old": "ERR Function not found"} {
		require.Equal(n.t, want, n.text("FCALL", function, "0"))
	}
	require.Len(n.t, n.do("FUNCTION", "LIST").Elems, 3)
}

func exchangeFunctionFiles(t *testing.T, from, to testserver.Binary, args ...string) {
	n := start(t, from, args...)
	changeFunctions(n, func() {
		n.do("BGREWRITEAOF")
		n.await("aof_rewrite_in_progress", "0")
	})
	require.NoError(t, n.Stop(patience))
	require.NoError(t, n.RestartAs(to))
	requireChangedFunctions(n)
}

func TestRedisCLIAddNodeCopiesFunctions(t *testing.T) {
	t.Parallel()
	member := startShards(t, 1, false).nodes[0]
	member.do("FUNCTION", "LOAD", oneFunction("a", "f"))
	added := &node{t: t, Server: testserver.StartNodes(t, binary(t, ours), 1)[0]}
	member.cli("--cluster", "add-node", added.Addr, member.Addr)
	require.Equal(t, "a", added.text("FCALL", "f", "0"))
}
