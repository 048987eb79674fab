package server

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/netx/sendq"
	"clusternode/internal/testing/poll"
)

// quiet reports whether the loop's poll finds nothing for a while: a socket
// that stays ready would make the loop spin.
func (l *loop) quiet() bool {
	var events [8]unix.EpollEvent
	for range 10 {
		if n, err := unix.EpollWait(l.ep, events[:], 0); n > 0 || err != nil {
			return false
		}
		time.Sleep(time.Millisecond)
	}
	return true
}

// TestGoneWhileItsCommandRuns: a client leaves while a pooled worker runs its
// command. Its socket must not keep the loop busy, and is closed at the end.
func TestGoneWhileItsCommandRuns(t *testing.T) {
	for name, leave := range map[string]func(c *testClient){
		"closes":     func(c *testClient) { require.NoError(t, c.nc.Close()) },
		"ends input": func(c *testClient) { c.endInput() },
	} {
		t.Run(name, func(t *testing.T) {
			n := startNode(t, false, "--io-threads", "1")
			c := n.dial()
			require.Equal(t, "+PONG", c.do("PING"))
			n.s.pause.Begin(time.Now().UnixMilli(), math.MaxInt64, true)
			c.send("MEMORY", "DOCTOR") // offloaded, then held back by the pause
			poll.Until(t, func() bool { return n.s.pause.Blocked.Load() == 1 })
			leave(c)
			poll.Until(t, n.s.loops[0].quiet)
			require.EqualValues(t, 1, n.s.counters.Clients.Load())
			n.s.pause.End()
			poll.Until(t, func() bool { return n.s.counters.Clients.Load() == 0 })
		})
	}
}

// One more word would cost every connection 128 bytes, in the next size class of Go's allocator.
func TestConnectionFitsItsSizeClass(t *testing.T) {
	const sizeClass, header = 1152, 8
	require.LessOrEqual(t, int(unsafe.Sizeof(sock{})), sizeClass-header)
}

// TestGoneWithUnreadReplies: closing with a full output buffer.
func TestGoneWithUnreadReplies(t *testing.T) {
	n := startNode(t, false, "--io-threads", "1")
	c := n.dial()
	require.Equal(t, "+OK", c.do("SET", "k", strings.Repeat("v", 1_000_000)))
	c.raw(strings.Repeat(encode("GET", "k"), 10))
	poll.Until(t, func() bool { return n.unsentBytes() > 0 })
	require.NoError(t, c.nc.Close())
	poll.Until(t, func() bool { return n.s.counters.Clients.Load() == 0 && n.unsentBytes() == 0 })
	poll.Until(t, n.s.loops[0].quiet)
}

// TestRepliesOfOneRound: what clients send while the loop is busy is served in one
// round, whose replies go out together. Everybody gets his, also who leaves.
func TestRepliesOfOneRound(t *testing.T) {
	n := startNode(t, false, "--io-threads", "1")
	long := strings.Repeat("v", 3*sendq.MinChunk)
	var clients []*testClient
	for range 6 {
		c := n.dial()
		require.Equal(t, "+OK", c.do("SET", "long", long))
		clients = append(clients, c)
	}
	listener, setter, quitter, leaver, reader, publisher := clients[0], clients[1], clients[2], clients[3], clients[4], clients[5]
	require.Equal(t, `*[$"subscribe" $"news" :1]`, listener.do("SUBSCRIBE", "news"))
	busy, free := make(chan struct{}), make(chan struct{})
	n.s.loops[0].post(message{kind: messageCall, call: func() { close(busy); <-free }})
	<-busy
	setter.raw(encode("SET", "k", "1") + encode("INCR", "k"))
	quitter.send("QUIT")
	leaver.send("PING")
	leaver.endInput()
	reader.raw(encode("PING") + encode("GET", "long") + encode("PING"))
	publisher.send("PUBLISH", "news", "hello")
	listener.send("PING")
	close(free)
	require.Equal(t, "+OK", setter.read())
	require.Equal(t, ":2", setter.read())
	require.Equal(t, "+OK", quitter.read())
	require.True(t, quitter.closed())
	require.Equal(t, "+PONG", leaver.read())
	require.True(t, leaver.closed())
	require.Equal(t, "+PONG", reader.read())
	require.Equal(t, fmt.Sprintf("$%q", long), reader.read())
	require.Equal(t, "+PONG", reader.read())
	require.Equal(t, ":1", publisher.read())
	require.ElementsMatch(t, []string{`*[$"message" $"news" $"hello"]`, `*[$"pong" $""]`}, []string{listener.read(), listener.read()})
	poll.Until(t, func() bool { return n.s.counters.Clients.Load() == 4 && n.unsentBytes() == 0 })
	poll.Until(t, n.s.loops[0].quiet)
}
