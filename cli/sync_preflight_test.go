package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestSyncChecksCommandsFirst(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0, "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru")
	from, to := source.servers[0], target.servers[0]
	source.on(from, "SET k v")
	source.do(from, "FUNCTION", "LOAD", syncTestLibrary)
	target.on(to, "SET old v")
	for _, c := range []struct{ source, target, needs string }{
		{source: "-psync -scan", needs: "SCAN"},
		{target: "-client|kill", needs: "CLIENT KILL"},
		{target: "-client|import-source", needs: "CLIENT IMPORT-SOURCE"},
		{target: "-config|set", needs: "CONFIG SET"},
		{target: "-config", needs: "CONFIG SET"},
		{target: "-config|get -pexpireat", needs: "PEXPIREAT"},
		{target: "-function|load", needs: "FUNCTION LOAD"},
		{target: "-unlink", needs: "UNLINK"},
		{target: "-multi", needs: "MULTI"},
	} {
		source.on(from, "ACL SETUSER u reset on >pw ~* +@all "+c.source)
		target.on(to, "ACL SETUSER u reset on >pw ~* +@all "+c.target)
		got := run(t, "sync", target.addr(), "--from", source.addr(), "--replace", "--cutover", "--yes", "--user", "u", "-a", "pw", "--from-user", "u", "--from-pass", "pw")
		require.Contains(t, got.err, "needs "+c.needs, c)
		require.Contains(t, got.err, "nothing was changed", c)
	}
	require.Equal(t, "v", target.do(to, "GET", "old").Str)
}

func TestSyncWithoutFlushDB(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0, "--rename-command", "FLUSHDB", "", "--rename-command", "FLUSHALL", "")
	source.on(source.servers[0], "SET k v")
	target.on(target.servers[0], "SET old v; SELECT 2; SET older v")
	got := run(t, "sync", target.addr(), "--from", source.addr(), "--replace", "--cutover", "--yes")
	require.Zero(t, got.status, got)
	requireSameData(t, source, target)
}

func TestSyncOfFullCache(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	cache := []string{"--maxmemory", "12mb", "--maxmemory-policy", "allkeys-lru"}
	source, target := startSyncSide(t, 0, 0, cache...), startSyncSide(t, 0, 0, cache...)
	for i := range 15 {
		source.onPrimaries("EVAL", "for i = 1, 1000 do redis.call('set', ARGV[1] .. i, ARGV[2]) end", "0", fmt.Sprint(i, ":"), strings.Repeat("x", 1000))
	}
	args := []string{"sync", target.addr(), "--from", source.addr(), "--cutover", "--yes"}
	require.Contains(t, run(t, args...).err, "raise maxmemory until the sync has ended")
	require.Equal(t, "0", target.do(target.servers[0], "DBSIZE").Str)
	target.onPrimaries("CONFIG", "SET", "maxmemory", "32mb")
	got := run(t, args...)
	require.Zero(t, got.status, got)
}

func TestSyncWarnsOfSentinel(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	subscriber, err := source.servers[0].Dial()
	require.NoError(t, err)
	defer subscriber.Close()
	for _, channel := range []string{"news", "__sentinel__:hello"} {
		_, err = subscriber.Do("SUBSCRIBE", channel)
		require.NoError(t, err)
		got := runWith(t, "no\n", nil, "sync", target.addr(), "--from", source.addr(), "--cutover")
		require.Equal(t, channel != "news", strings.Contains(got.out, "down-after-milliseconds above 60000"), got)
	}
	r := startSync(t, target, source, "--cutover", "--yes")
	r.await("notice", "Sentinel monitors")
	require.Len(t, r.await("cutover", "").Warnings, 1)
}

func TestSyncChecksTargetAfterThePrompt(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	write := slowAnswer(func() { _, _ = target.servers[0].Do("SET", "k", "v") }) // Sync reports the key.
	require.Contains(t, runFaulty(t, nil, Streams{In: write}, "sync", target.addr(), "--from", source.addr(), "--cutover").err, "not empty")
}

func TestSyncDoesNotStallWaitOnOurSource(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 0, 0)
	source.on(source.servers[0], "WAIT 0 1")
	require.False(t, syncWarnsOfWait(t, target, source.addr()))
}

func syncWarnsOfWait(t *testing.T, target *syncSide, from string, options ...string) bool {
	got := runWith(t, "no\n", nil, append([]string{"sync", target.addr(), "--from", from}, options...)...)
	require.Contains(t, got.err, "the answer was not yes")
	return strings.Contains(got.out+got.err, "WAIT")
}
