package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/testing/poll"
)

// The expected replies in this file are those of Redis 7.2.

func TestStorageDirectivesWaitForLoading(t *testing.T) {
	n := startNode(t, !haveLoops, "--enable-protected-configs", "yes")
	<-n.s.Loaded()
	c := n.dial()
	const loading = "-LOADING Redis is loading the dataset in memory"
	for _, state := range []denial{denyLoading, denyAsyncLoading} {
		n.s.deny(state, true)
		require.Equal(t, loading, c.do("CONFIG", "SET", "dir", t.TempDir()))
		require.Equal(t, loading, c.do("CONFIG", "SET", "hz", "x", "APPENDONLY", "yes"))
		require.Contains(t, c.do("CONFIG", "SET", "nonsense", "1", "appendonly", "yes"), "-ERR Unknown option")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "dbfilename", "other.rdb"))
		n.s.deny(state, false)
	}
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "appendonly", "no"))
}

func TestInterruptedWaitsCountAsFailed(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c, waiting := n.dial(), n.dial()
		id := waiting.do("CLIENT", "ID")[1:]
		for _, end := range [][]string{{"CLIENT", "UNBLOCK", id}, {"CLIENT", "UNBLOCK", id, "ERROR"}, {"REPLICAOF", "127.0.0.1", freePort(t)}} {
			waiting.send("BLPOP", "k", "0")
			poll.Equal(t, "1", func() string { return c.infoField("blocked_clients") })
			c.do(end...)
			waiting.read()
		}
		poll.Equal(t, "2", func() string { return c.infoField("total_error_replies") })
		poll.Contains(t, "cmdstat_blpop:calls=3,", func() string { return c.do("INFO", "commandstats") })
		require.Regexp(t, `cmdstat_blpop:calls=3,[^:]*,rejected_calls=0,failed_calls=2\\r`, c.do("INFO", "commandstats"))
		require.Contains(t, c.do("INFO", "errorstats"), `errorstat_UNBLOCKED:count=2\r`)
	})
}

func TestShutdownCallerIsBlocked(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0", "--shutdown-timeout", "1000")
		n.attach()
		c, waiting := n.dial(), n.dial()
		c.do("SET", "unacknowledged", "1")
		id := waiting.do("CLIENT", "ID")[1:]
		waiting.send("SHUTDOWN")
		poll.Until(t, n.s.life.leaving.underWay)
		require.Equal(t, "1", c.infoField("blocked_clients"))
		poll.Contains(t, " flags=bU ", func() string { return c.do("CLIENT", "LIST", "ID", id) })
		require.Equal(t, "+OK", c.do("SHUTDOWN", "ABORT"))
		require.Contains(t, waiting.read(), "-ERR Errors trying to SHUTDOWN")
		require.Equal(t, "0", c.infoField("blocked_clients"))
	})
}

func TestOwnEvictionInvalidatesBeforeTheReply(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		for _, silent := range []bool{false, true} {
			n := start("--maxmemory-policy", "volatile-lru", "--maxmemory-eviction-tenacity", "100")
			c := n.dial()
			c.do("HELLO", "3")
			c.do("CLIENT", "TRACKING", "ON")
			c.do("SET", "k", "v", "EX", "10000")
			c.do("GET", "k")
			if silent {
				c.send("CLIENT", "REPLY", "OFF")
				poll.Contains(t, "cmd=client|reply", func() string { return n.dial().do("CLIENT", "LIST") })
			}
			n.s.memory.working.Store(true) // no eviction in the background
			require.NoError(t, n.s.cfg.Set([]config.Pair{{Name: "maxmemory", Value: "1"}}, true))
			c.send("PING")
			require.Equal(t, `>[$"invalidate" *[$"k"]]`, c.read())
			if silent {
				require.Equal(t, "+OK", c.do("CLIENT", "REPLY", "ON"))
			} else {
				require.Equal(t, "+PONG", c.read())
			}
		}
	})
}

func TestWatchAndSwapWithExpiredKey(t *testing.T) {
	c := startNode(t, !haveLoops).dial()
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	for before, want := range map[string]string{"missing": "*[+PONG]", "live": "(null *)"} {
		c.do("FLUSHALL")
		c.do("SELECT", "1")
		c.do("SET", "k", "v", "PX", "1")
		c.do("DEBUG", "SLEEP", "0.003") // the key has expired afterwards
		c.do("SELECT", "0")
		if before == "live" {
			c.do("SET", "k", "v")
		}
		c.do("WATCH", "k")
		c.do("SWAPDB", "0", "1")
		c.do("MULTI")
		c.do("PING")
		require.Equal(t, want, c.do("EXEC"), before)
	}
}

func TestFunctionLoadChecksHeaderBeforeName(t *testing.T) {
	c := startNode(t, !haveLoops).dial()
	const body = "\nredis.register_function('f', function() end)"
	require.Equal(t, `$"lib"`, c.do("FUNCTION", "LOAD", "REPLACE", "#!lua name=lib"+body))
	require.Equal(t, "-ERR Engine 'js' not found", c.do("FUNCTION", "LOAD", "#!js name=lib"+body))
	require.Equal(t, "-ERR Invalid metadata value given: a=b", c.do("FUNCTION", "LOAD", "#!lua name=lib a=b"+body))
	require.Equal(t, "-ERR Library 'lib' already exists", c.do("FUNCTION", "LOAD", "#!lua name=lib\nsyntax error"))
}

func TestDisableDenyScripts(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		c := start().dial()
		call := func(args ...string) string {
			return c.do(append([]string{"EVAL", "redis.setresp(3) return redis.call(unpack(ARGV))", "0"}, args...)...)
		}
		const forbidden = "-ERR This Redis command is not allowed from script"
		require.Contains(t, call("DEBUG", "SLEEP", "0"), forbidden)
		require.Equal(t, "+OK", c.do("DEBUG", "SET-DISABLE-DENY-SCRIPTS", "1"))
		require.Equal(t, "+OK", call("DEBUG", "SLEEP", "0"))
		require.Equal(t, "+OK", call("CONFIG", "SET", "hz", "11"))
		require.Equal(t, `$"1234567999999999999999999999999999999"`, call("DEBUG", "PROTOCOL", "bignum"))
		require.Equal(t, `$"Some real reply following the attribute"`, call("DEBUG", "PROTOCOL", "attrib"))
		require.Equal(t, c.do("CLIENT", "ID"), call("CLIENT", "ID"))
		require.Contains(t, call("ROLE"), "master")
		require.Equal(t, "*[]", call("LATENCY", "LATEST"))
		for _, args := range [][]string{{"MULTI"}, {"SUBSCRIBE", "c"}, {"EVAL", "return 1", "0"}, {"DEBUG", "RELOAD"}} { // unlike Redis
			require.Contains(t, call(args...), forbidden)
		}
		require.Equal(t, "+OK", c.do("DEBUG", "SET-DISABLE-DENY-SCRIPTS", "0"))
		require.Contains(t, call("DEBUG", "SLEEP", "0"), forbidden)
	})
}

func TestScanDeletesExpiredKeysOfOtherTypes(t *testing.T) {
	c := startNode(t, !haveLoops).dial()
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	c.do("SET", "a", "v", "PX", "1")
	c.do("SET", "b", "v", "PX", "1")
	c.do("DEBUG", "SLEEP", "0.003") // the keys have expired afterwards
	require.Equal(t, `*[$"0" *[]]`, c.do("SCAN", "0", "MATCH", "a*", "TYPE", "hash", "COUNT", "100"))
	require.Equal(t, ":1", c.do("DBSIZE"), "only the key that matches the pattern is deleted")
}

func TestListenersCloseBeforeTheShutdownCaller(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		for _, busy := range []bool{false, true} {
			n := start("--busy-reply-threshold", "1")
			c := n.dial()
			if busy {
				n.dial().send("EVAL", endlessScript, "0")
				poll.Until(t, n.s.scriptBusy)
			}
			c.send("SHUTDOWN", "NOSAVE")
			require.True(t, c.closed())
			require.NoFileExists(t, n.path)
		}
	})
}

func TestCanceledSaveEndsDespiteKeyDelay(t *testing.T) {
	c := startNode(t, !haveLoops, "--rdb-key-save-delay", "1000000000").dial()
	c.do("SET", "k", "v")
	for _, end := range [][]string{{"BGSAVE", "CANCEL"}, {"CONFIG", "SET", "rdb-key-save-delay", "0"}} {
		require.Equal(t, "+Background saving started", c.do("BGSAVE"))
		poll.Equal(t, "1", func() string { return c.infoField("current_save_keys_total") })
		c.do(end...)
		poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
	}
}

func TestLoadingTakesPrecedenceOverBusy(t *testing.T) {
	n := startNode(t, !haveLoops, "--busy-reply-threshold", "1")
	c := n.dial()
	n.dial().send("EVAL", endlessScript, "0")
	poll.Until(t, n.s.scriptBusy)
	require.Contains(t, c.do("GET", "k"), "-BUSY ")
	n.s.deny(denyLoading, true)
	require.Contains(t, c.do("GET", "k"), "-LOADING ")
	require.Contains(t, c.do("INFO"), "-BUSY ")
	require.Equal(t, "+OK", c.do("SCRIPT", "KILL"))
}

func TestNoReplicaMemoryWithoutReplicas(t *testing.T) {
	n := startNode(t, !haveLoops, "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "16384")
	c := n.dial()
	n.attach("listening-port", "7001").nc.Close()
	poll.Equal(t, "0", func() string { return c.infoField("connected_slaves") })
	c.do("SET", "k", strings.Repeat("v", 100_000))
	require.Equal(t, "0", c.infoField("mem_clients_slaves"))
	require.NotEqual(t, "0", c.infoField("mem_replication_backlog"))
}
