package cli

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// startPinned starts three shards, which own the slots of the databases 2, 1 and 3.
func startPinned(t *testing.T, from string) *syncSide {
	d := startSyncSide(t, 3, 0, "--cluster-databases", "90", "--cluster-pinned-from", from)
	for _, s := range d.servers {
		poll.Contains(t, "pinned databases are open", func() string { return s.Log() })
	}
	return d
}

// owners returns the nodes in the order of their slots.
func (d *syncSide) owners() (first, second, third *testserver.Server) {
	owner := func(key string) *testserver.Server {
		return d.servers[slices.IndexFunc(d.servers, func(s *testserver.Server) bool {
			v, err := s.Do("EXISTS", key)
			return err == nil && !v.IsError()
		})]
	}
	return owner("b"), owner("c"), owner("a")
}

func succeed(t *testing.T, args ...string) {
	t.Helper()
	got := run(t, args...)
	require.Zero(t, got.status, got)
}

func TestToolsPlacePinnedKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, a, b := startSyncSide(t, 0, 0, "--databases", "90"), startPinned(t, "2"), startPinned(t, "3")
	source.on(source.servers[0], "MSET a 0 b 0; SELECT 1; MSET a 1 b 1; SELECT 2; MSET a 2 b 2; SELECT 3; MSET a 3 b 3; SELECT 89; MSET a 4 b 4")
	succeed(t, "import", a.addr(), "--from", source.addr(), "--copy", "--yes")
	requireSameData(t, source, a)

	dir := t.TempDir()
	succeed(t, "backup", a.addr(), "--to", dir)
	succeed(t, "restore", b.addr(), "--from", dir, "--yes")
	requireSameData(t, a, b)
	require.Contains(t, run(t, "restore", a.addr(), "--from", dir, "--yes").err, "already has 10 keys")

	// Database 2 is sharded on one side only.
	for _, sides := range [][2]*syncSide{{a, b}, {b, a}} {
		from, to := sides[0], sides[1]
		first, _, third := from.owners()
		r := startSync(t, to, from, "--cutover", "--replace")
		r.sayYes()
		r.await("synced", "")
		from.on(first, "SELECT 2; FLUSHDB; SET b new EX 9000; INCR bar")
		from.on(third, "SELECT 3; MSET x 1 y 2; RENAME x z; INCR n")
		r.sayYes()
		r.await("cutover", "")
		require.Zero(t, r.wait())
		from.reopen()
		requireSameData(t, from, to)
	}

	first, _, third := a.owners() // database 89 has slot 5
	succeed(t, "reshard", a.addr(), "--from", first.Addr, "--to", third.Addr, "--slots", "10", "--key-by-key", "--yes")
	a.on(third, "SELECT 89; RENAME a c; RENAME c a")
	requireSameData(t, a, b)
	succeed(t, "check", a.addr(), "--search-multiple-owners")
}

func TestSyncMapsDatabases(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, cluster := startSyncSide(t, 0, 0), startPinned(t, "1")
	from := source.servers[0]
	first, second, _ := cluster.owners()
	source.on(from, "RPUSH queue j1 j2; SET a 1; SELECT 5; SET other 1")
	cluster.on(first, "SELECT 2; SET kept 1")
	cluster.on(second, "SELECT 1; SET old 1")
	cluster.onPrimaries("FUNCTION", "LOAD", "#!lua name=kept\nredis.register_function('f', function() end)")
	for pairs, want := range map[string]string{"0=1": "not empty", "0=90": "which the target lacks", "0=1,2=1": "given twice"} {
		require.Contains(t, run(t, "sync", cluster.addr(), "--from", source.addr(), "--map-db", pairs, "--yes").err, want)
	}

	r := startSync(t, cluster, source, "--cutover", "--watch-source", "0", "--replace", "--map-db", "0=1")
	r.sayYes()
	r.await("synced", "")
	source.on(from, `MULTI; LMOVE queue active LEFT RIGHT; HSET unacked j1 x; SELECT 5; INCR other; SELECT 0; SUNIONSTORE s x y; EXEC;
		COPY a b; COPY a c DB 5; MOVE a 5; SELECT 5; FLUSHDB; SWAPDB 5 6`)
	source.do(from, "EVAL", "redis.call('rename', 'queue', 'queue:' .. redis.call('incr', 'id'))", "0")
	r.sayYes()
	r.await("cutover", "")
	require.Zero(t, r.wait())
	succeed(t, "compare", source.addr(), cluster.addr(), "--map-db", "0=1")
	require.Contains(t, cluster.do(second, "INFO", "keyspace").Str, "db1:keys=5,")
	require.Contains(t, cluster.do(first, "INFO", "keyspace").Str, "db2:keys=1,")
	require.Len(t, cluster.do(first, "FUNCTION", "LIST").Elems, 1)
}
