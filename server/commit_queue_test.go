package server

import (
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/commit"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// blockApplier makes the next write to {a} a slow command for the replica, until the result is called.
func blockApplier(t *testing.T, r *restartable) (resume func()) {
	poll.Until(t, func() bool { return r.s.bus.node.View().Durability().Receipts && r.s.repl.link.Promised() == 0 }, "an idle member")
	ks, slot := r.s.ks, slots.Of([]byte("{a}"))
	poll.Until(t, func() bool { return ks.TryLock(slot) }, "the lock")
	resume = sync.OnceFunc(func() { ks.Unlock(slot) })
	t.Cleanup(resume)
	return resume
}

// startQueuingPair returns a pair whose replica has acknowledged, but not applied, that b is 3.
func startQueuingPair(t *testing.T) (p, r *restartable, resume func()) {
	p, r = startSyncPair(t)
	resume = blockApplier(t, r)
	require.Equal(t, "+OK", p.do("SET", "{a}", "1"))
	for i := range 3 {
		require.Equal(t, ":"+strconv.Itoa(i+1), p.do("INCR", "b"))
	}
	require.True(t, r.s.clusterData().Unapplied)
	return p, r, resume
}

func readOnReplica(r *restartable, key string) string {
	r.do("READONLY")
	return r.do("GET", key)
}

func TestReceiptsDoNotCountForWait(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r, resume := startQueuingPair(t)
	require.Equal(t, ":0", p.do("WAIT", "1", "1"))
	require.NotEqual(t, "0", infoField(t, r.dial().infoText("replication"), "in_sync_queue_bytes"))
	resume()
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	require.Equal(t, `$"3"`, readOnReplica(r, "b"))
}

func TestReadsOnAReplicaWaitForItsQueue(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r, resume := startQueuingPair(t)
	reader, scanner := r.dial(), r.dial()
	require.Contains(t, reader.do("GET", "b"), "MOVED")
	require.Equal(t, "+OK", reader.do("READONLY"))
	require.Equal(t, "+OK", p.do("SET", "new", "1"))
	reader.send("GET", "b")
	scanner.send("DBSIZE")
	require.True(t, reader.quiet() && scanner.quiet())
	require.Equal(t, "+PONG", r.do("PING"))
	resume()
	require.Equal(t, `$"3"`, reader.read())
	require.Equal(t, p.do("DBSIZE"), scanner.read())
}

func TestBusyReplicaDoesNotWaitForItsQueue(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	poll.Until(t, func() bool { return r.s.bus.node.View().Durability().Receipts }, "a member")
	require.Equal(t, "+OK", r.do("CONFIG", "SET", "busy-reply-threshold", "1"))
	script := r.dial()
	require.Equal(t, "+OK", script.do("READONLY"))
	script.send("EVAL_RO", "while true do end", "1", "{a}")
	poll.Until(t, r.s.scriptBusy, "BUSY")
	require.Equal(t, "+OK", p.do("SET", "{a}", "1"))
	data := r.s.clusterData()
	require.True(t, data.Unapplied && data.ScriptRuns > 0)
	require.Contains(t, r.do("DBSIZE"), "BUSY")
	require.Equal(t, "+OK", r.do("SCRIPT", "KILL"))
	require.Equal(t, p.do("DBSIZE"), r.do("DBSIZE"))
}

func TestReadThatWaitsForTheQueueGetsBusy(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	poll.Until(t, func() bool { return r.s.bus.node.View().Durability().Receipts }, "a member")
	require.Equal(t, "+OK", r.do("CONFIG", "SET", "busy-reply-threshold", "60000"))
	script, reader := r.dial(), r.dial()
	require.Equal(t, "+OK", script.do("READONLY"))
	script.send("EVAL_RO", "while true do end", "1", "{a}")
	var long *longScript
	poll.Until(t, func() bool {
		r.s.scripting.mu.Lock()
		defer r.s.scripting.mu.Unlock()
		for _, long = range r.s.scripting.long {
		}
		return long != nil
	}, "a long script")
	require.Equal(t, "+OK", p.do("SET", "{a}", "1"))
	reader.send("DBSIZE")
	poll.Until(t, func() bool { return strings.Contains(r.do("CLIENT", "LIST"), "qbuf=16 ") }, "a waiting read")
	r.s.markBusy(long)
	require.Contains(t, reader.read(), "BUSY")
	require.Equal(t, "+OK", r.do("SCRIPT", "KILL"))
	require.Equal(t, p.do("DBSIZE"), reader.do("DBSIZE"))
}

func TestReadOnAReplicaWaitsOnlyForEarlierWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r, resume := startQueuingPair(t)
	reader := r.dial()
	reader.raw(encode("READONLY") + encode("GET", "b") + encode("GET", "b"))
	require.Equal(t, "+OK", reader.read())

	slot := slots.Of([]byte("later"))
	poll.Until(t, func() bool { return r.s.ks.TryLock(slot) }, "the lock")
	resumeLater := sync.OnceFunc(func() { r.s.ks.Unlock(slot) })
	defer resumeLater()
	require.Equal(t, "+OK", p.do("SET", "later", "1"))
	require.Equal(t, ":4", p.do("INCR", "b"))
	reader.send("GET", "b")

	resume()
	require.Equal(t, `$"3"`, reader.read())
	require.Equal(t, `$"3"`, reader.read())
	require.True(t, reader.quiet())
	resumeLater()
	require.Equal(t, `$"4"`, reader.read())
}

func TestQueueCountsAsUsedMemory(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const size = 4 << 20
	p, r, _ := startQueuingPair(t)
	used, stored := r.s.usedMemory(), r.s.overBy(0)
	require.Equal(t, "+OK", p.do("SET", "large", strings.Repeat("x", size)))
	require.InDelta(t, used+size, r.s.usedMemory(), size/4)
	require.InDelta(t, size, r.s.uncountedMemory(), size/4)
	require.InDelta(t, stored, r.s.overBy(0), size/4)
}

func TestShutdownServesWritesUntilTheQueueIsApplied(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r, resume := startQueuingPair(t)
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "shutdown-timeout", "600"))
	c := p.dial()
	c.send("SHUTDOWN", "NOSAVE", "FAILOVER")
	poll.Until(t, p.s.life.leaving.underWay, "the shutdown")
	for range 5 {
		require.True(t, c.quiet())
		require.Zero(t, p.s.pause.Until.Load())
	}
	require.Equal(t, ":4", p.do("INCR", "b"))
	resume()
	<-p.s.Done()
	require.Equal(t, `$"4"`, readOnReplica(r, "b"))
}

func TestQueueIsAppliedBeforeAPromotion(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, before := range map[string][]string{
		"connected": {"PING"}, "paused": {"CLIENT", "PAUSE", "600000", "WRITE"}, "killed": {"CLIENT", "KILL", "TYPE", "master"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, r, resume := startQueuingPair(t)
			r.dial().send(before...)
			c := r.dial()
			c.send("CLUSTER", "FAILOVER", "TAKEOVER")
			poll.Until(t, func() bool { return !r.s.busReplica() }, "the takeover")
			require.True(t, c.quiet())
			resume()
			require.Equal(t, "+OK", c.read())
			require.Equal(t, `$"3"`, r.do("GET", "b"))
		})
	}
}

func TestQueueIsAppliedBeforeASave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, save := range []string{"BGSAVE", "SHUTDOWN SAVE"} {
		t.Run(save, func(t *testing.T) {
			t.Parallel()
			p, r, resume := startQueuingPair(t)
			p.s.Close()
			r.dial().send(strings.Fields(save)...)
			poll.Until(t, func() bool { return r.s.snaps.Running() || r.s.pause.Until.Load() != 0 }, "the request")
			resume()
			if save == "BGSAVE" {
				poll.Until(t, r.s.snaps.Idle, "the save")
				r.s.Close()
			}
			<-r.s.Done()
			c := startNode(t, false, "--dir", r.s.cfg.String("dir")).dial()
			poll.Equal(t, `$"3"`, func() string { return c.do("GET", "b") }, "the saved value")
		})
	}
}

func TestNoReceiptsWithAppendfsyncAlways(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	require.Equal(t, "+OK", r.do("CONFIG", "SET", "appendfsync", "always", "appendonly", "yes"))
	<-r.s.aof.Current().Based()
	blockApplier(t, r)
	writer := sendHeld(t, p, []string{"SET", "{a}", "1"})
	require.True(t, writer.quiet())
	require.Equal(t, "+OK", r.do("CONFIG", "SET", "appendfsync", "everysec"))
	require.Equal(t, "+OK", writer.read())
}

func TestCommandFailsInAFullQueue(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	const maxMemory = 64 << 20
	require.Equal(t, "+OK", r.do("CONFIG", "SET", "maxmemory", strconv.Itoa(maxMemory)))
	resume := blockApplier(t, r)
	require.Equal(t, "+OK", p.do("SET", "{a}", "1"))
	p.s.repl.Stream.Append(0, 0, []byte(encode("LPUSH", "b", "x")))
	limit := commit.QueueLimit(maxMemory)
	writer := sendHeld(t, p, []string{"SET", "large", strings.Repeat("x", int(limit)+1<<20)})
	poll.Until(t, func() bool { return r.s.repl.link.Health().QueueFull }, "a full queue")
	require.Contains(t, r.dial().findings(), health.QueueFull)
	require.True(t, writer.quiet())
	require.Less(t, r.s.repl.link.Promised()-r.s.repl.Stream.Offset(), limit+1<<19)

	resume()
	awaitInSync(t, p, "0")
	require.Equal(t, "+OK", writer.read())
	require.Contains(t, r.do("CLUSTER", "FAILOVER", "FORCE"), "not in the in-sync set")
}

func TestClientThatFillsTheQueueWaits(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, _, resume := startQueuingPair(t)
	const maxMemory = 64 << 20
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "maxmemory", strconv.Itoa(maxMemory)))
	writer := sendHeld(t, p, []string{"SET", "large", strings.Repeat("x", int(commit.QueueLimit(maxMemory)/2))}, []string{"INCR", "b"})
	poll.Until(t, func() bool { return p.s.repl.Commits.Offset() == p.s.repl.Stream.Offset() }, "the commit")
	require.Equal(t, `$"3"`, p.do("GET", "b"))
	resume()
	require.Equal(t, "+OK", writer.read())
	require.Equal(t, ":4", writer.read())
}
