package server

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// restartable is a cluster node that keeps its port and files across restarts.
type restartable struct {
	*testNode
	*testClient
	args []string
}

func (n *restartable) start(t *testing.T, directives ...string) {
	n.testNode = startNode(t, false, slices.Concat(n.args, directives)...)
	<-n.s.Loaded()
	n.testClient = n.dial()
}

// startShardPair starts a cluster of one primary and its replica.
func startShardPair(t *testing.T, directives ...string) (primary, replica *restartable) {
	port, err := testserver.FreePorts(2)
	require.NoError(t, err)
	primary, replica = new(restartable), new(restartable)
	for i, n := range []*restartable{primary, replica} {
		n.args = append([]string{"--port", strconv.Itoa(port + i), "--bind", "127.0.0.1", "--dir", t.TempDir(),
			"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}, directives...)
		n.start(t)
	}
	form(t, testserver.Shards(1), primary, replica)
	require.NoError(t, testserver.StartReplication(replica, primary))
	poll.Contains(t, replica.s.bus.node.View().MyID(), func() string { return primary.do("CLUSTER", "SLOTS") }, "the primary lists its replica")
	poll.Until(t, func() bool {
		p, r := primary.s.bus.node.View().Durability(), replica.s.bus.node.View().Durability()
		return p.Async() || r.Member && p.WaitsFor == ""
	}, "the replica is in sync")
	return primary, replica
}

func startAsyncPair(t *testing.T, directives ...string) (primary, replica *restartable) {
	return startShardPair(t, slices.Concat(asynchronous, directives)...)
}

var asynchronous = []string{"--cluster-durability", "async"}

// expireAll runs a cycle of active expiration as if all TTLs of up to an hour had passed.
func (n *testNode) expireAll() { n.s.ks.ExpireNow(time.Now().Add(time.Hour).UnixMilli()) }

// prolongRecovery makes the replica report that it is loading, so that a restarted primary waits for it.
func prolongRecovery(t *testing.T, replica *restartable) (end func()) {
	replica.s.deny(denyLoading, true)
	require.NoError(t, replica.s.bus.node.Do(func(m *cluster.Machine, _ time.Duration) error {
		m.SetData(replica.s.clusterData())
		return nil
	}))
	return func() { replica.s.deny(denyLoading, false) }
}

// A primary restarts twice from an old file, with every reason to change its data.
func TestRecoveryKeepsNewerReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, appendOnly := range []string{"no", "yes"} {
		t.Run("appendonly="+appendOnly, func(t *testing.T) {
			t.Parallel()
			p, r := startAsyncPair(t, "--appendonly", appendOnly, "--cluster-allow-reads-when-down", "yes")
			require.Equal(t, "+OK", p.do("DEBUG", "SET-ACTIVE-EXPIRE", "0"))
			require.Equal(t, "+OK", p.do("SET", "short", "x", "PX", "100"))
			require.Equal(t, ":2", p.do("HSET", "hash", "short", "x", "long", "y"))
			require.Equal(t, "*[:1]", p.do("HPEXPIRE", "hash", "100", "FIELDS", "1", "short"))
			require.Equal(t, ":1", p.do("PFADD", "hll", "a"))
			require.Equal(t, "+OK", p.do("SAVE"))
			require.Equal(t, "+OK", p.do("CONFIG", "SET", "appendonly", "no"))
			require.Equal(t, "+OK", p.do("SET", "kept", "v"))
			require.Equal(t, ":1", p.do("WAIT", "1", "0"))
			history := p.s.clusterData().History
			end := prolongRecovery(t, r)
			for range 2 {
				p.s.Close()
				p.start(t, "--maxmemory", "1", "--maxmemory-policy", "allkeys-random")
				poll.Equal(t, ":0", func() string { return p.do("EXISTS", "short") }, "the key expires")
				require.Equal(t, ":0", p.do("EXISTS", "kept"), "the file is older than the replica")
				require.Equal(t, "+OK", p.do("CLIENT", "PAUSE", "1", "WRITE"))
				require.Equal(t, ":0", p.do("PUBLISH", "channel", "m"))
				require.NotContains(t, p.do("KEYS", "*"), "short")
				require.Contains(t, p.do("PFCOUNT", "hll"), "-LOADING")
				require.Contains(t, p.do("PSYNC", "?", "-1"), "-LOADING")
				require.Contains(t, p.dial().findings(), health.Recovering)
				require.Contains(t, p.do("CLUSTER", "SYNCSLOTS", "ESTABLISH", "source", "name", "0", "1"), "-LOADING")
				p.expireAll()
				require.Equal(t, ":3", p.do("DBSIZE"))
				require.Equal(t, history, p.s.clusterData().History)
				require.Equal(t, "+OK", p.do("SAVE"))
			}
			end()
			poll.Equal(t, `$"v"`, func() string { return r.do("GET", "kept") }, "the replica takes over")
		})
	}
}

// What recovery postpones happens when the primary turns out to have everything.
func TestRecoveryPostponesDeletions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startAsyncPair(t, "--repl-ping-replica-period", "3600")
	require.Equal(t, "+OK", p.do("DEBUG", "SET-ACTIVE-EXPIRE", "0"))
	require.Equal(t, "+OK", p.do("SET", "short", "x", "PX", "100"))
	require.Equal(t, "+OK", p.do("SET", "unowned", "x"))
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	require.Equal(t, "+OK", p.do("SAVE"))
	end := prolongRecovery(t, r)
	p.s.Close()
	p.start(t)
	require.Equal(t, "+OK", p.do("CLUSTER", "DELSLOTS", strconv.Itoa(int(slots.Of([]byte("unowned"))))))
	p.s.bus.drop(slots.Full())
	p.awaitCleanupAt(t, "awaitRecovery")
	p.expireAll()
	require.Equal(t, ":2", p.do("DBSIZE"))
	end()
	poll.Until(t, func() bool { return p.do("DBSIZE") == ":0" && r.do("DBSIZE") == ":0" }, "both keys are deleted")
	require.Equal(t, int64(1), p.s.repl.primary.Stats().SyncPartialOK)
}

// Without its position, a primary that is killed after a rewrite would yield to any replica, however old.
func TestRewrittenAOFKeepsPosition(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startAsyncPair(t, "--appendonly", "yes", "--repl-ping-replica-period", "3600")
	require.Equal(t, "+OK", p.do("SET", "k", "v"))
	want := p.s.clusterData()
	defer prolongRecovery(t, r)()
	for range 2 { // the second rewrite happens during recovery
		require.Contains(t, p.do("BGREWRITEAOF"), "+Background")
		poll.Until(t, func() bool {
			info := p.do("INFO", "persistence")
			return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
		}, "the rewrite ends")
		var killed string
		poll.Until(t, func() bool { // old ones may still be disappearing
			killed = t.TempDir()
			return os.CopyFS(killed, os.DirFS(p.s.cfg.String("dir"))) == nil
		}, "the files are copied")
		p.s.Close()
		p.start(t, "--dir", killed)
		got := p.s.clusterData()
		require.Equal(t, want.Offset, got.Offset)
		require.Equal(t, want.History, got.History)
	}
}

func TestFailedHandshakesDoNotRenewData(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startAsyncPair(t)
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "requirepass", "changed"))
	require.Equal(t, ":1", p.do("CLIENT", "KILL", "TYPE", "replica"))
	poll.Until(t, func() bool { return !r.s.repl.link.Up() }, "the link is down")
	cut, accepted := time.Now(), p.s.counters.Accepted.Load()
	poll.Until(t, func() bool { return p.s.counters.Accepted.Load() >= accepted+2 }, "a handshake fails")
	require.LessOrEqual(t, time.Since(cut), r.s.clusterData().Silence)
}

func TestRestartedReplicaIsAsOldAsItsFile(t *testing.T) {
	t.Parallel()
	p, r := startAsyncPair(t)
	require.Equal(t, "+OK", r.do("SAVE"))
	r.s.Close()
	p.s.Close()
	yesterday := time.Now().Add(-24 * time.Hour)
	require.NoError(t, os.Chtimes(r.s.cfg.Path("dbfilename"), yesterday, yesterday))
	r.start(t)
	require.Greater(t, r.s.clusterData().Silence, 23*time.Hour)
}

// An operator stops a shard, and replaces the primary's dump.rdb with that of a standalone server.
func TestRestoreByReplacingTheDump(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, mode := range []string{"auto", "async"} {
		t.Run(mode, func(t *testing.T) { restoreByReplacingTheDump(t, mode) })
	}
}

func restoreByReplacingTheDump(t *testing.T, mode string) {
	t.Parallel()
	source := startNode(t, false, "--dir", t.TempDir())
	require.Equal(t, "+OK", source.dial().do("SET", "restored", "v"))
	require.Equal(t, "+OK", source.dial().do("SAVE"))
	p, r := startShardPair(t, "--cluster-durability", mode)
	require.Equal(t, "+OK", p.do("SET", "replaced", "v"))
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	require.Equal(t, "+OK", r.do("SAVE"))
	r.s.Close()
	p.s.Close()
	require.NoError(t, os.Rename(source.s.cfg.Path("dbfilename"), p.s.cfg.Path("dbfilename")))
	r.start(t)
	p.start(t)
	poll.Until(t, r.s.repl.link.Up, "the replica synchronizes")
	require.Equal(t, ":1", p.do("EXISTS", "restored"))
	require.Equal(t, ":0", p.do("EXISTS", "replaced"))

	// After a crash, the same file is older than the replica's data.
	require.Equal(t, "+OK", p.do("SET", "later", "v"))
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	p.s.Close()
	p.start(t)
	poll.Equal(t, ":1", func() string { return r.do("EXISTS", "later") }, "the replica takes over")
}

// A repair has emptied the primary's last increment, so its data has no replication ID. That is no restore.
func TestRepairedAOFLosesToTheReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startShardPair(t, "--appendonly", "yes")
	require.Equal(t, "+OK", p.do("SET", "early", "v"))
	require.Contains(t, p.do("BGREWRITEAOF"), "+Background")
	poll.Until(t, func() bool {
		info := p.do("INFO", "persistence")
		return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
	}, "the rewrite ends")
	require.Equal(t, "+OK", p.do("SET", "late", "v"))
	p.s.Close()
	r.s.Close()
	increments, err := filepath.Glob(filepath.Join(p.s.cfg.String("dir"), "appendonlydir", "*.incr.aof"))
	require.NoError(t, err)
	require.NoError(t, os.Truncate(increments[len(increments)-1], 0))
	r.start(t)
	p.start(t)
	poll.Equal(t, ":1", func() string { return r.do("EXISTS", "late") }, "the replica takes over")
}

// A primary that was killed has its replica take over while it loads, and then resumes from its files.
func TestFailoverDuringTheLoad(t *testing.T) {
	testrun.Tier2(t)
	if runtime.GOOS != "linux" {
		t.Skip("the lock has no identity without a boot ID")
	}
	t.Parallel()
	for _, appendOnly := range []string{"no", "yes"} {
		t.Run("appendonly="+appendOnly, func(t *testing.T) {
			t.Parallel()
			p, r := startAsyncPair(t, "--appendonly", appendOnly, "--cluster-databases", "2")
			require.Equal(t, "+OK", p.do("SELECT", "1"))
			require.Equal(t, "+OK", p.do("SET", "base", "v"))
			require.Contains(t, p.do("BGREWRITEAOF"), "+Background")
			poll.Until(t, func() bool {
				info := p.do("INFO", "persistence")
				return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
			}, "the rewrite ends")
			require.Equal(t, "+OK", p.do("SAVE"))
			require.Equal(t, "+OK", p.do("SET", "later", "v"))
			require.Equal(t, ":1", p.do("WAIT", "1", "0"))
			poll.Contains(t, "node-lock", func() string {
				text, _ := os.ReadFile(p.s.cfg.Path("cluster-config-file"))
				return string(text)
			})
			p.s.Close()

			p.testNode = startNode(t, false, slices.Concat(p.args, []string{"--key-load-delay", "1000000"})...)
			p.testClient = p.dial()
			require.Equal(t, "+OK", r.do("SELECT", "1"))
			poll.Equal(t, "+OK", func() string { return r.do("SET", "new", "v") }, "the replica takes over")
			require.Equal(t, `$"v"`, r.do("GET", "later"))
			poll.Contains(t, "-MOVED", func() string { return p.do("GET", "new") })
			require.False(t, p.s.life.isLoaded())

			require.Equal(t, "+OK", p.do("CONFIG", "SET", "key-load-delay", "0"))
			require.Equal(t, "+OK", p.do("SELECT", "1"))
			poll.Equal(t, ":3", func() string { return p.do("DBSIZE") }, "the old primary replicates")
			require.Equal(t, int64(1), r.s.repl.primary.Stats().SyncPartialOK)
		})
	}
}

// The backlog of the new primary does not reach back to the files of the old one, which knows that nothing is lost.
func TestFailoverDuringTheLoadRetainsNothing(t *testing.T) {
	testrun.Tier2(t)
	if runtime.GOOS != "linux" {
		t.Skip("the lock has no identity without a boot ID")
	}
	t.Parallel()
	p, r := startAsyncPair(t, "--repl-backlog-size", "16kb")
	require.Equal(t, "+OK", p.do("SET", "base", "v"))
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	require.Equal(t, "+OK", p.do("SAVE"))
	poll.Contains(t, "node-lock", func() string {
		text, _ := os.ReadFile(p.s.cfg.Path("cluster-config-file"))
		return string(text)
	})
	p.s.Close()

	p.testNode = startNode(t, false, slices.Concat(p.args, []string{"--key-load-delay", "10000000"})...)
	p.testClient = p.dial()
	poll.Equal(t, ":1", func() string { return r.do("DEL", "base") }, "the replica takes over")
	for range 64 {
		require.Equal(t, "+OK", r.do("SET", "new", strings.Repeat("v", 64<<10)))
	}
	require.Equal(t, "+OK", r.do("SET", "last", "v"))
	require.False(t, p.s.life.isLoaded())
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "key-load-delay", "0"))
	poll.Equal(t, ":2", func() string { return p.do("DBSIZE") }, "the old primary replicates")
	require.Zero(t, r.s.repl.primary.Stats().SyncPartialOK)
	require.Empty(t, p.s.repl.link.Retained().Dirs())
}

func TestEvictionsOfAReplicaReachTheCluster(t *testing.T) {
	t.Parallel()
	p, r := startAsyncPair(t, "--replica-ignore-maxmemory", "no", "--maxmemory-policy", "allkeys-random")
	require.Equal(t, "+OK", p.do("SET", "k", "v"))
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	require.False(t, r.s.clusterData().Differs)
	require.Equal(t, "+OK", r.do("CONFIG", "SET", "maxmemory", "1"))
	poll.Equal(t, ":0", func() string { return r.do("DBSIZE") }, "the replica evicts")
	require.True(t, r.s.clusterData().Differs)
}
