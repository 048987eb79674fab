package cluster

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"

	"clusternode/slots"
)

// Entrance is how a client has reached a node. Answers name the endpoints that it
// reaches the other nodes by in the same way.
type Entrance struct {
	TLS      bool
	Listener int // 0: port; n: the n-th cluster-listener
	IPv6     bool
}

// plainEntrances are those without a cluster-listener. They follow the listeners in slots.Node.Outer.
var plainEntrances = [...]Entrance{{}, {TLS: true}, {IPv6: true}, {TLS: true, IPv6: true}}

// Endpoint is where a redirection sends a client of the entrance.
func (by Entrance) Endpoint(to *slots.Node) slots.Endpoint {
	outer := by.Listener
	for i, plain := range plainEntrances {
		if by == plain {
			outer = MaxListeners + 1 + i
		}
	}
	return to.For(outer, by.TLS)
}

// outerEndpoints returns slots.Node.Outer for a node.
func (v *View) outerEndpoints(n *viewNode) []slots.Endpoint {
	list := n.outer[:]
	if n.clients == (ClientEndpoints{}) {
		return list
	}
	for _, by := range plainEntrances {
		seen, preferred := v.at(n, by)
		list = append(list, slots.Endpoint{Host: seen.endpointHost(preferred), Port: seen.clientPort(by.TLS)})
	}
	return list
}

// at is the node as clients of the entrance see it, and which of its endpoints they prefer.
func (v *View) at(n *viewNode, by Entrance) (*viewNode, EndpointType) {
	listens := by.Listener != 0 && n.outer[by.Listener-1].Port != 0
	announces := by.Listener == 0 && n.clients != ClientEndpoints{}
	if !listens && !announces {
		return n, v.preferred
	}
	seen := *n
	seen.nodeProfile = new(*n.nodeProfile)
	if announces {
		c := &n.clients
		seen.host, seen.port, seen.tlsPort = cmp.Or(c.IPv4, n.host), or(c.Port, n.port), or(c.TLSPort, n.tlsPort)
		if by.IPv6 {
			seen.host = cmp.Or(c.IPv6, n.host)
		}
		return &seen, v.preferred
	}
	e := n.outer[by.Listener-1]
	seen.host, seen.port, seen.tlsPort, seen.hostname = e.Host, e.Port, 0, ""
	if by.TLS {
		seen.port, seen.tlsPort = 0, e.Port
	}
	return &seen, EndpointIP
}

// MemberAnnouncing returns the ID of the one member that announces an address only to clients of an entrance, or "".
func (v *View) MemberAnnouncing(by Entrance, host string, port int) (id string) {
	for i := range v.nodes {
		n := &v.nodes[i]
		seen, _ := v.at(n, by)
		named := sameHost(seen.host, host) || seen.hostname != "" && sameHost(seen.hostname, host)
		if seen == n || !named || seen.clientPort(by.TLS) != port {
			continue
		}
		if id != "" { // a load balancer
			return ""
		}
		id = n.id
	}
	return id
}

// sameHost compares two names or addresses without a lookup. All names of the loopback interface are equal.
func sameHost(a, b string) bool {
	loopback := func(host string) bool {
		ip, err := netip.ParseAddr(host)
		return strings.EqualFold(host, "localhost") || err == nil && ip.IsLoopback()
	}
	return strings.EqualFold(a, b) || loopback(a) && loopback(b)
}

// WithClientEndpoints yields the IDs of the nodes that have a cluster-announce-client directive.
func (v *View) WithClientEndpoints(yield func(id string) bool) {
	for i := range v.nodes {
		if n := &v.nodes[i]; n.clients != (ClientEndpoints{}) && !yield(n.id) {
			return
		}
	}
}

// ClientEndpoints holds the cluster-announce-client-* directives. They replace the node's address and ports in replies
// to clients. The nodes do not use them among themselves. "" and 0 are unset.
type ClientEndpoints struct {
	IPv4, IPv6    string
	Port, TLSPort int
}

// encode returns the value for a record, or nil if nothing is set:
//
//	port 2 | TLS port 2 | length 1, IPv4 address | length 1, IPv6 address
func (c *ClientEndpoints) encode() (b []byte) {
	if *c == (ClientEndpoints{}) {
		return nil
	}
	b = binary.BigEndian.AppendUint16(b, uint16(c.Port))
	b = binary.BigEndian.AppendUint16(b, uint16(c.TLSPort))
	b = append(append(b, byte(len(c.IPv4))), c.IPv4...)
	return append(append(b, byte(len(c.IPv6))), c.IPv6...)
}

func (r *reader) clientEndpoints() (c ClientEndpoints) {
	c.Port, c.TLSPort = int(r.u16()), int(r.u16())
	c.IPv4 = string(r.take(int(r.byte())))
	c.IPv6 = string(r.take(int(r.byte())))
	r.bad = r.bad || !c.valid()
	return c
}

func (c *ClientEndpoints) valid() bool {
	return (c.IPv4 == "" || validIP(c.IPv4)) && (c.IPv6 == "" || validIP(c.IPv6))
}

// appendConf appends the fields of a node's address in nodes.conf. Their names are Valkey's.
func (c *ClientEndpoints) appendConf(b []byte) []byte {
	if c.IPv4 != "" {
		b = append(append(b, ",client-ipv4="...), c.IPv4...)
	}
	if c.IPv6 != "" {
		b = append(append(b, ",client-ipv6="...), c.IPv6...)
	}
	if c.Port != 0 {
		b = fmt.Appendf(b, ",client-tcp-port=%d", c.Port)
	}
	if c.TLSPort != 0 {
		b = fmt.Appendf(b, ",client-tls-port=%d", c.TLSPort)
	}
	return b
}

// parseConf reads one field of a node's address in nodes.conf, and ignores those that appendConf does not write.
func (c *ClientEndpoints) parseConf(name, value string) (err error) {
	switch name {
	case "client-ipv4":
		c.IPv4 = value
	case "client-ipv6":
		c.IPv6 = value
	case "client-tcp-port":
		c.Port, err = parsePort(value)
	case "client-tls-port":
		c.TLSPort, err = parsePort(value)
	}
	if !c.valid() {
		return fmt.Errorf("bad %s %.60q", name, value)
	}
	return err
}
