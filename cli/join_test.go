package cli

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

// wired is a connection between two addresses.
type wired struct {
	net.Conn
	local, remote string
}

func (w wired) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.ParseIP(w.local), Port: 50000} }
func (w wired) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(w.remote), Port: 7000} }

// TestReachedAt: no node is told to look for another one at an address that means itself, or a node of an earlier life.
func TestReachedAt(t *testing.T) {
	at := func(local, remote, says string, peers int) *node {
		return &node{line: line{Host: says, Port: 7000}, addr: "typed:7000", conn: &client.Conn{Socket: wired{local: local, remote: remote}}, peers: make([]line, peers)}
	}
	far := at("10.0.0.1", "10.0.0.2", "10.0.0.2", 3)
	near := at("127.0.0.1", "127.0.0.1", "", 1)
	for _, c := range []struct {
		what string
		n    *node
		from *node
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

// TestReplicaBeforeFix: slots of a primary that is gone are not given away while a replica has their keys, whatever is asked for.
func TestReplicaBeforeFix(t *testing.T) {
	gone, other, replica := member(t, "gone", "0-99"), member(t, "other", "100-199"), member(t, "replica", "")
	gone.conn, gone.err = nil, net.ErrClosed
	replica.Flags, replica.Primary = []string{"slave"}, "gone"
	s := &session{o: options{unreachableToo: true}}
	require.ErrorContains(t, s.mayFix(&view{nodes: []*node{gone, other, replica}}), "failover replica:1 --takeover")
	replica.conn = nil
	require.NoError(t, s.mayFix(&view{nodes: []*node{gone, other, replica}}))
}
