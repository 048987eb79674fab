package netaddr

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// Node is the address of a cluster node.
type Node struct {
	Host    string // a hostname, or an IP address in canonical form
	Port    int
	BusPort int // 0 if not given
}

// ParseNode parses HOST:PORT[@BUSPORT[,HOSTNAME]] and discards the hostname. An
// IPv6 address may have brackets or, as in Redis' replies, none.
func ParseNode(text string) (Node, error) {
	invalid := fmt.Errorf("%q is not HOST:PORT", text)
	address, bus, hasBus := strings.Cut(text, "@")
	colon := strings.LastIndexByte(address, ':')
	if colon < 0 {
		return Node{}, invalid
	}
	bus, _, _ = strings.Cut(bus, ",")
	n := Node{Host: address[:colon], Port: parsePort(address[colon+1:]), BusPort: parsePort(bus)}
	if strings.HasPrefix(n.Host, "[") && strings.HasSuffix(n.Host, "]") {
		n.Host = n.Host[1 : len(n.Host)-1]
	}
	if ip, err := netip.ParseAddr(n.Host); err == nil {
		n.Host = ip.String()
	} else if strings.Contains(n.Host, ":") {
		return Node{}, invalid
	}
	if n.Host == "" || strings.ContainsAny(n.Host, "[]") || n.Port == 0 || hasBus && n.BusPort == 0 {
		return Node{}, invalid
	}
	return n, nil
}

// HostPort is the client address in the form that package net dials.
func (n Node) HostPort() string { return net.JoinHostPort(n.Host, strconv.Itoa(n.Port)) }

// parsePort returns 0 for an invalid port.
func parsePort(text string) int {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return int(port)
}
