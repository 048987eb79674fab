package topology

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
)

// With the cluster-announce-client directives, CLUSTER NODES has addresses that may work only outside the nodes'
// network. The INFO field cluster_node_addresses has those that the nodes use among themselves.

// WithNodeAddresses returns the lines of CLUSTER NODES with the addresses from the same node's INFO cluster.
func WithNodeAddresses(lines []Line, info string, secure bool) []Line {
	field := client.InfoField(info, "cluster_node_addresses")
	if field == "" {
		return lines
	}
	lines = slices.Clone(lines)
	byID := make(map[string]*Line, len(lines))
	for i := range lines {
		byID[ShortID(lines[i].ID)] = &lines[i]
	}
	for entry := range strings.SplitSeq(field, ",") {
		var id, host string
		var port, tlsPort int
		if _, err := fmt.Sscan(entry, &id, &host, &port, &tlsPort); err != nil {
			continue
		}
		if secure && tlsPort != 0 || port == 0 {
			port = tlsPort
		}
		if l := byID[id]; l != nil && !l.Has("noaddr") {
			l.Host, l.Port = host, port
		}
	}
	return lines
}

// InNetworkOf is WithNodeAddresses if conn leads to the node's own address, and not to its address for clients.
func InNetworkOf(conn *client.Conn, lines []Line, info string) []Line {
	own := slices.IndexFunc(lines, func(l Line) bool { return l.Has("myself") })
	listed := client.InfoField(info, "cluster_node_addresses")
	if own < 0 || listed == "" {
		return lines
	}
	forClients, forNodes := &lines[own], WithNodeAddresses(lines, info, conn.Secure)
	forNode := &forNodes[own]
	dialed, port, _ := net.SplitHostPort(conn.Addr)
	ip := hostOf(conn.Socket.RemoteAddr())
	hasPort := func(l *Line) bool { return port == strconv.Itoa(l.Port) }
	leadsTo := func(l *Line) bool { return (l.Host == dialed || l.Host == ip) && hasPort(l) }
	onItsMachine := isLocal(ip) && hasPort(forNode)
	if !strings.Contains(listed, ShortID(forNode.ID)+" ") {
		// The node has no cluster-announce-client directive, but others may.
		throughListener := announcedOfInfo(info).differsFrom(forClients, conn.Secure)
		if !throughListener && (leadsTo(forNode) || onItsMachine) {
			return forNodes
		}
		return lines
	}
	if forNode.Host == forClients.Host && forNode.Port == forClients.Port {
		return lines
	}
	publishedLocally := isLocal(forClients.Host) && hasPort(forClients)
	if !leadsTo(forClients) && (leadsTo(forNode) || onItsMachine && !publishedLocally) {
		return forNodes
	}
	return lines
}
