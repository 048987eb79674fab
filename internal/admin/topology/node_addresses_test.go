package topology

import (
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

type socketTo struct {
	net.Conn
	remote string
}

func (s socketTo) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(s.remote))
}

func TestInNetworkOf(t *testing.T) {
	const info = "cluster_node_addresses:a 10.0.0.1 7000 7100,b 10.0.0.2 7000 7100\r\n"
	for name, c := range map[string]struct {
		forClients, dialed, remote string
		secure                     bool
		want                       string
	}{
		"node address":      {"192.0.2.1:81", "one:7000", "10.0.0.1:7000", false, "10.0.0.2:7000"},
		"with TLS":          {"192.0.2.1:81", "one:7100", "10.0.0.1:7100", true, "10.0.0.2:7100"},
		"on its machine":    {"192.0.2.1:81", "localhost:7000", "127.0.0.1:7000", false, "10.0.0.2:7000"},
		"client address":    {"192.0.2.1:81", "192.0.2.1:81", "192.0.2.1:81", false, "192.0.2.2:82"},
		"load balancer":     {"192.0.2.1:81", "cache:7000", "192.0.2.9:7000", false, "192.0.2.2:82"},
		"published locally": {"127.0.0.1:7000", "localhost:7000", "[::1]:7000", false, "192.0.2.2:82"},
	} {
		lines, err := ParseNodes("a " + c.forClients + "@1 myself,master - 0 0 1 connected\n" +
			"b 192.0.2.2:82@1 master - 0 0 2 connected\n")
		require.NoError(t, err)
		conn := &client.Conn{Addr: c.dialed, Secure: c.secure, Socket: socketTo{remote: c.remote}}
		require.Equal(t, c.want, InNetworkOf(conn, lines, info)[1].Address(nil), name)
	}
}

func TestOwnLoopbackAddressIsNotTheOneForClients(t *testing.T) {
	lines, err := ParseNodes("a 127.0.0.9:7000@1 myself,master - 0 0 1 connected\n")
	require.NoError(t, err)
	for _, addr := range []string{"127.0.0.1:7000", "127.0.0.9:7000"} {
		conn := &client.Conn{Addr: addr, Socket: socketTo{remote: addr}}
		require.Equal(t, addr, InNetworkOf(conn, lines, "cluster_node_addresses:a 127.0.0.1 7000 0\r\n")[0].Address(nil))
	}
}
