package compat

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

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
	conn, err := testserver.Dial(s.Addr)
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
	out, err := exec.Command(bin.Path, append([]string{"cluster"}, args...)...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func texts(v testserver.Value) (out []string) {
	for _, e := range v.Elems {
		out = append(out, e.Str)
	}
	return out
}
