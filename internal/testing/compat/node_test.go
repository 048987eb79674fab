package compat

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestMain(m *testing.M) { testrun.Main(m, 4) }

const deadline = time.Minute

// do sends one command on a new connection. Any error fails the test.
func do(t *testing.T, s *testserver.Server, args ...string) testserver.Value {
	t.Helper()
	v, err := s.Do(args...)
	require.NoError(t, err)
	return v
}

// info returns one field of INFO, or "" if it is missing.
func info(t *testing.T, s *testserver.Server, field string) string {
	_, rest, _ := strings.Cut(do(t, s, "INFO").Str, "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

func current(t *testing.T) testserver.Binary {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return bin
}

// client is a connection on which any error fails the test.
type client struct {
	t    *testing.T
	conn *testserver.Conn
}

func dial(t *testing.T, s *testserver.Server) client {
	conn, err := s.Dial()
	require.NoError(t, err)
	t.Cleanup(func() { conn.Close() })
	return client{t, conn}
}

func (c client) do(args ...string) testserver.Value {
	c.t.Helper()
	v, err := c.conn.Do(args...)
	require.NoError(c.t, err)
	require.False(c.t, v.IsError(), "%.40q: %s", args, v.Str)
	return v
}

// admin runs a subcommand of `clusternode cluster`.
func admin(t *testing.T, bin testserver.Binary, args ...string) {
	t.Helper()
	runTool(t, bin, append([]string{"cluster"}, args...)...)
}

// runTool runs a subcommand of `clusternode` that must succeed.
func runTool(t *testing.T, bin testserver.Binary, args ...string) {
	t.Helper()
	out, err := exec.Command(bin.Path, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func texts(v testserver.Value) (out []string) {
	for _, e := range v.Elems {
		out = append(out, e.Str)
	}
	return out
}
