package server

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// luaAwaitGo keeps a script running until a client subscribes to the channel "go".
const luaAwaitGo = " while redis.call('PUBSUB', 'NUMSUB', 'go')[2] == 0 do end "

func (n *testNode) awaitScriptWrite() {
	n.t.Helper()
	poll.Until(n.t, func() bool {
		t := &n.s.scripting
		t.mu.Lock()
		defer t.mu.Unlock()
		return len(t.long) > 0 && t.long[0].state.Load() == scriptUnkillable
	})
}

func TestEndlessScriptCausesNoFailover(t *testing.T) {
	testrun.Tier2(t)
	const nodeTimeout = 3 * time.Second
	nodes := startCluster(t, 3, false, "--cluster-node-timeout", "3000")
	p, c, admin := nodes[0], nodes[0].dial(), nodes[0].dial()
	port, err := testserver.FreePorts(1)
	require.NoError(t, err)
	replica := startNode(t, false, "--port", fmt.Sprint(port), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--cluster-node-timeout", "3000")
	admin.do("CONFIG", "SET", "busy-reply-threshold", "100", "repl-diskless-sync-delay", "0")
	require.NoError(t, testserver.StartReplication(replica, p))
	poll.Equal(t, "+OK", func() string { return c.do("SET", "b", "1") }, "the first write")
	require.Equal(t, ":1", c.do("WAIT", "1", "0"))

	c.send("EVAL", endlessScript, "1", "b")
	poll.Until(t, p.s.scriptBusy)
	p.s.snaps.SaveInBackground(false) // a request for the global lock must not stall the loops
	require.Never(t, func() bool { return !replica.s.busReplica() }, 2*nodeTimeout, 50*time.Millisecond)
	require.NotContains(t, nodes[1].dial().do("CLUSTER", "NODES"), "fail")
	require.Equal(t, "+OK", admin.do("SCRIPT", "KILL"))
	require.Contains(t, c.read(), "killed")
	require.Equal(t, ":2", c.do("INCR", "b"))
	require.Equal(t, ":1", c.do("WAIT", "1", "0"))
}

func TestScriptsStayAtomicThroughSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	const transfer = luaSpin + `local from = redis.call('DECR', '{b}from') spin(ARGV[1]) return from + redis.call('INCR', '{b}to')`
	nodes := startCluster(t, 2, false)
	var acknowledged atomic.Int64
	var done atomic.Bool
	var writers sync.WaitGroup
	stop := func() { done.Store(true); writers.Wait() }
	defer stop()
	for _, args := range []string{"1 {b}from 0", "2 {b}from {b}to 2", "0 0", "0 2"} {
		clients := []*testClient{nodes[0].dial(), nodes[1].dial()}
		writers.Go(func() {
			for at := 0; !done.Load(); time.Sleep(time.Millisecond) {
				if reply := clients[at].do(append([]string{"EVAL", transfer + "--" + args}, strings.Fields(args)...)...); reply == ":0" {
					acknowledged.Add(1)
				} else if at = 1 - at; !assert.Regexp(t, "MOVED|non local key|cluster is down", reply) {
					return
				}
			}
		})
	}
	slot := fmt.Sprint(int(slots.Of([]byte("b"))))
	for round := range 4 {
		source, target, before := nodes[round%2], nodes[1-round%2], acknowledged.Load()
		poll.Until(t, func() bool { return acknowledged.Load() > before+20 })
		admin := source.dial()
		poll.Until(t, func() bool {
			admin.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.s.bus.node.View().MyID())
			return strings.HasPrefix(admin.do("GET", "b"), "-MOVED")
		}, "the slot moves")
	}
	stop()
	require.Equal(t, fmt.Sprintf(`*[$"-%d" $"%[1]d"]`, acknowledged.Load()), nodes[0].dial().do("MGET", "{b}from", "{b}to"))
}

func TestManualFailoverWaitsForScript(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startShardPair(t, "--busy-reply-threshold", "0")
	poll.Equal(t, "+OK", func() string { return p.do("SET", "a", "0") }, "the first write")
	require.Equal(t, ":1", p.do("WAIT", "1", "0"))
	c := p.dial()
	c.send("EVAL", "redis.call('INCR', 'a')"+luaAwaitGo+"return redis.call('INCR', 'b')", "0")
	p.awaitScriptWrite()
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER"))
	poll.Until(t, p.s.ks.GateWanted)
	p.do("SUBSCRIBE", "go")
	require.Equal(t, ":1", c.read())
	poll.Equal(t, `$"1"`, func() string { return r.do("GET", "a") }, "the replica serves")
	require.Equal(t, `$"1"`, r.do("GET", "b"))
}

func TestScriptFinishesWhenClusterGoesDown(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	c, admin := n.dial(), n.dial()
	admin.do("CONFIG", "SET", "busy-reply-threshold", "0")
	c.send("EVAL", "redis.call('INCR', 'a')"+luaAwaitGo+"return redis.call('INCR', 'a') + redis.call('INCR', 'b')", "0")
	n.awaitScriptWrite()
	require.Equal(t, "+OK", admin.do("CLUSTER", "DELSLOTS", "0"))
	poll.Until(t, func() bool { return n.s.table.Load().Down() })
	admin.do("SUBSCRIBE", "go")
	require.Equal(t, ":3", c.read())
}

func TestLongScriptDoesNotDelayEarlierPublish(t *testing.T) {
	t.Parallel()
	if !haveLoops {
		t.Skip("requires event loops")
	}
	nodes := startCluster(t, 2, false)
	subscriber, c := nodes[1].dial(), nodes[0].dial()
	subscriber.do("SUBSCRIBE", "news")
	c.raw(encode("PUBLISH", "news", "early") + encode("EVAL", endlessScript, "0"))
	require.Contains(t, subscriber.read(), "early")
}

// A transaction with CLUSTER commands suspends the bus, but not while it runs or waits for a script.
func TestScriptInClusterTransactionKeepsBusRunning(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false)[0]
	other, c, admin := n.dial(), n.dial(), n.dial()
	admin.do("CONFIG", "SET", "busy-reply-threshold", "0")
	busRuns := func() {
		t.Helper()
		var done atomic.Bool
		go func() { n.s.bus.node.Hold()(); done.Store(true) }() // queues like a bus message
		poll.Until(t, done.Load, "the bus handles a message")
	}
	other.send("EVAL", endlessScript, "1", "k")
	n.awaitLongScripts(1)
	c.do("MULTI")
	c.do("CLUSTER", "SAVECONFIG")
	c.do("EVAL", endlessScript+" -- in MULTI", "0")
	c.do("CLUSTER", "SAVECONFIG")
	c.send("EXEC")
	poll.Until(t, func() bool { return n.s.ks.Locked(slots.Of([]byte("k")) - 1) }, "the transaction waits for the slot")
	busRuns()
	require.Equal(t, "+OK", admin.do("SCRIPT", "KILL"))
	require.Contains(t, other.read(), "killed")
	n.awaitLongScripts(1)
	busRuns()
	require.Equal(t, "+OK", admin.do("SCRIPT", "KILL"))
	require.Regexp(t, `^\*\[\+OK -ERR Script killed.* \+OK\]$`, c.read())
}
