//go:build oracle

package cli

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestCurrentFormats moves hashes with field TTLs from a Redis 8.8 or Valkey 9.1 cluster and back:
// by replacing the binaries, by backup and restore, and by import.
func TestCurrentFormats(t *testing.T) {
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	for name, rdbVersion := range map[string]string{"redis88": "11", "valkey91": "80"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			const keys, expireAt = 20, 4102444800000
			succeed := func(args ...string) {
				t.Helper()
				got := run(t, args...)
				require.Zero(t, got.status, got)
			}
			verify := func(servers []*testserver.Server) {
				t.Helper()
				client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(servers)})
				defer client.Close()
				for i := range keys {
					times, err := client.HPExpireTime(t.Context(), fmt.Sprint("hash", i), "a", "b").Result()
					require.NoError(t, err)
					require.Equal(t, []int64{expireAt, -1}, times)
				}
			}
			standalone := testserver.Start(t, bin, testserver.Options{})
			for i := range keys {
				for _, command := range [][]string{{"HSET", fmt.Sprint("hash", i), "b", "2"}, {"HSETEX", fmt.Sprint("hash", i), "PXAT", fmt.Sprint(expireAt), "FIELDS", "1", "a", "1"}} {
					v, err := standalone.Do(command...)
					require.NoError(t, err)
					require.False(t, v.IsError(), v.Str)
				}
			}
			mine := create(t, ours, 3, "0", "--repl-diskless-sync-delay", "0")
			succeed("import", mine[0].Addr, "--from", standalone.Addr, "--yes")
			verify(mine)

			theirs := create(t, bin, 3, "0", "--repl-diskless-sync-delay", "0", "--cluster-node-timeout", "60000")
			for _, way := range [][2][]*testserver.Server{{mine, theirs}, {theirs, mine}} {
				dir := filepath.Join(t.TempDir(), "backup")
				succeed("backup", way[0][0].Addr, "--to", dir)
				succeed("call", way[1][0].Addr, "FLUSHALL")
				succeed("restore", way[1][0].Addr, "--from", dir, "--yes")
				verify(way[1])
			}

			for _, next := range []testserver.Binary{ours, bin} {
				if next == bin {
					succeed("call", theirs[0].Addr, "CONFIG", "SET", "rdb-version", rdbVersion)
				}
				shutDown(t, theirs)
				for _, s := range theirs {
					require.NoError(t, s.RestartAs(next))
				}
				poll.Until(t, func() bool { return isHealthy(theirs) })
				verify(theirs)
			}

			checkRestoreOfExtendedStream(t, mine, theirs, name == "valkey91")

			const vectorsAndArrays = "../rdb/testdata/redis88-unsupported.rdb"
			succeed("restore", mine[0].Addr, "--from", vectorsAndArrays, "--yes")
			got := run(t, "restore", theirs[0].Addr, "--from", vectorsAndArrays, "--yes")
			if name == "redis88" {
				require.Zero(t, got.status, got)
				return
			}
			require.Equal(t, exitProblems, got.status, got)
			require.Contains(t, got.err, `"vectors"`)
		})
	}
}

// checkRestoreOfExtendedStream expects the entries on the target in any case, and a report if it lacks idempotent XADD.
func checkRestoreOfExtendedStream(t *testing.T, from, to []*testserver.Server, reduced bool) {
	source := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(from)})
	defer source.Close()
	require.NoError(t, source.Do(t.Context(), "XADD", "stream", "IDMP", "p", "i", "*", "f", "v").Err())
	require.NoError(t, source.Do(t.Context(), "XCFGSET", "stream", "IDMP-DURATION", "86400").Err())
	dir := filepath.Join(t.TempDir(), "backup")
	require.Zero(t, run(t, "backup", from[0].Addr, "--to", dir).status)
	got := run(t, "restore", to[0].Addr, "--from", dir, "--replace", "--yes")
	if reduced {
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, "idempotency")
	} else {
		require.Zero(t, got.status, got)
	}
	target := redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(to)})
	defer target.Close()
	require.EqualValues(t, 1, target.XLen(t.Context(), "stream").Val())
}
