package keyimport

import (
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testserver"
)

// observedConn calls beforeWrite before each write.
type observedConn struct {
	net.Conn
	beforeWrite func()
}

func (c observedConn) Write(p []byte) (int, error) {
	c.beforeWrite()
	return c.Conn.Write(p)
}

func TestRelayLosesNoConcurrentWrite(t *testing.T) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	source, target := testserver.Start(t, bin, testserver.Options{}), testserver.Start(t, bin, testserver.Options{})
	do := func(s *testserver.Server, command string) string {
		reply, err := s.Do(strings.Fields(command)...)
		require.NoError(t, err)
		return reply.Str
	}
	dial := func(addr string) *client.Conn {
		c, err := client.Dial(t.Context(), addr, client.Credentials{})
		require.NoError(t, err)
		t.Cleanup(c.Close)
		return c
	}
	do(source, "MSET changed old deleted old kept old")
	r := relay{source: dial(source.Addr), target: dial(target.Addr), timeout: time.Minute}
	r.target.Socket = observedConn{r.target.Socket, sync.OnceFunc(func() {
		do(source, "SET changed new")
		do(source, "DEL deleted")
	})}
	require.NoError(t, r.send([]string{"changed", "deleted", "kept", "missing"}))
	require.Equal(t, "0", do(source, "DBSIZE"))
	require.Equal(t, "2", do(target, "DBSIZE"))
	require.Equal(t, "new", do(target, "GET changed"))
}
