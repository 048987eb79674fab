package server

import (
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/outlimit"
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

// Each request asks for at least 400 MiB.
func TestLimitsBoundAReplyWhileItIsBuilt(t *testing.T) {
	slow(t)
	requests := map[string]string{
		"MGET":           encode(append([]string{"MGET"}, repeated(400, "k")...)...),
		"offloaded MGET": encode(append([]string{"MGET"}, repeated(manyArgs+1, "k")...)...),
		"EXEC":           encode("MULTI") + strings.Repeat(encode("GET", "k"), 400) + encode("EXEC"),
		"HMGET":          encode(append([]string{"HMGET", "hash"}, repeated(400, "f")...)...),
		"HRANDFIELD":     encode("HRANDFIELD", "hash", "-80000000", "WITHVALUES"),
		"SRANDMEMBER":    encode("SRANDMEMBER", "set", "-80000000"),
		"ZRANDMEMBER":    encode("ZRANDMEMBER", "zset", "-80000000"),
		"SORT":           encode(append([]string{"SORT", "list", "ALPHA"}, repeated(400, "GET", "*")...)...),
		"XREAD":          encode(slices.Concat([]string{"XREAD", "STREAMS"}, repeated(400, "stream"), repeated(400, "0"))...),
		"COMMAND DOCS":   encode("MULTI") + strings.Repeat(encode("COMMAND", "DOCS"), 2000) + encode("EXEC"),
		"script":         encode("EVAL", "local v, t = redis.call('GET', 'k'), {} for i = 1, 400 do t[i] = v end return t", "0"),
	}
	for counter, directive := range map[string][]string{
		"client_output_buffer_limit_disconnections": {"--client-output-buffer-limit", "normal 2mb 0 0"},
		"evicted_clients": {"--maxmemory-clients", "4mb"},
	} {
		onEachPath(t, func(t *testing.T, n *testNode) {
			c := n.dial()
			c.do("SET", "k", mebibyte)
			c.do("HSET", "hash", "f", mebibyte)
			c.do("SADD", "set", "member")
			c.do("ZADD", "zset", "1", mebibyte)
			c.do("RPUSH", "list", "k")
			c.do("XADD", "stream", "*", "f", mebibyte)
			for name, request := range requests {
				require.Less(t, allocatedBy(func() {
					c := n.dial()
					c.raw(request + encode("SET", "later", "1"))
					c.requireCutOff(name)
				}), uint64(48), name)
			}
			require.Equal(t, ":0", c.do("EXISTS", "later"))
			require.Equal(t, "11", n.info("stats", counter))
		}, directive...)
	}
}

func TestCommandsCompleteAfterTheirReplyIsDropped(t *testing.T) {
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
	slow(t)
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

// Each request sends 1,000 MiB to one client.
func TestLimitsBoundTheMessagesOfOneCommand(t *testing.T) {
	slow(t)
	script := func(call string) []string {
		return []string{"EVAL", "for i = 1, 1000 do redis.call(" + call + ") end", "0", mebibyte}
	}
	patterns := []string{"PSUBSCRIBE"}
	for i := range 1000 {
		patterns = append(patterns, "news"+strings.Repeat("*", i))
	}
	onEachPath(t, func(t *testing.T, n *testNode) {
		for name, c := range map[string]struct{ listen, send []string }{
			"script":   {[]string{"SUBSCRIBE", "news"}, script("'PUBLISH', 'news', ARGV[1]")},
			"patterns": {patterns, []string{"PUBLISH", "news", mebibyte}},
		} {
			listener, sender := n.dial(), n.dial()
			listener.send(c.listen...)
			for range c.listen[1:] {
				listener.read()
			}
			require.Less(t, allocatedBy(func() {
				sender.do(c.send...)
				require.True(t, listener.closed(), name)
			}), uint64(256), name)
		}
		require.Equal(t, "2", n.info("stats", "client_output_buffer_limit_disconnections"))
	}, "--client-output-buffer-limit", "pubsub 2mb 0 0")
}

// Each script produces 400 MiB of messages.
func TestMessagesForACutOffClientAreNotEncoded(t *testing.T) {
	slow(t)
	onEachPath(t, func(t *testing.T, n *testNode) {
		publishToSelf := func(messages string) {
			c := n.dial()
			c.do("HELLO", "3")
			c.do("SUBSCRIBE", "news"+messages)
			c.send("EVAL", "for i = 1, ARGV[2] do redis.call('PUBLISH', 'news' .. ARGV[2], ARGV[1]) end", "0", mebibyte, messages)
			c.requireCutOff("own subscription")
		}
		publishToSelf("20") // Fills the buffer pools, so that the result does not depend on earlier tests.
		require.Less(t, allocatedBy(func() { publishToSelf("400") }), uint64(48))

		monitor := n.dial()
		monitor.do("MONITOR")
		require.Less(t, allocatedBy(func() {
			n.dial().do("EVAL", "for i = 1, 400 do redis.call('EXISTS', ARGV[1]) end", "0", mebibyte)
		}), uint64(128))
		monitor.requireCutOff("MONITOR")
	}, "--client-output-buffer-limit", "normal 2mb 0 0 pubsub 2mb 0 0")
}

func TestPushesToTheOwnClientAreBounded(t *testing.T) {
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
