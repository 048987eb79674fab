package cli

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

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
}

// The first keys have no TTL, so the target evicts only later ones.
func TestImportStopsWhenLaterKeysAreEvicted(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startWithDebug(t, ourBinary(t), ""), testserver.StartCluster(t, ourBinary(t), 1)[0]
	doAll(t, source, "DEBUG POPULATE 20000 key 1000")
	leaveRoom(t, target, 8<<20, "volatile-random")
	seen := 0
	got := runFaulty(t, func(_ *faultyConn, batch [][]string) [][]string {
		if batch[0][0] == "PTTL" && seen < 3000 {
			seen += len(batch)
			if seen >= 3000 {
				mustDo(t, source, "EVAL", "for _, k in ipairs(redis.call('KEYS', '*')) do redis.call('EXPIRE', k, 9999) end", "0")
			}
		}
		return batch
	}, Streams{}, "import", target.Addr, "--from", source.Addr)
	require.Contains(t, got.err, "so that no more keys can be lost")
	require.NotEqual(t, "0", doAll(t, source, "DBSIZE").Str)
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
