package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/reserve"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestReservedConnections(t *testing.T) {
	t.Parallel()
	const full = "-ERR max number of clients reached"
	for _, goroutines := range []bool{false, true} {
		n := startTLS(func(directives ...string) *testNode { return startNode(t, goroutines, directives...) }, newCertificates(t))
		require.Equal(t, "+OK", n.dial().do("CONFIG", "SET", "maxclients", "1", "requirepass", "pw"))
		var held []*testClient
		for i := range reserve.Connections {
			dial := n.dial
			if i%8 == 0 {
				dial = n.dialTLS
			}
			require.Equal(t, full, dial().do("AUTH", "pw"))
			c := dial()
			c.raw(reserve.Marker)
			require.Equal(t, "-NOAUTH Authentication required.", c.do("GET", "k"))
			require.Equal(t, "+OK", c.do("AUTH", "pw"))
			held = append(held, c)
		}
		admitted := func() bool {
			c := n.dial()
			defer c.nc.Close()
			_, _ = c.nc.Write([]byte(reserve.Marker + "AUTH pw\r\n")) // it may have been refused already
			return c.read() == "+OK"
		}
		require.False(t, admitted())
		held[0].nc.Close()
		poll.Until(t, admitted, "a free place")
	}
}

func TestReservedConnectionMustAuthenticate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	require.Equal(t, "+OK", n.dial().do("CONFIG", "SET", "maxclients", "1", "requirepass", "pw"))
	admin := n.dial()
	admin.raw(reserve.Marker)
	require.Equal(t, "+OK", admin.do("AUTH", "pw"))
	other := n.dial()
	other.raw(reserve.Marker)
	require.Contains(t, other.do("PING"), "NOAUTH")
	require.True(t, other.closed())
	require.Equal(t, "+PONG", admin.do("PING"))
}
