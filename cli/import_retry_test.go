package cli

import (
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/reshard"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// deafProxy forwards connections to addr, and closes each at its first reply. It returns its port.
func deafProxy(t *testing.T, addr string) string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			in, err := ln.Accept()
			if err != nil {
				return
			}
			if out, err := net.Dial("tcp", addr); err == nil {
				go func() { _, _ = io.Copy(out, in) }()
				_, _ = out.Read(make([]byte, 1))
				out.Close()
			}
			in.Close()
		}
	}()
	_, port, _ := net.SplitHostPort(ln.Addr().String())
	return port
}

func TestImportResumes(t *testing.T) {
	t.Parallel()
	bin, err := testserver.Ours()
	require.NoError(t, err)
	d := &syncSide{t: t, servers: testserver.StartCluster(t, bin, 1, "--cluster-databases", "2", "--appendonly", "yes")}
	source, target := startSyncSide(t, 0, 0).servers[0], d.servers[0]
	const data = "SET a 1; SET b 2 EX 100000; SADD s x y z; HSET h f v; SELECT 1; RPUSH l 1 2"
	reset := func(onTarget string) {
		d.on(source, "FLUSHALL; "+data)
		d.on(target, "FLUSHALL; "+onTarget)
	}
	imports := func(f fault, more ...string) ran {
		return runFaulty(t, f, Streams{}, append([]string{"import", d.addr(), "--from", source.Addr, "--yes"}, more...)...)
	}
	keyspace := func(s *testserver.Server) string { return d.do(s, "INFO", "keyspace").Str }
	requireImported := func(got ran, options []string) {
		t.Helper()
		require.Contains(t, got.out, "5 keys imported", got)
		require.Regexp(t, `(?s)db0:keys=4,expires=1.*db1:keys=1`, keyspace(target))
		if !slices.Contains(options, "--move") {
			require.Regexp(t, `(?s)db0:keys=4.*db1:keys=1`, keyspace(source))
		} else {
			require.NotContains(t, keyspace(source), "keys=")
		}
	}
	port := deafProxy(t, target.Addr)
	for _, options := range [][]string{nil, {"--move"}, {"--replace"}} {
		reset("PING")
		var cut atomic.Int64
		requireImported(imports(onCommand("MIGRATE", func(_ *faultyConn, batch [][]string) [][]string {
			if cut.Add(1) <= 2 {
				batch[0][2] = port
			}
			return batch
		}), options...), options)

		reset("SET b 2 EX 100000; SADD s z y x; SELECT 1; RPUSH l 1 2")
		requireImported(imports(nil, options...), options)
	}

	for _, different := range []string{"SET a other", "SET a 1 EX 100000", "RPUSH a 1"} {
		reset(different)
		before := d.do(target, "DUMP", "a").Str
		got := imports(nil)
		require.Contains(t, got.err, "BUSYKEY")
		require.Contains(t, got.err, `key "a"`)
		require.Equal(t, before, d.do(target, "DUMP", "a").Str)
		require.Equal(t, "1", d.do(source, "GET", "a").Str)
	}

	// A write after the comparison must not be deleted, even if the connection that watches the key is lost.
	for _, step := range []string{"MULTI", "EXEC"} {
		for _, f := range []fault{loseRequest, func(_ *faultyConn, batch [][]string) [][]string { return batch }} {
			reset("SET a 1")
			var once sync.Once
			got := imports(onCommand(step, func(c *faultyConn, batch [][]string) [][]string {
				once.Do(func() {
					d.do(source, "SET", "a", "newer")
					batch = f(c, batch)
				})
				return batch
			}), "--move")
			require.Contains(t, got.err, `"a" in database 0`)
			require.Equal(t, "newer", d.do(source, "GET", "a").Str)
		}
	}
}

func TestImportCopiesFunctions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d, source := startSyncSide(t, 3, 0), startSyncSide(t, 0, 0).servers[0]
	load := func(s *testserver.Server, result string) {
		d.do(s, "FUNCTION", "LOAD", "#!lua name=limiter\nredis.register_function('f', function() return "+result+" end)")
	}
	results := func() (all []string) {
		for _, s := range d.servers {
			reply, _ := s.Do("FCALL", "f", "0") // an error is a result too
			all = append(all, reply.Str)
		}
		return all
	}
	imports := func(more ...string) ran {
		return run(t, append([]string{"import", d.addr(), "--from", source.Addr, "--yes"}, more...)...)
	}
	load(source, "'new'")
	load(d.servers[1], "'old'")
	require.Contains(t, imports().err, `another function library named "limiter"`)
	require.Contains(t, imports("--no-functions").out, "0 keys imported")
	require.NotContains(t, results(), "new")
	require.Contains(t, imports("--replace").out, "Function libraries imported: 1.")
	require.Equal(t, []string{"new", "new", "new"}, results())
}

func TestAtomicMigrationIsRetried(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d := startSyncSide(t, 3, 0)
	// The newest entry is that of another client's migration.
	const lost = `return {{"operation", "EXPORT", "slot_ranges", "99-99", "target_node", ARGV[1], "state", "success"},
		{"operation", "EXPORT", "slot_ranges", "0-9", "target_node", ARGV[1], "state", "failed",
		"message", "The connection to the target was lost: EOF"}}`
	target := d.do(d.servers[1], "CLUSTER", "MYID").Str
	var tries atomic.Int64
	got := runFaulty(t, func(_ *faultyConn, batch [][]string) [][]string {
		switch args := batch[0]; {
		case slices.Contains(args, "MIGRATESLOTS") && tries.Add(1) < reshard.AtomicAttempts:
			return [][]string{{"PING"}}
		case slices.Contains(args, "GETSLOTMIGRATIONS") && tries.Load() > 0 && tries.Load() < reshard.AtomicAttempts:
			return [][]string{{"EVAL_RO", lost, "0", target}}
		}
		return batch
	}, Streams{}, "reshard", d.addr(), "--from", d.servers[0].Addr, "--to", d.servers[1].Addr, "--slots", "10", "--yes")
	require.Contains(t, got.out, "Migrated 10 slots", got)
	require.GreaterOrEqual(t, tries.Load(), int64(reshard.AtomicAttempts))
}

// The source may not have heard yet that the target has turned synchronous replication on.
func TestMigrationWaitsForSynchronousTarget(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d := startSyncSide(t, 3, 0, "--cluster-durability", "async")
	const refusal = `return redis.error_reply("ERR The source replicates synchronously, but the target does not yet.")`
	migrate := func() string {
		var tries atomic.Int64
		got := runFaulty(t, func(_ *faultyConn, batch [][]string) [][]string {
			if slices.Contains(batch[0], "MIGRATESLOTS") && tries.Add(1) == 1 {
				return [][]string{{"EVAL_RO", refusal, "0"}}
			}
			return batch
		}, Streams{}, "reshard", d.addr(), "--from", d.servers[0].Addr, "--to", d.servers[1].Addr, "--slots", "10", "--yes")
		return got.out + got.err
	}
	require.Contains(t, migrate(), "the target does not yet")
	d.do(d.servers[1], "CONFIG", "SET", "cluster-durability", "sync")
	require.Contains(t, migrate(), "Migrated 10 slots")
}
