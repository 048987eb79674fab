package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestTimeSeriesFromStandaloneToCluster(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 3, 0)
	on := func(commands string) { source.on(source.servers[0], commands) }
	on("TS.CREATE a; TS.CREATE b; TS.CREATE sums; TS.CREATERULE a sums AGGREGATION sum 10; TS.ADD a 1 1")

	dir := filepath.Join(t.TempDir(), "backup")
	require.Zero(t, run(t, "backup", source.addr(), "--to", dir).status)
	got := run(t, "restore", target.addr(), "--from", dir, "--yes")
	require.NotZero(t, got.status, got)
	require.Contains(t, got.out+got.err, "compaction rules of time series in different slots")
	got = run(t, "sync", target.addr(), "--from", source.addr(), "--replace", "--cutover", "--yes")
	require.NotZero(t, got.status, got)
	require.Contains(t, got.out+got.err, "share a hash tag")

	on("RENAME sums {a}sums")
	r := startSync(t, target, source, "--cutover", "--replace")
	r.sayYes()
	r.await("synced", "")
	on("TS.MADD a 2 2 b 2 2 a 11 4; TS.INCRBY b 1")
	r.sayYes()
	r.await("cutover", "")
	require.Zero(t, r.wait())
	requireSameData(t, source, target)

	source.reopen()
	on("TS.DELETERULE a {a}sums")
	require.Equal(t, exitProblems, run(t, "compare", source.addr(), target.addr()).status, "only the rule differs")
}

func TestRestoreReportsLostCompactionRules(t *testing.T) {
	t.Parallel()
	side := startSyncSide(t, 0, 0)
	on := func(commands string) { side.on(side.servers[0], commands) }
	for _, key := range []string{"lost", "intact", "stale", "ended"} {
		on(strings.ReplaceAll("TS.CREATE #; TS.CREATE #:sum; TS.CREATERULE # #:sum AGGREGATION sum 10", "#", key))
	}
	on("DEL stale:sum; TS.CREATE stale:sum")
	dir := filepath.Join(t.TempDir(), "backup")
	require.Zero(t, run(t, "backup", side.addr(), "--to", dir).status)

	on("DEL lost lost:sum intact intact:sum stale stale:sum; TS.ADD lost 1 1; TS.DELETERULE ended ended:sum")
	got := run(t, "restore", side.addr(), "--from", dir, "--missing-only", "--yes")
	require.Equal(t, exitProblems, got.status, got)
	require.Contains(t, got.err, `"lost:sum"`)
	require.NotRegexp(t, `"(intact|stale|ended)`, got.err)

	got = run(t, "restore", side.addr(), "--from", dir, "--replace", "--yes")
	require.Zero(t, got.status, got)
}

// A command that is left out may change other series through their rules.
func TestSyncCopiesLinkedSeriesAgain(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 3, 0, "--cluster-databases", "2")
	for _, writes := range []string{
		"MULTI; RENAME x {a}e; RENAME {a}d {a}e; EXEC",
		"MULTI; SELECT 1; SET x 1; RENAME x {a}s; SELECT 0; TS.ADD {a}s 15 1; TS.ADD {a}s 25 1; DEL {a}s; EXEC",
	} {
		source.reopen()
		source.on(source.servers[0], "FLUSHALL; TS.CREATE {a}s; TS.CREATE {a}d; TS.CREATERULE {a}s {a}d AGGREGATION sum 10; "+
			"TS.ADD {a}s 1 1; SET x 1")
		r := startSync(t, target, source, "--cutover", "--replace")
		r.sayYes()
		r.await("synced", "")
		source.on(source.servers[0], writes)
		r.sayYes()
		r.await("cutover", "")
		require.Zero(t, r.wait())
		requireSameData(t, source, target)
	}
}
