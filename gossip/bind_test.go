package gossip

import (
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWildcardBindsOneFamily(t *testing.T) {
	var c Config
	fixedBusPort(t)(&c)
	listeners, err := listenAll([]string{"0.0.0.0", "-::"}, c.Cluster.BusPort)
	require.NoError(t, err)
	defer closeAll(listeners)
	require.Equal(t, "0.0.0.0", listenAddrs(listeners).Bound[0].String())
}

func TestOptionalBindInUseIsAnError(t *testing.T) {
	taken, err := net.Listen("tcp4", "127.0.0.1:0")
	require.NoError(t, err)
	defer taken.Close()
	_, err = listenAll([]string{"-127.0.0.1", "-::1"}, taken.Addr().(*net.TCPAddr).Port)
	require.ErrorIs(t, err, syscall.EADDRINUSE)
}
