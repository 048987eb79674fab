package cli

import (
	"fmt"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestRestoreThroughProxyNoticesEvictions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	doAll(t, source, "DEBUG POPULATE 1500 key 10000")
	succeed(t, "backup", source.Addr, "--to", dir)
	port, err := testserver.FreePort()
	require.NoError(t, err)
	proxy := forwardPort(t, "127.0.0.1:"+strconv.Itoa(port), nil) // Otherwise restore would use the client port.
	g := (&votingNodes{t: t}).startSteady(2).startSteady(1, "--proxy-port", strconv.Itoa(port))
	g.must("create $0 $1 $2")
	leaveRoom(t, g.nodes[0], 2<<20, "allkeys-lru")

	dry := run(t, "restore", proxy, "--from", dir, "--dry-run")
	failed := run(t, "restore", proxy, "--from", dir, "--yes")
	doAll(t, g.nodes[0], "CONFIG SET maxmemory 0")
	resume(t, failed)
	size, err := testserver.Do(proxy, "DBSIZE")
	require.NoError(t, err)
	require.Equal(t, "1500", size.Str)
	require.Contains(t, dry.err, "is a proxy port")
}

func TestRestoreWithoutExistsCommand(t *testing.T) {
	t.Parallel()
	n, dir := startWithDebug(t, ourBinary(t), "--rename-command EXISTS hidden"), t.TempDir()
	doAll(t, n, "MSET a old b old")
	succeed(t, "backup", n.Addr, "--to", dir)
	doAll(t, n, "DEL a")
	got := run(t, "restore", n.Addr, "--from", dir, "--replace", "--dry-run")
	require.Contains(t, got.out, "Would create 1 key and replace 1.", got)
}

// A primary gets a new replication ID both for its first replica and in a failback. Only the latter can lose writes.
func TestRestoreAfterNewReplicationID(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for event, want := range map[string]string{"first replica": "new", "failback": "old"} {
		n, other, dir := startWithDebug(t, ourBinary(t), ""), startWithDebug(t, ourBinary(t), ""), t.TempDir()
		doAll(t, other, "SET a old")
		succeed(t, "backup", other.Addr, "--to", dir)
		attach := func(replica, primary *testserver.Server) {
			doAll(t, replica, fmt.Sprint("REPLICAOF 127.0.0.1 ", primary.Port))
			(&syncSide{t: t}).awaitInfo(replica, "master_link_status", "up")
		}
		f := aroundWrites(n, "RESTORE", func() {}, func() {
			if event == "failback" {
				attach(n, other)
				doAll(t, n, "REPLICAOF NO ONE")
			}
			doAll(t, n, "SET a new")
			attach(other, n)
		})
		got := runFaulty(t, f, Streams{}, "restore", n.Addr, "--from", dir, "--replace")
		require.Zero(t, got.status, got)
		require.Equal(t, want, values(t, n, "a"), event)
	}
}

func TestImportWhileFirstReplicaAttaches(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startWithDebug(t, ourBinary(t), ""), testserver.StartCluster(t, ourBinary(t), 1, "--repl-diskless-sync-delay", "0")[0]
	doAll(t, source, "DEBUG POPULATE 100")
	attach := sync.OnceFunc(func() {
		replica := startWithDebug(t, ourBinary(t), fmt.Sprint("--replicaof 127.0.0.1 ", target.Port))
		(&syncSide{t: t}).awaitInfo(replica, "master_link_status", "up")
	})
	got := runFaulty(t, func(_ *faultyConn, batch [][]string) [][]string {
		if batch[0][0] == "SCAN" {
			attach()
		}
		return batch
	}, Streams{}, "import", target.Addr, "--from", source.Addr)
	require.Zero(t, got.status, got)
	require.Equal(t, "100", doAll(t, target, "DBSIZE").Str)
}

func TestRestoreIgnoresFullPrimaryWithoutSelectedKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startWithDebug(t, ourBinary(t), ""), t.TempDir()
	doAll(t, source, "MSET a 1 b 1")
	succeed(t, "backup", source.Addr, "--to", dir)
	g := (&votingNodes{t: t}).startSteady(3)
	g.must("create $0 $1 $2")
	doAll(t, g.nodes[2], "CONFIG SET maxmemory 1") // It owns a.
	for _, option := range []string{"--dry-run", "--yes"} {
		succeed(t, g.words("restore $0 --match b --from "+dir+" "+option)...)
		require.Equal(t, exitProblems, run(t, g.words("restore $0 --match a --from "+dir+" "+option)...).status)
	}
	require.Equal(t, "1", values(t, g.nodes[0], "b"))
}
