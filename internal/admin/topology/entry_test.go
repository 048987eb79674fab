package topology

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A machine that is down drops connections, so a second attempt at its address would delay every command.
func TestHostnameOfTheKnownAddressIsNotTried(t *testing.T) {
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	defer ln.Close()
	for _, host := range []string{"127.0.0.1", "localhost"} {
		line := Line{Host: host, Hostname: "localhost", Port: ln.Addr().(*net.TCPAddr).Port}
		n := &Node{Line: line, Addr: line.Address(nil)}
		require.Equal(t, n.Addr, (&Access{Ctx: t.Context()}).addressOf(n))
		require.NoError(t, ln.SetDeadline(time.Now().Add(10*time.Millisecond)))
		_, err = ln.Accept()
		require.Error(t, err, host)
	}
}
