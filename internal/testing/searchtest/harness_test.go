package searchtest_test

import (
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/server"
)

func TestMain(m *testing.M) {
	testrun.Main(testrun.WithLoops{Tests: testserver.RaceDetection{Tests: m}, Loops: 16}, 4)
}

// node is a server in the test's process. Its methods share one connection.
type node struct {
	Addr, Port, Dir string

	t      testing.TB
	args   []string
	server *server.Server
	conn   *testserver.Conn
}

// startNode starts a node with directives such as "appendonly yes".
func startNode(t testing.TB, directives ...string) *node {
	t.Helper()
	port, err := testserver.FreePort()
	require.NoError(t, err)
	n := &node{t: t, Port: strconv.Itoa(port), Dir: t.TempDir()}
	n.Addr = "127.0.0.1:" + n.Port
	n.args = []string{"--bind", "127.0.0.1", "--port", n.Port, "--dir", n.Dir, "--save", "",
		"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0", "--search-timeout", "60000"}
	for _, d := range directives {
		n.args = append(n.args, strings.Fields("--"+d)...)
	}
	n.start()
	t.Cleanup(n.stop)
	return n
}

func (n *node) start() {
	n.t.Helper()
	cfg := config.New()
	_, err := cfg.Load(n.args, nil)
	require.NoError(n.t, err)
	n.server, err = server.New(server.Options{Config: cfg, Log: redislog.New(redislog.Options{Level: redislog.Warning, Out: io.Discard})})
	require.NoError(n.t, err)
	n.server.Start()
	select {
	case <-n.server.Loaded():
	case <-n.server.Done():
		n.t.Fatal(n.server.Err())
	}
	n.conn = n.dial()
}

// stop stops the node without a final save.
func (n *node) stop() { n.server.Close() }

func (n *node) restart() {
	n.t.Helper()
	n.stop()
	n.start()
}

func (n *node) dial() *testserver.Conn {
	n.t.Helper()
	c, err := testserver.Dial(n.Addr)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { c.Close() })
	return c
}

// Do implements testserver.Node.
func (n *node) Do(args ...string) (testserver.Value, error) { return n.conn.Do(args...) }

// try runs a command whose reply may be an error.
func (n *node) try(args ...string) testserver.Value {
	n.t.Helper()
	require.NoError(n.t, n.conn.Send(args...))
	v, err := n.conn.Receive()
	require.NoError(n.t, err, "%q", args)
	return v
}

// do runs a command that must succeed.
func (n *node) do(args ...string) testserver.Value {
	n.t.Helper()
	v := n.try(args...)
	require.False(n.t, v.IsError(), "%.200q: %s", args, v.Str)
	return v
}

// line is do for the words of a line, followed by more arguments.
func (n *node) line(words string, more ...string) testserver.Value {
	n.t.Helper()
	return n.do(append(strings.Fields(words), more...)...)
}

// info returns a field of a section of INFO.
func (n *node) info(section, field string) string {
	n.t.Helper()
	_, rest, _ := strings.Cut(n.do("INFO", section).Str, "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}
