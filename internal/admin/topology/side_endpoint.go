package topology

import (
	"context"
	"net"
	"slices"
	"time"

	"clusternode/internal/admin/client"
)

// The address that a user gives for a cluster may be a configuration endpoint or a load balancer. It then leads to
// another node on each connection, and may be the only name in the nodes' certificates.

// learnNames lets the nodes' certificates name the host that c has verified, or a host name that the cluster announces.
func learnNames(c *client.Conn, standalone bool) {
	who := c.Credentials()
	if !who.VerifiesHost() {
		return
	}
	host, _, _ := net.SplitHostPort(c.Addr)
	who.Names.Add(host)
	if standalone {
		return
	}
	text, _ := c.Text("CLUSTER", "NODES") // Look reports a failure.
	lines, _ := ParseNodes(text)
	for _, l := range lines {
		who.Names.Add(l.Hostname)
	}
}

// leaveEndpoint connects to the node that has answered at addr again, at the address that other nodes have for it. If
// that fails, addr stays in use, because it may be a forwarded port.
func (s *Access) leaveEndpoint(v *View, addr string) {
	const limit = 3 * time.Second // A firewall may drop the connection.
	alive := v.Alive()
	at := slices.IndexFunc(alive, func(n *Node) bool { return n.Addr == addr })
	if at < 0 || len(alive) == 1 {
		return
	}
	entry, other := alive[at], alive[(at+1)%len(alive)]
	listed := slices.IndexFunc(other.Peers, func(l Line) bool { return l.ID == entry.ID && !l.Has("noaddr") })
	if listed < 0 || other.Peers[listed].Address(other) == addr {
		return
	}
	ctx, cancel := context.WithTimeout(s.Ctx, limit)
	defer cancel()
	direct := &Node{Line: entry.Line, Addr: other.Peers[listed].Address(other)}
	direct.takeAnswer(Ask(ctx, direct.Addr, s.Who))
	if direct.Conn != nil {
		entry.Conn.Close()
		entry.Addr, entry.Conn = direct.Addr, direct.Conn
	}
}
