package server

import (
	"bufio"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/redcon"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
	"clusternode/resp"
)

// onBothPaths runs a test with event loops and with goroutines, at the same time, when the caller has returned.
func onBothPaths(t *testing.T, f func(t *testing.T, start func(directives ...string) *testNode)) {
	for _, goroutines := range []bool{false, true} {
		if !goroutines && !haveLoops {
			continue
		}
		t.Run(map[bool]string{false: "loops", true: "goroutines"}[goroutines], func(t *testing.T) {
			// The race detector, which runs with -short, has most to find where each connection is a goroutine.
			if goroutines && haveLoops && !testing.Short() {
				testrun.Tier2(t)
			}
			t.Parallel()
			f(t, func(directives ...string) *testNode { return startNode(t, goroutines, directives...) })
		})
	}
}

// times is how often a test does something: fewer times with -short, as the race detector runs, which makes each ten times as long.
func times(all, short int) int {
	if testing.Short() {
		return short
	}
	return all
}

// repeats is the number of repetitions in a usual run or in `make soak`.
var repeats = testrun.Count

// testNode is a server on a unix socket.
type testNode struct {
	t     testing.TB
	s     *Server
	path  string
	proxy string // the address that dial uses instead, if any
}

func startNode(t testing.TB, goroutines bool, directives ...string) *testNode {
	return startNodeOn(t, nil, goroutines, directives...)
}

// defaultPersistence among the directives starts a node without save "".
const defaultPersistence = "--default-persistence"

// startNodeOn starts a node with files of its own; nil: the system's.
func startNodeOn(t testing.TB, files vfs.FS, goroutines bool, directives ...string) *testNode {
	path := filepath.Join(t.TempDir(), "s")
	cfg := config.New()
	args := []string{"--port", "0", "--unixsocket", path, "--enable-debug-command", "yes", "--io-threads", "2"}
	if at := slices.Index(directives, defaultPersistence); at >= 0 {
		directives = slices.Delete(slices.Clone(directives), at, at+1)
	} else {
		args = append(args, "--save", "")
	}
	_, err := cfg.Load(slices.Concat(args, []string{"--dir", t.TempDir()}, directives), strings.NewReader(""))
	require.NoError(t, err)
	s, err := New(Options{Config: cfg, Log: redislog.New(redislog.Options{Level: redislog.Warning, Out: testWriter{t}}), Goroutines: goroutines, FS: files})
	require.NoError(t, err)
	s.Start()
	// A parallel test keeps its cleanup functions until all tests end. OnceFunc drops the server, which each collection would scan.
	t.Cleanup(sync.OnceFunc(s.Close))
	return &testNode{t: t, s: s, path: path}
}

// testWriter brings log lines into the test's output.
type testWriter struct{ t testing.TB }

func (w testWriter) Write(b []byte) (int, error) {
	w.t.Log(strings.TrimRight(string(b), "\n"))
	return len(b), nil
}

// testClient is one connection.
type testClient struct {
	t    testing.TB
	nc   *testserver.Patient
	in   *bufio.Reader
	node *testNode // of a proxy client
}

func (n *testNode) dial() *testClient {
	if n.proxy != "" {
		return n.dialProxy()
	}
	conn, err := net.Dial("unix", n.path)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { conn.Close() })
	nc := &testserver.Patient{Conn: conn, Wait: time.Minute}
	return &testClient{t: n.t, nc: nc, in: bufio.NewReader(nc)}
}

func encode(args ...string) string {
	out := redcon.AppendArray(nil, len(args))
	for _, a := range args {
		out = redcon.AppendBulkString(out, a)
	}
	return string(out)
}

func (c *testClient) raw(text string) {
	_, err := io.WriteString(c.nc, text)
	require.NoError(testrun.NoHelper(c.t), err)
}

func (c *testClient) send(args ...string) { c.raw(encode(args...)) }

func (c *testClient) read() string {
	v, err := resp.ReadValue(c.in, resp.DefaultReplyLimits)
	require.NoError(testrun.NoHelper(c.t), err)
	return printReply(v)
}

// printReply returns v.String(). It is much faster for the megabytes that some tests read.
func printReply(v resp.Value) string {
	switch {
	case v.Null:
	case v.Type == '$' && !needsQuoting(v.Str):
		return `$"` + v.Str + `"`
	case v.Type == '*' || v.Type == '>':
		parts := make([]string, len(v.Elems))
		for i, e := range v.Elems {
			parts[i] = printReply(e)
		}
		return string(v.Type) + "[" + strings.Join(parts, " ") + "]"
	}
	return v.String()
}

func needsQuoting(s string) bool {
	for i := range len(s) {
		if b := s[i]; b < ' ' || b > '~' || b == '"' || b == '\\' {
			return true
		}
	}
	return false
}

// do sends a command and returns the printed reply.
func (c *testClient) do(args ...string) string {
	if c.node != nil && administers(args) {
		return c.node.admin(args...)
	}
	c.send(args...)
	return c.read()
}

// closed reports whether the server closes the connection.
func (c *testClient) closed() bool {
	_, err := io.Copy(io.Discard, c.in)
	return err == nil || !strings.Contains(err.Error(), "timeout")
}

// serves reports whether a cluster node accepts commands for its slots. The lease is published just after the table.
func (n *testNode) serves() bool { return !n.s.table.Load().Down() && n.s.bus.node.Leased() > 0 }

// unsentBytes returns the output that waits in all connections.
func (n *testNode) unsentBytes() (sum int64) {
	for _, v := range n.s.views(nil, nil) {
		sum += int64(v.OMem)
	}
	return sum
}
