package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func (n *testNode) awaitExit() {
	n.t.Helper()
	poll.Until(n.t, func() bool { return ended(n.s.Done()) })
}

func TestShutdownNoSaveBeforeScriptIsBusy(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, tc := range []struct {
		name, threshold, timeout, command string
		afterSignal                       bool
	}{
		{"busy later", "300", "1000", "SHUTDOWN NOSAVE", false},
		{"never busy", "0", "0", "SHUTDOWN NOSAVE", false},
		{"after a signal", "0", "1000", "SHUTDOWN NOSAVE NOW", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			n := startNode(t, false, "--busy-reply-threshold", tc.threshold, "--shutdown-timeout", tc.timeout, "--save", "3600 1")
			c := n.dial()
			c.do("SET", "k", "whole")
			c.do("SAVE")
			c.send("EVAL", "redis.call('SET', 'k', 'half') "+endlessScript, "0")
			n.awaitScriptWrite()
			if tc.afterSignal {
				go func() { _ = n.s.Shutdown(ShutdownFlags{}) }()
				poll.Until(t, n.s.ks.GateWanted)
			}
			n.dial().send(strings.Fields(tc.command)...)
			n.awaitExit()
			poll.Until(t, func() bool { return n.s.life.leaving.deadline.Load() == nil })
			require.Equal(t, `$"whole"`, n.again(t, false).dial().do("GET", "k"))
		})
	}
}

// FLUSHALL leaves the RDB file to be written at the end of a command under the global lock.
func TestAbandonedFlushKeepsRDB(t *testing.T) {
	t.Parallel()
	n := startNode(t, true, "--busy-reply-threshold", "0", "--save", "3600 1")
	c := n.dial()
	c.do("SET", "k", "whole")
	c.do("SAVE")
	c.send("EVAL", "redis.call('FLUSHALL') "+endlessScript, "0")
	n.awaitScriptWrite()
	n.dial().send("CONFIG", "RESETSTAT")
	poll.Until(t, n.s.ks.GateWanted)
	n.s.Close()
	require.Equal(t, `$"whole"`, n.again(t, false).dial().do("GET", "k"))
}

func TestWaitingScriptDoesNotSeeAbandonedWrites(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	c := n.dial()
	c.do("CONFIG", "SET", "appendonly", "yes", "busy-reply-threshold", "0")
	c.do("SADD", "a", "whole")
	c.do("WAITAOF", "1", "0", "0")
	// The AOF's snapshot ends with the global lock, which would hold back the second script.
	poll.Until(t, n.s.snaps.Idle)
	c.send("EVAL", "redis.call('DEL', KEYS[1]) "+endlessScript, "1", "a")
	n.awaitScriptWrite()
	const waiting = "redis.call('SET', KEYS[1], 1) return redis.call('SET', 'a', 'was missing', 'NX', 'EX', 1000)"
	n.dial().send("EVAL", waiting, "1", "b")
	n.awaitLongScripts(2)
	before := n.s.repl.Stream.Offset()
	n.s.Close()
	require.Equal(t, before, n.s.repl.Stream.Offset())
}

func TestCloseWhileScriptWaitsForSlotMigration(t *testing.T) {
	n := startNode(t, false)
	holds := &n.s.slotMoves.holds
	holds.Between(nil, slots.Full())
	defer holds.Between(nil, nil)
	n.dial().send("EVAL", "return 1"+strings.Repeat(" ", inlineCompileLimit), "0")
	poll.Until(t, func() bool { return holds.Lot.Blocked.Load() == 1 })
	go n.s.Close()
	n.awaitExit()
}
