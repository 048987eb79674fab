package server

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/lostwrites"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// standalone is a node outside a cluster that keeps its port and directory. Close without SHUTDOWN is its crash.
type standalone struct {
	restartable
	port string
}

func startStandalone(t *testing.T, primary *standalone, directives ...string) *standalone {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	n := &standalone{port: strconv.Itoa(port)}
	n.args = append([]string{"--port", n.port, "--bind", "127.0.0.1", "--dir", t.TempDir(),
		"--repl-diskless-sync-delay", "0"}, directives...)
	n.start(t)
	n.hurry()
	if primary != nil {
		n.do("REPLICAOF", "127.0.0.1", primary.port)
		synced(t, primary.testNode, n.testNode)
	}
	return n
}

func (n *standalone) write(t *testing.T, key string, replicas ...*standalone) {
	require.Equal(t, "+OK", n.do("SET", key, "v"))
	for _, r := range replicas {
		synced(t, n.testNode, r.testNode)
	}
}

func (n *standalone) crash(t *testing.T, directives ...string) {
	n.s.Close()
	n.start(t, directives...)
}

func (n *standalone) awaitState(t *testing.T, want lostwrites.State) {
	t.Helper()
	poll.Until(t, func() bool { return n.s.repl.lost.Status().State == want }, "the state of recovery")
	n.s.ks.Gate(func() {})
}

func (n *standalone) shutDown(t *testing.T, f ShutdownFlags) {
	require.NoError(t, n.s.Shutdown(f))
	<-n.s.Done()
}

// startWithLostWrite returns a primary that has saved one key and lost another, and its replica.
func startWithLostWrite(t *testing.T) (p, r *standalone) {
	testrun.Tier2(t)
	t.Parallel()
	p = startStandalone(t, nil)
	r = startStandalone(t, p)
	p.write(t, "saved", r)
	require.Equal(t, "+OK", p.do("SAVE"))
	p.write(t, "lost", r)
	p.crash(t)
	p.awaitState(t, lostwrites.Lost)
	poll.Until(t, func() bool { return r.s.repl.link.Health().Ahead }, "the replica is refused")
	return p, r
}

func TestLostWritesAreReported(t *testing.T) {
	p, r := startWithLostWrite(t)
	for _, write := range [][]string{{"SET", "k", "v"}, {"FLUSHALL"}, {"EVAL", "return redis.call('del', 'k')", "0"}} {
		require.Contains(t, p.do(write...), "READONLY "+errtext.LostWrites)
	}
	require.Equal(t, ":1", p.do("DBSIZE"))
	require.Equal(t, ":2", r.do("DBSIZE"))
	require.Contains(t, p.findings(), health.Recovering)
	require.Contains(t, r.findings(), health.KeepsData)
	require.Equal(t, "failover", p.testNode.info("replication", "crash_recovery"))
	require.Equal(t, "127.0.0.1:"+r.port, p.testNode.info("replication", "crash_recovery_replica"))
	require.Equal(t, "+PONG", p.do("PING"))
	p.do("CLIENT", "SETNAME", "sentinel-01234567-cmd")
	require.Contains(t, p.do("PING"), "-READONLY")
}

func TestLostWritesComeBackFromThePromotedReplica(t *testing.T) {
	p, r := startWithLostWrite(t)
	r.do("REPLICAOF", "NO", "ONE")
	p.do("PUBLISH", "__sentinel__:hello", "m")
	p.shutDown(t, ShutdownFlags{Save: true})
	p.start(t)
	require.Contains(t, p.do("SET", "k", "v"), errtext.LostWrites, "a restart decides nothing")
	p.do("REPLICAOF", "127.0.0.1", r.port)
	synced(t, r.testNode, p.testNode)
	require.Equal(t, ":2", p.do("DBSIZE"))
	require.Equal(t, "0", r.testNode.info("stats", "sync_full"))
	require.Empty(t, p.findings())
}

func TestLostWritesAreGivenUp(t *testing.T) {
	t.Parallel()
	for name, decide := range map[string]func(p, r *standalone) string{
		"on the primary": func(p, _ *standalone) string { return p.do("REPLICAOF", "NO", "ONE") },
		"on the replica": func(p, r *standalone) string { return r.do("REPLICAOF", "127.0.0.1", p.port) },
	} {
		t.Run(name, func(t *testing.T) {
			p, r := startWithLostWrite(t)
			require.Equal(t, "+OK", decide(p, r))
			synced(t, p.testNode, r.testNode)
			p.write(t, "later", r)
			require.Equal(t, ":0", r.do("EXISTS", "lost"))
			require.Equal(t, ":2", r.retainedKeys(t, "no"))
		})
	}
}

func TestReplicaFollowsRestartWithoutLostWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, restart := range map[string]func(t *testing.T, p, r *standalone){
		"SHUTDOWN NOSAVE": func(t *testing.T, p, _ *standalone) {
			p.shutDown(t, ShutdownFlags{NoSave: true})
			p.start(t)
		},
		"cache": func(t *testing.T, p, _ *standalone) {
			p.crash(t, "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru")
		},
		"an earlier dump.rdb of its own": func(t *testing.T, p, r *standalone) {
			path := filepath.Join(p.dir(), "dump.rdb")
			backup, err := os.ReadFile(path)
			require.NoError(t, err)
			p.do("SAVE")
			p.s.Close()
			require.NoError(t, os.WriteFile(path, backup, 0o600))
			p.start(t)
		},
		"a copy of its last dump.rdb": func(t *testing.T, p, _ *standalone) {
			p.s.Close()
			require.NoError(t, os.Chtimes(filepath.Join(p.dir(), "dump.rdb"), time.Time{}, time.Now().Add(time.Second)))
			p.start(t)
		},
		"a removed dump.rdb": func(t *testing.T, p, _ *standalone) {
			p.s.Close()
			require.NoError(t, os.Remove(filepath.Join(p.dir(), "dump.rdb")))
			p.start(t)
		},
		"only messages since the save": func(t *testing.T, p, r *standalone) {
			p.do("SAVE")
			p.do("PUBLISH", "channel", "m")
			synced(t, p.testNode, r.testNode)
			p.crash(t)
			synced(t, p.testNode, r.testNode)
			require.Empty(t, r.findings(), "it has retained nothing")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startStandalone(t, nil)
			r := startStandalone(t, p)
			r.do("CONFIG", "SET", "save", "3600 1")
			p.write(t, "a", r)
			p.do("SAVE")
			p.write(t, "b", r)
			restart(t, p, r)
			synced(t, p.testNode, r.testNode)
			p.write(t, "c", r)
		})
	}
}

func TestEmptyPrimaryWaitsForAllReplicas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p := startStandalone(t, nil)
	behind, ahead := startStandalone(t, p), startStandalone(t, p, "--save", "3600 1")
	chained := startStandalone(t, ahead)
	behind.s.Close()
	p.write(t, "lost", ahead, chained)
	ahead.shutDown(t, ShutdownFlags{})
	p.crash(t)
	behind.start(t, "--replicaof", "127.0.0.1", p.port)
	poll.Contains(t, "LOADING", func() string { return behind.s.repl.link.Health().Failure }, "the first replica waits")
	require.Contains(t, p.do("SET", "k", "v"), "-LOADING")
	require.Contains(t, p.do("EVAL", "return redis.call('set', 'k', 'v')", "0"), "LOADING")
	ahead.start(t, "--replicaof", "127.0.0.1", p.port)
	p.awaitState(t, lostwrites.Lost)
	require.Equal(t, ":1", ahead.do("DBSIZE"))
	require.Equal(t, ":1", chained.do("DBSIZE"))
}

func TestDefaultLogDecidesWhetherWritesAreLost(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p := startStandalone(t, nil, defaultPersistence)
	r := startStandalone(t, p)
	p.write(t, "a", r)
	p.crash(t)
	synced(t, p.testNode, r.testNode)
	require.Equal(t, ":1", p.do("DBSIZE"))

	logs, err := filepath.Glob(filepath.Join(p.dir(), "dump.rdb.*", "*", "*.incr.aof"))
	require.NoError(t, err)
	last := logs[len(logs)-1]
	before, err := os.Stat(last)
	require.NoError(t, err)
	p.write(t, "lost", r)
	p.s.Close()
	require.NoError(t, os.Truncate(last, before.Size()))
	p.start(t)
	p.awaitState(t, lostwrites.Lost)
	require.Equal(t, ":2", r.do("DBSIZE"))
}
