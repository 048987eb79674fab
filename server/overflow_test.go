package server

import (
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/outlimit"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

var mebibyte = strings.Repeat("v", 1<<20)

// allocatedBy returns the MiB that the process allocates during f. The test must not be parallel.
func allocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return (after.TotalAlloc - before.TotalAlloc) >> 20
}

// onEachPath is onBothPaths for a test that measures allocations.
func onEachPath(t *testing.T, f func(t *testing.T, n *testNode), directives ...string) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2)) // Each processor has its own pooled buffers.
	if haveLoops {
		t.Run("loops", func(t *testing.T) { f(t, startNode(t, false, directives...)) })
	}
	t.Run("goroutines", func(t *testing.T) { f(t, startNode(t, true, directives...)) })
}

func repeated(n int, words ...string) []string { return slices.Repeat(words, n) }

// requireCutOff checks that the server closes the connection after at most some status replies.
func (c *testClient) requireCutOff(what string) {
	c.t.Helper()
	rest, _ := io.ReadAll(c.in) // unread input turns the close into a reset
	require.NotContains(c.t, string(rest), "*", what)
	require.True(c.t, c.closed(), what)
}

func TestCommandsCompleteAfterTheirReplyIsDropped(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPorts(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--client-output-buffer-limit", "normal 1500kb 0 0")
		c, other := n.dial(), n.dial()
		other.do("SET", "k", mebibyte)
		other.do("RPUSH", "list", mebibyte, mebibyte, "last")
		other.do("ZADD", "zset", "1", mebibyte, "2", "last")
		other.do("SADD", "set", mebibyte)
		c.do("HELLO", "3")
		c.raw(encode("MULTI") + encode("MGET", "k", "k") + encode("BLPOP", "list", "0") + encode("LMPOP", "1", "list", "LEFT") +
			encode("BZPOPMIN", "zset", "0") + encode("SUNION", "set", "set") + encode("KEYS", "*") + encode("SPOP", "set") +
			encode("EVAL", "return redis.call('SET', 'length', #redis.call('MGET', 'k', 'k', 'k')[3])", "0") + encode("EXEC"))
		c.requireCutOff("EXEC")
		require.Equal(t, `*[$"last"]`, other.do("LRANGE", "list", "0", "-1"))
		require.Equal(t, `*[$"last"]`, other.do("ZRANGE", "zset", "0", "-1"))
		require.Equal(t, ":0", other.do("EXISTS", "set"))
		require.Equal(t, `$"1048576"`, other.do("GET", "length"))

		blocked := n.dial()
		n.blocks(blocked, "BLMPOP", "0", "1", "queue", "LEFT", "COUNT", "3")
		require.Equal(t, ":4", other.do("RPUSH", "queue", mebibyte, mebibyte, mebibyte, "last"))
		blocked.requireCutOff("BLMPOP")
		require.Equal(t, `*[$"last"]`, other.do("LRANGE", "queue", "0", "-1"))
		require.Equal(t, "2", n.info("stats", "client_output_buffer_limit_disconnections"))
	})
}

func TestOutputWithinTheLimitsIsComplete(t *testing.T) {
	testrun.Tier2(t)
	onEachPath(t, func(t *testing.T, n *testNode) {
		c := n.dial()
		c.do("SET", "k", mebibyte)
		require.Less(t, allocatedBy(func() {
			c.send("CLIENT", "REPLY", "SKIP")
			c.send(append([]string{"MGET"}, repeated(400, "k")...)...)
			require.Equal(t, "+PONG", c.do("PING"))
		}), uint64(16))

		c.do("CLIENT", "NO-EVICT", "ON")
		c.send(append([]string{"MGET"}, repeated(70, "k")...)...) // the buffer moves, and is released while it is sent
		c.skip(len("*70\r\n"))
		for range 70 {
			require.True(t, c.read() == `$"`+mebibyte+`"`)
		}
	}, "--client-output-buffer-limit", "normal 71mb 0 0", "--maxmemory-clients", "4mb")
}

func TestClientBlockedOnAReplicaHasItsOwnLimits(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, port := startPort(t, false)
	replica := startNode(t, false, "--replicaof", "127.0.0.1", port, "--client-output-buffer-limit", "normal 3mb 0 0")
	synced(t, primary, replica)
	c, within, beyond, silent := primary.dial(), replica.dial(), replica.dial(), replica.dial()
	replica.blocks(within, "XREAD", "BLOCK", "0", "STREAMS", "s", "0")
	replica.blocks(beyond, "XREAD", "BLOCK", "0", "STREAMS", "s", "s", "0", "0")
	silent.send("CLIENT", "REPLY", "SKIP")
	replica.blocks(silent, "XREAD", "BLOCK", "0", "STREAMS", "s", "s", "0", "0")
	c.do("XADD", "s", "1-1", "f", mebibyte, "g", mebibyte)
	within.send("PING")
	require.True(t, within.read() == c.do("XREAD", "STREAMS", "s", "0"))
	require.Equal(t, "+PONG", within.read())
	beyond.requireCutOff("XREAD")
	require.Equal(t, "+PONG", silent.do("PING"))
}

func TestTransactionThatTurnsRepliesOnIsCompleteOrCutOff(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--client-output-buffer-limit", "normal 3mb 0 0")
		n.dial().do("SET", "k", mebibyte+mebibyte)
		off, get, on := encode("CLIENT", "REPLY", "OFF"), encode("GET", "k"), encode("CLIENT", "REPLY", "ON")
		c := n.dial()
		c.raw(off + encode("MULTI") + get + on + encode("EXEC") + encode("PING"))
		require.True(t, c.read() == `*[$"`+mebibyte+mebibyte+`" +OK]`)
		require.Equal(t, "+PONG", c.read())

		c.raw(off + encode("MULTI") + get + get + encode("EXEC") + on)
		require.Equal(t, "+OK", c.read(), "a reply that stays off has no limit")

		c.raw(encode("MULTI") + off + get + get + on + encode("EXEC"))
		c.requireCutOff("EXEC")
	})
}

func TestPushesToTheOwnClientAreBounded(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--client-output-buffer-limit", "normal 2mb 0 0")
	w, c := n.s.newWorker("test", nil), &conn{s: n.s, owner: new(stream)}
	defer w.x.Close()
	c.owner.(*stream).box.Ring = func() {}
	w.current = c
	for range 100 {
		w.push(c, []byte(mebibyte))
	}
	require.Len(t, w.outbox.own, outlimit.SocketBytes+2<<20)
	require.True(t, c.overflowed())
}

// Redis 7.2 gives the same counts.
func TestErrorStatsKeepOnlyShortCodes(t *testing.T) {
	n := startNode(t, false)
	c := n.dial()
	for _, text := range []string{"WORD", strings.Repeat("A", 30) + " x", strings.Repeat("B", 31) + " x"} {
		c.do("EVAL", "return {err = ARGV[1]}", "0", text)
	}
	require.Equal(t, `$"# Errorstats\r\nerrorstat_`+strings.Repeat("A", 30)+`:count=1\r\nerrorstat_ERR:count=2\r\n"`, c.do("INFO", "errorstats"))
}

func TestIdleWorkerKeepsNoLargeRequest(t *testing.T) {
	n := startNode(t, false)
	w := n.s.newWorker("test", nil)
	defer w.x.Close()
	args := slices.Repeat([][]byte{[]byte("EXISTS")}, 10_000)
	w.cx.Bind(n.s.lookUp(args), args, 0)
	w.w.Error("ERR " + mebibyte)
	w.announce()
	require.Nil(t, w.cx.Args)
	require.Zero(t, cap(w.cx.Keys))
	require.Empty(t, w.w.LastError)
}

// TestCutOffByAnotherWorker has the cases of overflow_memory_test.go that involve several goroutines, small enough for -race.
func TestCutOffByAnotherWorker(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onEachPath(t, func(t *testing.T, n *testNode) {
		c, subscriber, monitor := n.dial(), n.dial(), n.dial()
		c.do("SET", "k", mebibyte)
		subscriber.do("SUBSCRIBE", "news")
		monitor.do("MONITOR")
		c.do("EVAL", "for i = 1, 16 do redis.call('PUBLISH', 'news', ARGV[1]) end", "0", mebibyte)
		c.send(append([]string{"MGET"}, repeated(manyArgs+1, "k")...)...)
		poll.Equal(t, "3", func() string { return n.info("stats", "client_output_buffer_limit_disconnections") })
	}, "--client-output-buffer-limit", "normal 2mb 0 0 pubsub 2mb 0 0")
}
