package cli

import (
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestImportMayEvictOtherKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startWithDebug(t, ourBinary(t), ""), testserver.StartCluster(t, ourBinary(t), 1, "--cluster-databases", "2")[0]
	doAll(t, source, "DEBUG POPULATE 2500 key 2000; SELECT 1; SET far 1")
	for _, option := range []string{"--copy", "--replace"} {
		doAll(t, target, "CONFIG SET maxmemory 0; FLUSHALL; SETRANGE cached 20000000 x; EXPIRE cached 9999")
		leaveRoom(t, target, 1<<20, "volatile-lru")
		got := run(t, "import", target.Addr, "--from", source.Addr, "--yes", option)
		require.Zero(t, got.status, got)
		require.Contains(t, got.out, "All imported keys exist, but the target has evicted 1 key.")
		require.Equal(t, "2500", doAll(t, target, "DBSIZE").Str)
	}
}

// The target evicts the keys with a TTL, and then refuses writes. The import must report both.
func TestFailedImportCountsEvictedKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startWithDebug(t, ourBinary(t), ""), testserver.StartCluster(t, ourBinary(t), 1, "--cluster-databases", "2")[0]
	for i := range 20 {
		mustDo(t, source, "SET", strconv.Itoa(i), "v", "EX", "9999")
	}
	doAll(t, source, "SELECT 1; DEBUG POPULATE 500 key 20000")
	leaveRoom(t, target, 3<<20, "volatile-lru")
	got := run(t, "import", target.Addr, "--from", source.Addr, "--yes")
	require.Contains(t, got.err, "OOM")
	require.Contains(t, got.err, "lacks 20 imported keys")
	require.Equal(t, "20", doAll(t, source, "DBSIZE").Str)
}

func TestImportDeletesOnlyWhatTheTargetHasSaved(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startWithDebug(t, ourBinary(t), ""), testserver.StartCluster(t, ourBinary(t), 1)[0]
	doAll(t, source, "DEBUG POPULATE 100")
	imports := func(more ...string) ran {
		return run(t, append([]string{"import", target.Addr, "--from", source.Addr, "--yes"}, more...)...)
	}
	require.Zero(t, imports().status)
	require.Contains(t, imports("--move", "--cluster-copy").err, "mutually exclusive")
	require.Contains(t, imports("--move").err, "neither an AOF nor save points")

	mustDo(t, target, "CONFIG", "SET", "save", "3600 1", "stop-writes-on-bgsave-error", "no")
	obstacle := filepath.Join(target.Dir, "dump.rdb")
	require.NoError(t, os.Mkdir(obstacle, 0o700))
	require.Contains(t, imports("--move").err, "has not saved the imported keys")
	require.Equal(t, "100", doAll(t, source, "DBSIZE").Str)

	require.NoError(t, os.Remove(obstacle))
	got := imports("--move")
	require.Zero(t, got.status, got)
	require.Equal(t, "0", doAll(t, source, "DBSIZE").Str)
	target.Crash()
	require.NoError(t, target.Restart())
	(&syncSide{t: t}).awaitInfo(target, "rdb_last_load_keys_loaded", "100")
}

func TestImportDeletesOnlyWhatAnEvictingTargetHas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source := startWithDebug(t, ourBinary(t), "")
	target := testserver.StartCluster(t, ourBinary(t), 1, "--cluster-databases", "2", "--appendonly", "yes")[0]
	leaveRoom(t, target, 100<<20, "allkeys-lru")
	for _, rules := range []string{"+@all", "-migrate"} {
		doAll(t, source, "ACL SETUSER default "+rules)
		doAll(t, target, "FLUSHALL")
		doAll(t, source, "DEBUG POPULATE 1500; MSET changed 1 evicted 1; HSET h f v; EXPIRE h 9999; XADD s * f v")
		doAll(t, source, "BF.ADD filter x; SELECT 1; RPUSH l 1 2")
		beforeDeletion := sync.OnceFunc(func() {
			require.Equal(t, "1505", doAll(t, source, "DBSIZE").Str)
			doAll(t, source, "INCR changed; SET new 1")
			doAll(t, target, "DEL evicted")
		})
		got := runFaulty(t, onCommand("WATCH", func(_ *faultyConn, batch [][]string) [][]string {
			beforeDeletion()
			return batch
		}), Streams{}, "import", target.Addr, "--from", source.Addr, "--move")
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, "stayed on")
		require.ElementsMatch(t, []string{"changed", "evicted", "new"}, client.ElementTexts(doAll(t, source, "KEYS *")))

		succeed(t, "import", target.Addr, "--from", source.Addr, "--yes", "--replace", "--move")
		require.NotContains(t, doAll(t, source, "INFO keyspace").Str, "keys=")
		require.Regexp(t, `(?s)db0:keys=1506,expires=1.*db1:keys=1`, doAll(t, target, "INFO keyspace").Str)
		require.Equal(t, "2", doAll(t, target, "GET changed").Str)
	}
}

func TestImportTellsExpirationFromEviction(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startWithDebug(t, ourBinary(t), ""), testserver.StartCluster(t, ourBinary(t), 1)[0]
	doAll(t, source, "DEBUG POPULATE 200 key 20000")
	doAll(t, target, "SETRANGE cached 20000000 x; EXPIRE cached 9999")
	leaveRoom(t, target, 1<<20, "volatile-lru")
	got := runFaulty(t, func(_ *faultyConn, batch [][]string) [][]string {
		switch batch[0][0] {
		case "PTTL":
			doAll(t, source, "PEXPIRE key:0 1")
		case "MIGRATE":
			(&syncSide{t: t}).awaitInfo(source, "expired_keys", "1")
		}
		return batch
	}, Streams{}, "import", target.Addr, "--from", source.Addr)
	require.Zero(t, got.status, got)
	require.Equal(t, "199", doAll(t, target, "DBSIZE").Str)
}
