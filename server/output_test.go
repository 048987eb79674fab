package server

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// skip reads and discards n bytes of replies.
func (c *testClient) skip(n int) {
	c.t.Helper()
	_, err := io.CopyN(io.Discard, c.in, int64(n))
	require.NoError(c.t, err)
}

func bulkSize(n int) int { return len(fmt.Sprintf("$%d\r\n\r\n", n)) + n }

// Clients such as redis-py write a whole pipeline before they read.
func TestPipelineWrittenBeforeReading(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPorts(t, func(t *testing.T, start func(...string) *testNode) {
		c := start().dial()
		const gets, size = 10_000, 10_000
		key := strings.Repeat("k", 500)
		c.do("SET", key, strings.Repeat("v", size))
		pipeline := strings.Repeat(encode("GET", key), gets)
		c.raw(pipeline + encode("QUIT") + pipeline)
		c.skip(gets * bulkSize(size))
		require.Equal(t, "+OK", c.read())
	})
}

func TestProxyDeliversRepliesDespiteInputAfterQuit(t *testing.T) {
	if !haveLoops {
		t.Skip("without event loops, another goroutine reads the socket")
	}
	t.Parallel()
	n := startWithProxy(t, func(directives ...string) *testNode { return startNode(t, false, directives...) })
	form(t, testserver.Shards(1), n)
	poll.Until(t, func() bool { return !n.s.table.Load().Closed(1) })
	c := n.dial()
	const size = 500_000
	c.do("SETRANGE", "k", fmt.Sprint(size-1), "x")
	c.raw(encode("GET", "k") + encode("QUIT") + strings.Repeat("PING\r\n", 4000)) // one TCP segment
	replies, err := io.ReadAll(c.in)
	require.NoError(t, err)
	require.Equal(t, bulkSize(size)+len("+OK\r\n"), len(replies))
}

func TestLargeRepliesHaveNoDefaultLimit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	size := times(40<<20, 1<<20)
	n.dial().do("SETRANGE", "k", fmt.Sprint(size-1), "x")
	var clients []*testClient
	for range 8 {
		c := n.dial()
		c.send("GET", "k")
		c.skip(1)
		clients = append(clients, c)
	}
	for _, c := range clients {
		c.skip(bulkSize(size) - 1)
	}
}

// The hard limit applies even if the socket could take the output at once.
func TestHardOutputLimitStopsOneReply(t *testing.T) {
	onBothPorts(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--client-output-buffer-limit", "normal 30kb 0 0 pubsub 30kb 0 0")
		c, subscriber := n.dial(), n.dial()
		value := strings.Repeat("v", 60_000)
		subscriber.do("SUBSCRIBE", "news")
		c.do("PUBLISH", "news", value)
		c.do("SET", "k", value)
		require.Len(t, c.do("GETRANGE", "k", "1", "20000"), 20_003)
		c.send("GET", "k")
		for _, c := range []*testClient{c, subscriber} {
			_, err := c.in.ReadByte()
			require.ErrorIs(t, err, io.EOF)
		}
		require.Equal(t, "2", n.info("stats", "client_output_buffer_limit_disconnections"))
	})
}

func TestBlockedClientIsReadUpToTheQueryLimit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPorts(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--client-query-buffer-limit", "4mb")
		c, other := n.dial(), n.dial()
		pop, set := encode("BLPOP", "list", "0"), encode("SET", "k", strings.Repeat("v", 10_000))
		c.raw(pop + strings.Repeat(set, 300))
		other.do("RPUSH", "list", "a")
		require.Equal(t, `*[$"list" $"a"]`, c.read())
		c.skip(300 * len("+OK\r\n"))
		_, _ = io.WriteString(c.nc, pop+strings.Repeat(set, 500)) // may fail when the server closes
		require.True(t, c.closed())
		require.Equal(t, "1", n.info("stats", "client_query_buffer_limit_disconnections"))
	})
}

// Large messages that wait for a slow subscriber must not be overwritten by later ones.
func TestLargeMessagesToSlowSubscriberStayIntact(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPorts(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		for _, proto := range []string{"2", "3"} {
			c, subscriber := n.dial(), n.dial()
			subscriber.do("HELLO", proto)
			subscriber.do("SUBSCRIBE", proto)
			message := func(i int) string { return strings.Repeat(fmt.Sprint(i), 400_000) }
			for i := range 8 {
				c.do("PUBLISH", proto, message(i))
			}
			for i := range 8 {
				require.True(t, strings.Contains(subscriber.read(), message(i)), "message %d", i)
			}
		}
	})
}
