package topology

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

func TestTargetAcceptsRedisAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"7000": "127.0.0.1:7000", "::1:7000": "[::1]:7000", "[::1]:7000": "[::1]:7000", "127.0.0.1:7000@17000": "127.0.0.1:7000",
	} {
		got, err := ParseTarget(text)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

// CLUSTER MEET accepts only IP addresses, but cluster-announce-ip may be a hostname.
func TestMeetCommandUsesAnIPAddress(t *testing.T) {
	n := &Node{
		Line: Line{Host: "node-1", Port: 7000}, Addr: "node-1:7000", Peers: make([]Line, 3),
		Conn: &client.Conn{Socket: wired{local: "10.0.0.1", remote: "10.0.0.2"}},
	}
	require.Equal(t, []string{"CLUSTER", "MEET", "10.0.0.2", "7000"}, n.meetCommand(&Node{}))
}

// wired is a connection between two addresses.
type wired struct {
	net.Conn
	local, remote string
}

func (w wired) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.ParseIP(w.local), Port: 50000} }
func (w wired) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(w.remote), Port: 7000} }

// TestReachedAt: no node is told to look for another one at an address that means itself, or a node of an earlier life.
func TestReachedAt(t *testing.T) {
	at := func(local, remote, says string, peers int) *Node {
		return &Node{Line: Line{Host: says, Port: 7000}, Addr: "typed:7000", Conn: &client.Conn{Socket: wired{local: local, remote: remote}}, Peers: make([]Line, peers)}
	}
	far := at("10.0.0.1", "10.0.0.2", "10.0.0.2", 3)
	near := at("127.0.0.1", "127.0.0.1", "", 1)
	for _, c := range []struct {
		what string
		n    *Node
		from *Node
		want string
	}{
		{"another machine looks for a node of this one", near, far, "10.0.0.1"},
		{"so it does if the node calls itself so", at("127.0.0.1", "127.0.0.1", "127.0.0.1", 3), far, "10.0.0.1"},
		{"both are on this machine", near, at("127.0.0.1", "127.0.0.1", "127.0.0.1", 3), "127.0.0.1"},
		{"a member is where its cluster knows it", at("127.0.0.1", "127.0.0.1", "10.0.0.3", 3), far, "10.0.0.3"},
		{"a node that is alone remembers another address", at("10.0.0.1", "10.0.0.4", "10.0.0.9", 1), far, "10.0.0.4"},
		{"a node of another machine calls itself 127.0.0.1", at("10.0.0.1", "10.0.0.5", "127.0.0.1", 3), far, "10.0.0.5"},
	} {
		host, port := c.n.reachedAt(c.from)
		require.Equal(t, c.want, host, c.what)
		require.Equal(t, "7000", port, c.what)
	}
}

// A member needs a node's own address. Any other server, such as the source of an import, is a client.
func TestAddressesOfANodeSeenFromOutside(t *testing.T) {
	conn := &client.Conn{Socket: wired{local: "192.0.2.9", remote: "192.0.2.1"}}
	member := &Node{Conn: conn, Peers: []Line{{ID: "a"}}, migrateField: "port"}
	foreign := &Node{Conn: conn, migrateField: "port"}
	for own, meet := range map[string][]string{
		"10.0.0.1": {"CLUSTER", "MEET", "10.0.0.1", "6379", "17000"},
		"node-1":   nil,
	} {
		n := &Node{
			Line: Line{ID: "a", Host: "192.0.2.1", Port: 7000, Bus: 17000}, Addr: "192.0.2.1:7000",
			Conn: conn, Peers: make([]Line, 3), announced: nodeAddress{host: own, port: "6379"},
		}
		require.Equal(t, own+":6379", net.JoinHostPort(n.MigrateAddress(member)))
		require.Equal(t, n.Addr, net.JoinHostPort(n.MigrateAddress(foreign)))
		require.Equal(t, meet, n.meetCommand(member))
	}
}
