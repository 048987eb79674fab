package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// sharingTarget returns an empty cluster with its primary, and the URL of an archive with two keys and two settings.
func sharingTarget(t *testing.T) (*votingNodes, *testserver.Server, string) {
	g, dir := (&votingNodes{t: t}).startSteady(3, busSecret...), t.TempDir()
	g.must("create --replicas 2 $0 $1 $2")
	n := awaitWrite(t, g.nodes...)
	doAll(t, n, "FLUSHALL")
	w := newBranch(t, dir, "0-16383")
	w.share("timeout=777", "slowlog-max-len=777")
	w.base("a=old", "b=old")
	w.segment("PING")
	return g, n, "file://" + dir
}

func TestResumeOverwritesNothing(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, options := range []string{"", " --tenant default --from-tenant default"} {
		g, n, url := sharingTarget(t)
		doAll(t, n, "CONFIG SET maxmemory 1")
		failed := run(t, g.words("restore $0 --yes --from "+url+options)...)
		doAll(t, n, "CONFIG SET maxmemory 0; SET a new")
		resume(t, failed)
		require.Equal(t, "new,old", values(t, n, "a", "b"))
		require.Contains(t, doAll(t, n, "CLUSTER SHARED DUMP").Str, "slowlog-max-len")

		doAll(t, n, "CLUSTER CONFIG SET timeout 888; DEL b")
		got := run(t, g.words("restore $0 --yes --resume --shared --from "+url)...)
		require.Contains(t, got.err, "timeout")
		require.Equal(t, "new,old", values(t, n, "a", "b"))
		require.Equal(t, "888", doAll(t, n, "CONFIG GET timeout").Elems[1].Str)
	}
}

func TestResumeLoadsLibraries(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	mustDo(t, n, "FUNCTION", "LOAD", libraryNamed("saved"))
	doAll(t, n, "MSET a old b old")
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "FLUSHALL; FUNCTION FLUSH; CONFIG SET maxmemory 1")
	failed := run(t, "restore", n.Addr, "--yes", "--from", dir)
	doAll(t, n, "CONFIG SET maxmemory 0; SET a new")
	resume(t, failed)
	require.Equal(t, "new,old", values(t, n, "a", "b"))
	require.Len(t, doAll(t, n, "FUNCTION LIST").Elems, 1)
	require.Equal(t, exitUsage, run(t, "restore", n.Addr, "--from", dir, "--resume", "--replace").status)
}

// A target that --delete-extra has emptied looks like a new cluster, which would get the archive's settings and users.
func TestResumeKeepsSettingsOfEmptiedTarget(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g, n, url := sharingTarget(t)
	doAll(t, n, "SET extra 1; CONFIG SET maxmemory 1")
	failed := run(t, g.words("restore $0 --yes --replace --delete-extra --from "+url)...)
	require.Equal(t, "0", doAll(t, n, "CONFIG SET maxmemory 0; DBSIZE").Str)
	resume(t, failed)
	require.Equal(t, "old,old", values(t, n, "a", "b"))
	require.NotContains(t, doAll(t, n, "CLUSTER SHARED DUMP").Str, "slowlog-max-len")
}

func TestResumeKeepsChangedLibrary(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	mustDo(t, n, "FUNCTION", "LOAD", libraryNamed("saved"))
	doAll(t, n, "SET a old")
	succeed(t, "backup", n.Addr, "--to", dir)
	mustDo(t, n, "FUNCTION", "LOAD", "REPLACE", libraryNamed("saved")+"\n-- deployed later")
	libraries := doAll(t, n, "DEL a; FUNCTION DUMP").Str
	restore := []string{"restore", n.Addr, "--from", dir, "--resume"}
	require.Empty(t, dryThenReal(t, dataState(t, n), restore...).Conflicts)
	require.Equal(t, "old", values(t, n, "a"))
	require.Equal(t, libraries, doAll(t, n, "FUNCTION DUMP").Str)
	require.Contains(t, run(t, append(restore, "--yes")...).err, "function libraries that were not loaded")
}
