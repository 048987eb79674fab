package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// dryThenReal runs a restore twice. The dry run must leave state as it is, and have the result of the real one.
func dryThenReal(t *testing.T, state func() string, args ...string) *backup.Forecast {
	t.Helper()
	before := state()
	dry := run(t, append(args, "--json", "--dry-run")...)
	require.Equal(t, before, state(), args)
	actual := run(t, append(args, "--json", "--yes")...)
	require.Equal(t, actual.status, dry.status, "%v\n%v", dry, actual)
	predicted := decoded[backup.RestoreResult](t, dry.out)
	forecast := predicted.DryRun
	require.NotNil(t, forecast, dry)
	predicted.DryRun = nil
	if len(forecast.Conflicts) == 0 {
		require.Equal(t, decoded[backup.RestoreResult](t, actual.out), predicted, args)
	}
	return forecast
}

func dataState(t *testing.T, n *testserver.Server) func() string {
	return func() string {
		info := doAll(t, n, "INFO").Str
		return doAll(t, n, "DEBUG DIGEST").Str + doAll(t, n, "FUNCTION DUMP").Str + client.InfoField(info, "rdb_changes_since_last_save")
	}
}

func TestDryRunEqualsRestore(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir, archive := startWithDebug(t, ourBinary(t), "--appendonly yes"), t.TempDir(), t.TempDir()
	mustDo(t, source, "FUNCTION", "LOAD", libraryNamed("saved"))
	doAll(t, source, "DEBUG SET-ACTIVE-EXPIRE 0; MSET a 1 b 1; BF.ADD c x; SET gone 1 PX 1; FT.CREATE i SCHEMA f TAG; SELECT 9; SET far 1; SAVE")
	succeed(t, "backup", source.Addr, "--to", dir)
	source.Crash() // Both runs must read the same AOF.
	w := newBranch(t, archive, "0-16383")
	w.base("a=1")
	w.segment("SET b 1; SET gone 1 PXAT 5")
	n := startWithDebug(t, ourBinary(t), "--databases 2")
	for options, want := range map[string][3]int{ // created, replaced, conflicts
		dir:                                     {2, 0, 1},
		dir + " --missing-only --db 0":          {2, 0, 0},
		dir + " --replace --delete-extra":       {2, 1, 0},
		dir + " --match b":                      {1, 0, 0},
		source.Dir + "/dump.rdb --replace":      {2, 1, 0},
		source.Dir + "/appendonlydir --replace": {2, 1, 0},
		"file://" + archive + " --tenant default --replace --delete-extra": {1, 1, 0},
	} {
		doAll(t, n, "FLUSHALL; FUNCTION FLUSH; MSET a 2 extra 2 gone 2")
		state := func() string { return dataState(t, n)() + strings.Repeat(" index", len(doAll(t, n, "FT._LIST").Elems)) }
		f := dryThenReal(t, state, strings.Fields("restore "+n.Addr+" --from "+options)...)
		require.Equal(t, want, [3]int{f.Created, f.Replaced, len(f.Conflicts)}, options)
	}
}

func TestDryRunEstimatesMemory(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	doAll(t, source, "DEBUG POPULATE 50000 small 100; DEBUG POPULATE 1000 large 10000")
	mustDo(t, source, "EVAL", "for i=1,50000 do redis.call('HSET','h'..i%10,i,'value'..i) redis.call('ZADD','z'..i%1000,i,i) end", "0")
	succeed(t, "backup", source.Addr, "--to", dir)
	n := startWithDebug(t, ourBinary(t), "")
	doAll(t, n, "DEBUG POPULATE 2000 large 5000")
	f := dryThenReal(t, dataState(t, n), "restore", n.Addr, "--from", dir, "--replace", "--delete-extra")
	require.InEpsilon(t, client.InfoNumber(doAll(t, n, "INFO memory").Str, "used_memory"), f.Memory[0].After, 0.1)
}

// In import mode, RESTORE creates a key even if its expiration time has passed.
func TestDryRunCreatesNoKeyInImportMode(t *testing.T) {
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), "--import-mode yes"), t.TempDir()
	doAll(t, n, "BF.ADD filter x")
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "FLUSHALL")
	dryThenReal(t, func() string { return doAll(t, n, "DBSIZE").Str }, "restore", n.Addr, "--from", dir)
}
