package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestClientCapaRedirect(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		p, n := newFakePrimary(t), start()
		redirect := "-REDIRECT 127.0.0.1:" + p.port()
		c, blocked := n.dial(), n.dial()
		require.Equal(t, "+OK", c.do("CLIENT", "CAPA", "nosuch", "REDIRECT"))
		require.Equal(t, "+OK", c.do("SET", "k", "v"))
		blocked.do("CLIENT", "CAPA", "redirect")
		blocked.send("BLPOP", "list", "0")
		poll.Equal(t, "1", func() string { return infoField(t, c.infoText("clients"), "blocked_clients") }, "the client is blocked")
		c.do("MULTI")
		require.Equal(t, "+QUEUED", c.do("SET", "k", "w"))

		plain := n.follow(p)
		require.Equal(t, redirect, blocked.read())
		require.Equal(t, redirect, c.do("EXEC"))
		c.raw(encode("GET", "k") + encode("SET", "k", "w") + encode("PING"))
		require.Equal(t, []string{redirect, redirect, "+PONG"}, []string{c.read(), c.read(), c.read()})
		require.Equal(t, "+OK", c.do("READONLY"))
		require.Equal(t, `$"v"`, c.do("GET", "k"))
		require.Equal(t, redirect, c.do("DEL", "k"))
		require.Equal(t, `$"v"`, plain.do("GET", "k"))
		require.Contains(t, plain.do("DEL", "k"), "-READONLY")
	})
}
