package server

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

const (
	endlessScript = "while true do pcall(function() while true do end end) end"
	// luaSpin defines spin(ms), which keeps a script running for that long.
	luaSpin = `local function spin(ms) local t = os.clock() while os.clock() - t < ms / 1000 do end end `
)

func (n *testNode) awaitLongScripts(count int) {
	n.t.Helper()
	poll.Until(n.t, func() bool {
		n.s.scripting.mu.Lock()
		defer n.s.scripting.mu.Unlock()
		return len(n.s.scripting.long) == count
	})
}

// A request for the global lock waits for a long transaction without stalling the node.
func TestGlobalLockWaitsBesideLongCommand(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--io-threads", "1")
		c, saver, other := n.dial(), n.dial(), n.dial()
		c.makeLong()
		c.do("CONFIG", "SET", "slowlog-log-slower-than", "-1")
		// The transaction ends with SLOWLOG LEN, which is made to wait for this mutex.
		var hold sync.Mutex
		hold.Lock()
		spec := n.s.lookUp([][]byte{[]byte("slowlog"), []byte("len")})
		handler := spec.Handler
		spec.Handler = func(x *core.Ctx) {
			hold.Lock()
			defer hold.Unlock()
			handler(x)
		}
		for _, l := range n.s.loops { // orders the assignment before the loop's next command
			n.s.onLoop(nil, l, func() {})
		}
		c.raw(encode("MULTI") + strings.Repeat(encode("BITCOUNT", "{x}long"), counts) + encode("SLOWLOG", "LEN") + encode("EXEC"))
		probe := n.s.ks.NewExecutor("test")
		poll.Until(t, func() bool {
			probe.Enter()
			defer probe.Leave()
			return !probe.TryExclusive(func() {})
		})
		saver.send("BGSAVE")
		poll.Until(t, n.s.ks.GateWanted)
		require.Equal(t, "+OK", other.do("SET", "other", "1"))
		hold.Unlock()
		require.Equal(t, "+Background saving started", saver.read())
	})
}

func TestEndlessScriptIsBusyAndKillable(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--io-threads", "1", "--busy-reply-threshold", "50")
		c, reader, scripter, admin := n.dial(), n.dial(), n.dial(), n.dial()
		require.Contains(t, admin.do("SCRIPT", "KILL"), "-NOTBUSY")
		for _, first := range []string{"", "", "", "", "redis.call('KEYS', '*') ", "redis.call('INFO') "} {
			c.raw(encode("ECHO", "before") + encode("EVAL", first+endlessScript, "1", "k") + encode("ECHO", "after"))
			n.awaitLongScripts(1)
			reader.send("GET", "k")
			scripter.send("EVAL", "return 1", "0")
			require.Contains(t, reader.read(), "-BUSY")
			require.Contains(t, scripter.read(), "-BUSY")
			for _, line := range []string{"PING", "FLUSHALL", "INFO", "SHUTDOWN", "FUNCTION KILL"} {
				require.Contains(t, admin.do(strings.Fields(line)...), "You can only call SCRIPT KILL", line)
			}
			require.Equal(t, "+OK", admin.do("SCRIPT", "KILL"))
			require.Equal(t, "+PONG", admin.do("PING"))
			require.Equal(t, `$"before"`, c.read())
			require.Contains(t, c.read(), "-ERR Script killed by user")
			require.Equal(t, `$"after"`, c.read())
		}
		// A pooled worker publishes its counters after it has replied.
		poll.Contains(t, "calls=12,", func() string { return n.info("commandstats", "cmdstat_echo") }, "every ECHO is counted")
	})
}

func TestFunctionInTransactionIsKillable(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--busy-reply-threshold", "0")
		c, saver, admin := n.dial(), n.dial(), n.dial()
		c.do("MULTI")
		c.do("FLUSHALL")
		c.do("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('spin', function() "+endlessScript+" end)")
		c.do("FCALL", "spin", "0", "argument")
		c.send("EXEC")
		n.awaitLongScripts(1)
		saver.send("BGSAVE")
		poll.Until(t, n.s.ks.GateWanted)
		require.Contains(t, admin.do("FUNCTION", "STATS"), `$"name" $"spin" $"command" *[$"FCALL" $"spin" $"0" $"argument"]`)
		require.Equal(t, "+OK", admin.do("FUNCTION", "KILL"))
		require.Contains(t, c.read(), `*[+OK $"l" -ERR Script killed by user`)
		require.Equal(t, "+Background saving started", saver.read())
	})
}

// Neither the AOF nor a snapshot that was waiting may get half of a script.
func TestShutdownDiscardsUnkillableScript(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--appendonly", "yes", "--busy-reply-threshold", "10")
		<-n.s.Loaded()
		c, admin := n.dial(), n.dial()
		c.do("SET", "k", "whole")
		c.do("SAVE")
		c.send("EVAL", "redis.call('SET', 'k', 'half') "+endlessScript, "0")
		poll.Until(t, func() bool {
			n.s.scripting.mu.Lock()
			defer n.s.scripting.mu.Unlock()
			return n.s.scriptBusy() && n.s.scripting.long[0].state.Load() == scriptUnkillable
		})
		n.s.snaps.SaveInBackground(false)
		poll.Until(t, n.s.ks.GateWanted)
		require.Contains(t, admin.do("SCRIPT", "KILL"), "-UNKILLABLE")
		admin.send("SHUTDOWN", "NOSAVE")
		<-n.s.Done()
		for _, aof := range []string{"no", "yes"} {
			require.Equal(t, `$"whole"`, n.again(t, false, "--appendonly", aof).dial().do("GET", "k"))
		}
	})
}

func TestScriptsOnDifferentSlotsRunInParallel(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	admin, clients := n.dial(), []*testClient{n.dial(), n.dial()}
	admin.do("CONFIG", "SET", "busy-reply-threshold", "0")
	for i, c := range clients {
		c.send("EVAL", endlessScript, "1", fmt.Sprint(i))
	}
	n.awaitLongScripts(2)
	require.Equal(t, ":1", admin.do("EVAL", "return redis.call('INCR', KEYS[1])", "1", "third"))
	for range clients {
		require.Equal(t, "+OK", admin.do("SCRIPT", "KILL"))
	}
	for _, c := range clients {
		require.Contains(t, c.read(), "killed")
	}
}

// Loading new data waits for a running script, so SCRIPT KILL must not be refused with LOADING.
func TestScriptIsKillableWhileLoadingWaits(t *testing.T) {
	t.Parallel()
	n := startNode(t, false, "--appendonly", "yes", "--busy-reply-threshold", "0")
	<-n.s.Loaded()
	c, loader, admin := n.dial(), n.dial(), n.dial()
	c.send("EVAL", endlessScript, "0")
	n.awaitLongScripts(1)
	loader.send("DEBUG", "LOADAOF")
	poll.Until(t, func() bool { return strings.HasPrefix(admin.do("GET", "k"), "-LOADING") }, "the node is loading")
	require.Contains(t, admin.do("FUNCTION", "STATS"), "running_script")
	require.Equal(t, "+OK", admin.do("SCRIPT", "KILL"))
	require.Contains(t, c.read(), "killed")
	require.Equal(t, "+OK", loader.read())
}
