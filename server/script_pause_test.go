package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/pausing"
	"clusternode/internal/testing/poll"
)

// Paused scripts must not fill the worker pool, nor run after their client has left.
func TestPausedSlowScriptsWaitLikeOtherCommands(t *testing.T) {
	t.Parallel()
	const slow = luaSpin + "spin(5) return redis.call('INCR', 'k')"
	n := startNode(t, false)
	admin := n.dial()
	require.Equal(t, ":1", admin.do("EVAL", slow, "0"))
	n.s.scripting.cache.ByBody([]byte(slow)).LongRuns.Store(slowAfter)
	admin.do("CLIENT", "PAUSE", "1000000", "WRITE")
	var clients []*testClient
	for range maxLong + 1 {
		c := n.dial()
		c.send("EVAL", slow, "0")
		clients = append(clients, c)
	}
	poll.Until(t, func() bool { return n.s.pause.Blocked.Load() == maxLong+1 })
	require.Equal(t, `*[$"k"]`, admin.do("KEYS", "*"))
	for _, c := range clients[1:] {
		c.nc.Close()
	}
	poll.Until(t, func() bool { return n.s.pause.Blocked.Load() == 1 })
	admin.do("CLIENT", "UNPAUSE")
	require.Equal(t, ":2", clients[0].read())
}

func TestPauseHoldsFunctionReplacedAfterQueueing(t *testing.T) {
	n := startNode(t, false)
	c, admin := n.dial(), n.dial()
	admin.do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function{function_name='f', callback=function() end, flags={'no-writes'}}")
	c.do("MULTI")
	c.do("FCALL", "f", "0")
	admin.do("FUNCTION", "LOAD", "REPLACE", "#!lua name=l\nredis.register_function('f', function() return redis.call('INCR', 'k') end)")
	admin.do("CLIENT", "PAUSE", "1000000", "WRITE")
	c.send("EXEC")
	poll.Until(t, func() bool { return n.s.pause.Blocked.Load() == 1 || admin.do("EXISTS", "k") == ":1" })
	require.Equal(t, ":0", admin.do("EXISTS", "k"))
	admin.do("CLIENT", "UNPAUSE")
	require.Equal(t, "*[:1]", c.read())
}

// Tools compare replication offsets after CLIENT PAUSE, so no write may follow its reply.
func TestClientPauseWaitsForScript(t *testing.T) {
	n := startNode(t, false, "--busy-reply-threshold", "0")
	c, admin := n.dial(), n.dial()
	c.send("EVAL", luaAwaitGo+"return redis.call('INCR', 'k')", "0")
	n.awaitLongScripts(1)
	admin.send("CLIENT", "PAUSE", "1000000", "WRITE")
	poll.Until(t, func() bool { return n.s.ks.GateWanted() || n.s.pause.Wanted(pausing.ForClient) })
	require.False(t, n.s.pause.Wanted(pausing.ForClient))
	n.dial().do("SUBSCRIBE", "go")
	require.Equal(t, "+OK", admin.read())
	require.Equal(t, `$"1"`, admin.do("GET", "k"))
}
