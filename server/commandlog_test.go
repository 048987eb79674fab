package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommandlog(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--commandlog-request-larger-than", "1000", "--commandlog-reply-larger-than", "1000", "--slowlog-entry-max-string-len", "5")
		c, big := n.dial(), strings.Repeat("v", 1000)
		c.raw(encode("SET", "a", "1") + encode("SET", "k", big) + encode("GET", "a") + encode("GET", "k"))
		for range 4 {
			c.read()
		}
		require.Regexp(t, `^\*\[\*\[:0 :\d+ :1029 \*\[\$"SET" \$"k" \$"vvvvv\.\.\. \(995 more bytes\)"\] \S+ \$""\]\]$`, c.do("COMMANDLOG", "GET", "-1", "large-request"))
		require.Regexp(t, `^\*\[\*\[:0 :\d+ :1009 \*\[\$"GET" \$"k"\] \S+ \$""\]\]$`, c.do("COMMANDLOG", "GET", "-1", "LARGE-REPLY"))
		require.Equal(t, ":1000", c.do("EVAL", "return #redis.call('GET', KEYS[1])", "1", "k"))
		require.Equal(t, ":1", c.do("COMMANDLOG", "LEN", "large-reply"), "a reply to a script is not sent")

		c.do("AUTH", big)
		require.NotContains(t, c.do("COMMANDLOG", "GET", "1", "large-request"), "$\"AUTH\" $\"vvv")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "commandlog-request-larger-than", "-1", "commandlog-execution-slower-than", "0"))
		require.Equal(t, "+OK", c.do("COMMANDLOG", "RESET", "large-request"))
		c.do("SET", "k", big)
		require.Equal(t, ":0", c.do("COMMANDLOG", "LEN", "large-request"))
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "slowlog-log-slower-than", "-1"))
		require.NotEqual(t, ":0", c.do("COMMANDLOG", "LEN", "slow"))
		require.Equal(t, c.do("SLOWLOG", "GET", "-1"), c.do("COMMANDLOG", "GET", "-1", "slow"))
	})
}

func TestHotkeys(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		c := start().dial()
		require.Equal(t, "+OK", c.do("HOTKEYS", "START", "METRICS", "1", "NET", "COUNT", "2"))
		c.raw(encode("SET", "a", "hello") + encode("SET", "a", "hello") + encode("GET", "c") + encode("MULTI") + encode("SET", "b", "hello") + encode("EXEC"))
		for range 6 {
			c.read()
		}
		require.Equal(t, "1", infoField(t, c.infoText("hotkeys"), "hotkeys-tracking-active"))
		require.Equal(t, "+OK", c.do("HOTKEYS", "STOP"))
		c.do("SET", "a", "hello")
		require.Contains(t, c.do("HOTKEYS", "GET"), `$"total-net-bytes" :133 $"by-net-bytes" *[$"a" :72 $"b" :36]`)
		require.Equal(t, "0", infoField(t, c.infoText("hotkeys"), "hotkeys-tracking-active"))
		require.Equal(t, "+OK", c.do("HOTKEYS", "RESET"))
		require.NotContains(t, c.infoText("hotkeys"), "hotkeys-")
	})
}

func TestScriptShow(t *testing.T) {
	t.Parallel()
	c := startNode(t, false).dial()
	const sha = "E0E1F9FABFC9D4800C877A703B823AC0578FF8DB"
	require.Equal(t, "-NOSCRIPT No matching script.", c.do("SCRIPT", "SHOW", sha))
	c.do("EVAL", "return 1", "0")
	require.Equal(t, `$"return 1"`, c.do("SCRIPT", "SHOW", sha))
}
