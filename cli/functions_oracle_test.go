//go:build oracle

package cli

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/testserver"
)

// Libraries go through add-node, check, backup and restore, between Redis 7.2 and clusternode.
func TestFunctionLibraries(t *testing.T) {
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	redis72, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	for from, to := range map[testserver.Binary]testserver.Binary{ours: redis72, redis72: ours} {
		t.Run("from "+from.Name, func(t *testing.T) {
			t.Parallel()
			source := create(t, from, 3, "0", "--repl-diskless-sync-delay", "0")
			loadVersion(t, "1", source[0])
			loadVersion(t, "2", source[1])
			got := run(t, "check", source[0].Addr, "--json")
			require.Equal(t, exitProblems, got.status)
			require.Contains(t, got.out, topology.KindFunctions)
			require.Contains(t, got.out, "another version on")
			require.Contains(t, got.out, "missing on "+source[2].Addr)

			loadVersion(t, "1", source...)
			requireVersion(t, "1", addPrimary(t, source[0]))
			require.Zero(t, run(t, "check", source[0].Addr).status)
			dir := filepath.Join(t.TempDir(), "backup")
			require.Zero(t, run(t, "backup", source[0].Addr, "--to", dir).status)

			target := create(t, to, 3, "0")
			target = append(target, addPrimary(t, target[0]))
			restore := []string{"restore", target[0].Addr, "--from", dir, "--yes"}
			loadVersion(t, "1", target[1])
			require.Zero(t, run(t, restore...).status, "an identical library is no conflict")
			requireVersion(t, "1", target...)
			loadVersion(t, "2", target[1])
			require.Contains(t, run(t, restore...).err, "already exists with different code")
			requireVersion(t, "2", target[1])
			require.Zero(t, run(t, append(restore, "--replace")...).status)
			requireVersion(t, "1", target...)
		})
	}
}

func addPrimary(t *testing.T, member *testserver.Server) *testserver.Server {
	added := testserver.StartNodes(t, member.Binary, 1)[0]
	got := run(t, "add-node", added.Addr, member.Addr)
	require.Zero(t, got.status, got)
	return added
}

func loadVersion(t *testing.T, version string, servers ...*testserver.Server) {
	for _, s := range servers {
		_, err := s.Do("FUNCTION", "LOAD", "REPLACE", "#!lua name=lib\nredis.register_function('version', function() return "+version+" end)")
		require.NoError(t, err)
	}
}

func requireVersion(t *testing.T, version string, servers ...*testserver.Server) {
	t.Helper()
	for _, s := range servers {
		v, err := s.Do("FCALL", "version", "0")
		require.NoError(t, err)
		require.Equal(t, version, v.Str)
	}
}
