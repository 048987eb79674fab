//go:build integration && !race

package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each request asks for at least 400 MiB.
func TestLimitsBoundAReplyWhileItIsBuilt(t *testing.T) {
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

// Each request sends 1,000 MiB to one client.
func TestLimitsBoundTheMessagesOfOneCommand(t *testing.T) {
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
