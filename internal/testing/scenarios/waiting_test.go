//go:build oracle

package scenarios

import (
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// waiting lets a new client wait for keys.
func (n *node) waiting(keys ...string) *testserver.Conn {
	n.t.Helper()
	before := n.infoNumber("blocked_clients")
	c := n.conn()
	require.NoError(n.t, c.Send(append(append([]string{"BLPOP"}, keys...), "0")...))
	n.until("one more client that waits", func() bool { return n.infoNumber("blocked_clients") == before+1 })
	return c
}

// TestOldestIsServedFirst: who waits for several keys has his turn like others.
func TestOldestIsServedFirst(t *testing.T) {
	t.Parallel()
	forPairs(t, []string{"clusternode>clusternode", "redis>redis"}, func(t *testing.T, p pair) {
		n := start(t, p.primary)
		for range 20 {
			first, second := n.waiting("high", "low"), n.waiting("high")
			n.do("RPUSH", "high", "1")
			v, err := first.Receive()
			require.NoError(t, err)
			require.Equal(t, `*[$"high" $"1"]`, v.String())
			n.do("RPUSH", "high", "2", "3")
			v, err = second.Receive()
			require.NoError(t, err)
			require.Equal(t, `*[$"high" $"2"]`, v.String())
			require.Equal(t, "3", n.text("LPOP", "high"))
		}
	})
}

// TestIdleAfterAWait: the time in which a client waits for a key is none in which it is idle. So it is in Redis 7.0, unless
// its look for idle clients falls between the push and the reply: then the client is closed, and the element is lost.
func TestIdleAfterAWait(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := start(t, bin, "--timeout", "3")
		c := n.waiting("jobs")
		time.Sleep(4 * time.Second)
		n.do("RPUSH", "jobs", "1")
		_, err := c.Receive()
		require.NoError(t, err)
		time.Sleep(1500 * time.Millisecond)
		v, err := c.Do("PING")
		require.NoError(t, err)
		require.Equal(t, "PONG", v.Str)
	})
}

// TestGoneWhileItWaits: a client that waits has sent much more behind that, and is gone. What comes is for others.
func TestGoneWhileItWaits(t *testing.T) {
	t.Parallel()
	forPairs(t, []string{"clusternode>clusternode", "redis>redis"}, func(t *testing.T, p pair) {
		n := start(t, p.primary)
		c := n.waiting("jobs")
		require.NoError(t, c.Send("SET", "key", strings.Repeat("x", 200<<10)))
		require.NoError(t, c.Close())
		n.await("blocked_clients", "0")
		n.do("RPUSH", "jobs", "1")
		require.Equal(t, "1", n.text("LLEN", "jobs"))
	})
}

// TestServedAndGone: clients go in the moment in which they are served. Nothing of them stays in the queues of their other keys.
func TestServedAndGone(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		n := start(t, bin)
		for range 50 {
			c := n.waiting("a", "b")
			go func() { _ = c.Close() }()
			n.do("RPUSH", "a", "1")
			n.do("DEL", "a")
			n.await("blocked_clients", "0")
		}
		n.await("total_blocking_keys", "0")
	})
}
