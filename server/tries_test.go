package server

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func startLoops(t *testing.T, loops string) *testNode {
	if !haveLoops {
		t.Skip("needs event loops")
	}
	t.Parallel()
	return startNode(t, false, "--io-threads", loops)
}

// offloadedSoFar is commands_offloaded, read without a command.
func (n *testNode) offloadedSoFar() int64 { return (&collector{s: n.s}).Totals().Offloaded }

func TestShortScansStayOnTheLoop(t *testing.T) {
	n := startLoops(t, "2")
	c := n.dial()
	c.do("DEBUG", "POPULATE", "1000")
	before := n.offloadedSoFar()
	require.Len(t, c.value("SCAN", "0", "COUNT", "1000").Elems[1].Elems, 1000)
	require.Len(t, c.value("SCAN", "0", "COUNT", "100000", "MATCH", "*99", "TYPE", "string").Elems[1].Elems, 10)
	require.Len(t, c.value("KEYS", "*").Elems, 1000)
	require.Len(t, c.value("KEYS", "key:7").Elems, 1)
	require.Contains(t, c.do("RANDOMKEY"), "key:")
	require.Equal(t, before, n.offloadedSoFar())

	long := strings.Repeat("k", loopScanBytes)
	c.do("SET", long, "v")
	before = n.offloadedSoFar()
	require.Len(t, c.value("KEYS", "*").Elems, 1001)
	require.Equal(t, before+1, n.offloadedSoFar())
}

// loopScanBytes is a key length that no scan handles on an event loop.
const loopScanBytes = 2 << 20

// A command that gives up replies, counts and appears in MONITOR once, and its loop goes on.
func TestScanOfBusySlotIsOffloaded(t *testing.T) {
	n := startLoops(t, "1")
	c, other, monitor := n.dial(), n.dial(), n.dial()
	for _, command := range [][]string{{"SCAN", "0"}, {"KEYS", "*"}, {"KEYS", "a"}, {"RANDOMKEY"}} {
		c.do("FLUSHALL")
		c.do("SET", "a", "1")
		if command[0] != "RANDOMKEY" {
			c.do("SET", "b", "1") // in an earlier slot
		}
		want := c.do(command...)
		c.do("CONFIG", "RESETSTAT")
		monitor.do("MONITOR")
		slot := n.slotOf("a")
		poll.Until(t, func() bool { return n.s.ks.TryLock(slot) })
		c.raw(encode("ECHO", "before") + encode(command...) + encode("ECHO", "after"))
		poll.Until(t, func() bool { return n.offloadedSoFar() == 1 })
		require.Equal(t, "+PONG", other.do("PING"))
		n.s.ks.Unlock(slot)
		require.Equal(t, []string{`$"before"`, want, `$"after"`}, []string{c.read(), c.read(), c.read()})
		for _, name := range []string{"before", "PING", command[0], "after"} {
			require.Contains(t, monitor.read(), name)
		}
		require.Equal(t, "+RESET", monitor.do("RESET"))
		require.Contains(t, c.value("INFO", "commandstats").Str, "cmdstat_"+strings.ToLower(command[0])+":calls=1,")
	}
}

func TestScanOnLoopReplicatesExpirations(t *testing.T) {
	n := startLoops(t, "1")
	c := n.dial()
	c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	for _, command := range [][]string{{"SCAN", "0"}, {"RANDOMKEY"}} {
		c.do("SET", "a", "1", "PX", "1")
		time.Sleep(5 * time.Millisecond)
		stream := n.listenToStream()
		require.NotContains(t, c.do(command...), `"a"`)
		require.Equal(t, ":0", c.do("DBSIZE"))
		require.Contains(t, stream(), "DEL a")
	}
}

func TestScanSeesStableKeysOnceDuringWrites(t *testing.T) {
	testrun.Tier2(t)
	n := startLoops(t, "2")
	c, writer := n.dial(), n.dial()
	const each = 3000
	c.do("DEBUG", "POPULATE", fmt.Sprint(each), "stable")
	c.do("DEBUG", "POPULATE", fmt.Sprint(each), "stable{t}")
	var stop atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := 0; !stop.Load(); i++ {
			writer.do("MSET", fmt.Sprint("{t}", i), "v", fmt.Sprint(i), "v")
			writer.do("DEL", fmt.Sprint("{t}", i/2), fmt.Sprint(i/2))
		}
	}()
	defer func() { stop.Store(true); <-done }()
	for _, count := range []string{"1", "10", "1000"} {
		seen := map[string]bool{}
		for cursor, more := "0", true; more; more = cursor != "0" {
			reply := c.value("SCAN", cursor, "COUNT", count, "MATCH", "stable*")
			cursor = reply.Elems[0].Str
			for _, key := range reply.Elems[1].Elems {
				require.False(t, seen[key.Str], key.Str)
				seen[key.Str] = true
			}
		}
		require.Len(t, seen, 2*each)
	}
}

// INFO has the same fields and counts whether it runs on the only loop or asks several.
func TestInfoOnTheLoop(t *testing.T) {
	one := startLoops(t, "1")
	two := startNode(t, false, "--io-threads", "2")
	var fields [2][]string
	for i, n := range []*testNode{one, two} {
		c, other := n.dial(), n.dial()
		c.do("SET", "a", "1")
		other.do("GET", "a")
		other.do("INCR", "a", "b")
		for _, section := range []string{"server", "memory", "replication", "keyspace"} {
			require.Contains(t, strings.ToLower(c.value("INFO", section).Str), "# "+section)
		}
		require.Zero(t, n.offloadedSoFar())
		for range 2 { // the second one reuses the sums of the first
			text := c.value("INFO", "all").Str
			require.Contains(t, text, "keyspace_hits:1\r\n")
			require.Contains(t, text, "cmdstat_get:calls=1,")
			require.Contains(t, text, "errorstat_ERR:count=1\r\n")
			require.Contains(t, text, "latency_percentiles_usec_get:p50=")
			fields[i] = nil
			for line := range strings.Lines(text) {
				name, _, _ := strings.Cut(line, ":")
				fields[i] = append(fields[i], name)
			}
		}
		for _, section := range []string{"clients", "persistence", "stats", "cpu", "latencystats"} {
			require.Contains(t, c.value("INFO", section).Str, ":")
		}
		require.Equal(t, 2, strings.Count(c.value("CLIENT", "LIST").Str, "\n"))
		require.Equal(t, int64(8*i), n.offloadedSoFar())
	}
	require.Equal(t, fields[0], fields[1])
}

func TestFlushOfSmallDatabase(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--hash-max-listpack-entries", "0")
		c, watcher, bystander := n.dial(), n.dial(), n.dial()
		for range 2 {
			c.do("DEBUG", "POPULATE", "3000", "{t}")
			c.do("SET", "volatile", "v", "EX", "1000")
			c.do("HSET", "tree", "f", "v")
			c.do("HEXPIRE", "tree", "1000", "FIELDS", "1", "f")
			c.do("XADD", "stream", "*", "f", "v")
			watcher.do("WATCH", "tree")
			bystander.do("WATCH", "missing")
			part := n.s.ks.Part(0, 0)
			require.Equal(t, "+OK", c.do("FLUSHALL"))
			require.Same(t, part, n.s.ks.Part(0, 0))
			m := n.s.ks.Memory()
			require.Zero(t, m.Keys+m.EntryBytes+m.TableBytes)
			require.Zero(t, n.s.ks.Expires(0))
			require.Empty(t, c.value("KEYS", "*").Elems)
			watcher.do("MULTI")
			require.True(t, watcher.value("EXEC").Null)
			bystander.do("MULTI")
			require.False(t, bystander.value("EXEC").Null)
		}
	})
}

// Clients notice no difference between a database that is emptied in place and one that is replaced.
func TestFlushOfAnySize(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		for keys, inPlace := range map[string]bool{"10": true, "5000": false} {
			n := start()
			c, watcher, popper, reader, cache := n.dial(), n.dial(), n.dial(), n.dial(), n.resp3()
			c.do("DEBUG", "POPULATE", keys)
			c.do("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM")
			watcher.do("WATCH", "key:1")
			n.blocks(popper, "BLPOP", "list", "0")
			n.blocks(reader, "XREADGROUP", "GROUP", "group", "me", "BLOCK", "0", "STREAMS", "stream", ">")
			cache.do("CLIENT", "TRACKING", "ON")
			cache.do("GET", "key:2")
			stream, part := n.listenToStream(), n.s.ks.Part(0, 0)

			for _, line := range []string{"MULTI", "STRLEN key:3", "FLUSHALL", "INCR key:3"} {
				c.doLine(line)
			}
			require.Equal(t, "*[:7 +OK :1]", c.do("EXEC"))
			require.Equal(t, inPlace, part == n.s.ks.Part(0, 0))
			require.Equal(t, `*[$"key:3"]`, c.do("KEYS", "*"))
			require.Subset(t, stream(), []string{"FLUSHALL", "INCR key:3"})
			watcher.do("MULTI")
			require.True(t, watcher.value("EXEC").Null)
			require.Regexp(t, "^-(NOGROUP|UNBLOCKED)", reader.read())
			require.Equal(t, `>[$"invalidate" (null _)]`, cache.read())
			c.do("RPUSH", "list", "a")
			require.Equal(t, `*[$"list" $"a"]`, popper.read())
		}
	})
}
