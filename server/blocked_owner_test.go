package server

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// A command may cause a message for its own client and then block.
func TestBlockingCommandKeepsItsOwnMessages(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		for _, extraKeys := range []int{0, manyArgs} { // the second command is offloaded
			n := start("--io-threads", "1")
			c, other := n.dial(), n.dial()
			c.do("HELLO", "3")
			c.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
			c.do("SET", "k", "v", "PX", "1")
			c.do("CONFIG", "SET", "notify-keyspace-events", "Ex")
			c.do("SUBSCRIBE", "__keyevent@0__:expired")
			time.Sleep(5 * time.Millisecond)
			c.send(strings.Fields("BLPOP k " + strings.Repeat("missing ", extraKeys) + "0")...)
			poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 })
			require.Equal(t, "*[]", other.do("KEYS", "*"))
			require.Equal(t, "+PONG", other.do("PING"))
			require.Equal(t, "+PONG", other.do("PING"))
			require.Contains(t, c.read(), "__keyevent@0__:expired")
		}
	})
}

// Once a pooled worker has queued a wait, the event loop may end it and resume the client.
func TestOffloadedWaitReleasesItsClient(t *testing.T) {
	w, c := newConn(t, &memory{limit: 1 << 30})
	w.s.repl.Stream.Begin(1 << 20)
	w.feed(c, []byte(encode("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")))
	var args [][]byte
	for word := range strings.FieldsSeq("XREADGROUP GROUP g new NOACK BLOCK 0 STREAMS s >") {
		args = append(args, []byte(word))
	}
	spec := w.s.env.Table.Lookup(args[0])
	c.parked, w.current = parkOffload, c
	w.cx.Bind(spec, args, 0)
	w.collectSlots(c, spec)
	w.lock(c, spec)
	w.cx.BindParts()
	over := w.run(c, spec, args)
	wrote := c.wrote
	w.unlock()
	w.s.stopWaiting(c)
	require.False(t, over)
	require.Equal(t, wrote, c.wrote)
	require.Equal(t, w.s.repl.Stream.Offset(), wrote, "WAIT must cover the new consumer")
}

// A client may disconnect while another loop retries its command, which reads its state.
func TestDisconnectWaitsForARetriedCommand(t *testing.T) {
	w, c := newConn(t, &memory{limit: 1 << 30})
	w.feed(c, []byte(encode("CLIENT", "TRACKING", "on")+encode("XREAD", "BLOCK", "0", "STREAMS", "s", "$")))
	b := c.block.Load()
	b.state.Store(blockRunning)
	released := make(chan struct{})
	go func() {
		defer close(released)
		w.s.release(c)
	}()
	awaitStack(t, t.Name(), `\.claim\(`)
	mode := c.track.Mode()
	b.state.Store(blockWaiting)
	<-released
	require.NotZero(t, mode)
}

// Checking the slot of a blocked client must not make the worker's next reply depend on the lease.
func TestKeylessCommandAfterLeaseLossWithBlockedClient(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, !haveLoops)
	s, popper, admin := nodes[0].s, nodes[0].dial(), nodes[0].dial()
	poll.Equal(t, "+OK", func() string { return popper.do("SET", "b", "v") }, "the first write")
	popper.send("BLPOP", "{b}list", "0")
	poll.Until(t, func() bool { return s.clients.blocked.Load() == 1 })
	b := s.clients.byID.blockedClient()
	w := s.pool.get()
	refusal := w.routeWaiting(b, b.slots[0])
	s.pool.put(w)
	require.Empty(t, refusal)
	nodes[1].s.Close()
	nodes[2].s.Close()
	require.NoError(t, s.cfg.Set([]config.Pair{{Name: "cluster-node-timeout", Value: "200"}}, true))
	require.Contains(t, popper.read(), "-CLUSTERDOWN")
	poll.Until(t, func() bool { return s.bus.node.Leased() <= 0 }, "the lease expires")
	require.Contains(t, admin.do("INFO", "cluster"), "cluster_enabled:1")
}

// blockedClient returns the wait of a blocked client.
func (t *clientIDs) blockedClient() *blocking {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, c := range t.m {
		if b := c.block.Load(); b != nil {
			return b
		}
	}
	return nil
}

// A client that waits for keys of several slots is served after the push has given its lock back.
func TestDeferredClientsWaitForAPause(t *testing.T) {
	for _, firstLeaves := range []bool{false, true} {
		n := startNode(t, false)
		first, second, pusher, admin := n.dial(), n.dial(), n.dial(), n.dial()
		id := first.do("CLIENT", "ID")[1:]
		first.send("BLPOP", "other", "list", "0")
		poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 1 })
		second.send("BLPOP", "list", "0")
		poll.Until(t, func() bool { return n.s.clients.blocked.Load() == 2 })
		slot := n.slotOf("other")
		poll.Until(t, func() bool { return n.s.ks.TryLock(slot) })
		pusher.send("RPUSH", "list", "a", "b")
		poll.Until(t, func() bool { return admin.do("LLEN", "list") == ":2" })
		paused := admin.do("CLIENT", "PAUSE", "3600000", "WRITE")
		n.s.ks.Unlock(slot)
		require.Equal(t, "+OK", paused)
		require.Equal(t, ":2", pusher.read())
		require.Equal(t, ":2", admin.do("LLEN", "list"))

		if firstLeaves {
			require.Equal(t, ":1", admin.do("CLIENT", "UNBLOCK", id))
		}
		require.Equal(t, "+OK", admin.do("CLIENT", "UNPAUSE"))
		if firstLeaves {
			require.Equal(t, `*[$"list" $"a"]`, second.read())
		} else {
			require.Equal(t, `*[$"list" $"a"]`, first.read())
			require.Equal(t, `*[$"list" $"b"]`, second.read())
		}
	}
}
