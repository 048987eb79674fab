package timeseries_test

import (
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
	"clusternode/server"
)

// patience bounds every wait. Only a failing test reaches it.
const patience = time.Minute

// node is a connection to a server.
type node struct {
	t    testing.TB
	port string
	conn *testserver.Conn
}

var testDirectives = []string{"--save", "", "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"}

// start runs a server in this process.
func start(t testing.TB, directives ...string) *node {
	number, err := testserver.FreePort()
	require.NoError(t, err)
	port, cfg := strconv.Itoa(number), config.New()
	args := append([]string{"--port", port, "--bind", "127.0.0.1", "--dir", t.TempDir(), "--io-threads", "2"}, testDirectives...)
	_, err = cfg.Load(append(args, directives...), strings.NewReader(""))
	require.NoError(t, err)
	s, err := server.New(server.Options{Config: cfg, Log: redislog.New(redislog.Options{Out: io.Discard})})
	require.NoError(t, err)
	s.Start()
	t.Cleanup(func() {
		require.NoError(t, s.Shutdown(server.ShutdownFlags{NoSave: true, Now: true, Force: true}))
		<-s.Done()
	})
	n := node{t: t, port: port}.connect()
	n.awaitInfo("loading", "0")
	return n
}

// connect returns a new connection to the same server.
func (n node) connect() *node {
	var err error
	n.conn, err = testserver.DialWithin(net.JoinHostPort("127.0.0.1", n.port), patience)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { _ = n.conn.Close() })
	return &n
}

// try returns the reply, which may be an error.
func (n *node) try(args ...string) resp.Value {
	n.t.Helper()
	v, err := n.conn.Do(args...)
	require.NoError(n.t, err, "%.40q", args)
	return v
}

func (n *node) do(args ...string) resp.Value {
	n.t.Helper()
	v := n.try(args...)
	require.False(n.t, v.IsError(), "%.40q: %s", args, v.Str)
	return v
}

// run runs commands that semicolons separate, and returns the flattened last reply. Only that may be an error.
func (n *node) run(script string) string {
	n.t.Helper()
	lines := strings.Split(script, ";")
	for _, line := range lines[:len(lines)-1] {
		n.do(strings.Fields(line)...)
	}
	return flatten(n.try(strings.Fields(lines[len(lines)-1])...))
}

// flatten joins all strings and numbers of a reply with spaces.
func flatten(v resp.Value) string {
	text := v.Str
	for _, e := range v.Elems {
		text += " " + flatten(e)
	}
	return strings.TrimSpace(text)
}

func (n *node) info(field string) string { return client.InfoField(n.do("INFO").Str, field) }

func (n *node) awaitInfo(field, want string) {
	n.t.Helper()
	poll.Until(n.t, func() bool { return n.info(field) == want }, field+":"+want)
}
