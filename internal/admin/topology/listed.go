package topology

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
)

// Lists reports whether addr is one of the addresses, perhaps under another name. It connects to none.
func (s *Access) Lists(addrs []string, addr string) bool {
	if slices.ContainsFunc(addrs, func(other string) bool { return strings.EqualFold(other, addr) }) {
		return true
	}
	host, port, _ := net.SplitHostPort(addr) // An invalid address has no IP address, and so matches none.
	ips, _ := net.DefaultResolver.LookupHost(s.Ctx, host)
	return len(ips) > 0 && slices.ContainsFunc(addrs, func(other string) bool {
		otherHost, otherPort, _ := net.SplitHostPort(other)
		if otherPort != port {
			return false
		}
		otherIPs, _ := net.DefaultResolver.LookupHost(s.Ctx, otherHost)
		return slices.ContainsFunc(otherIPs, func(ip string) bool { return slices.Contains(ips, ip) })
	})
}

// MemberAddresses returns the addresses and host names of the members, as the first of the nodes that answers has them.
// It connects to no other node.
func (s *Access) MemberAddresses(nodes []string) (addrs []string, err error) {
	entry, err := s.FirstAnswering(nodes)
	if err != nil {
		return nil, err
	}
	c, err := client.DialOnce(s.Ctx, entry, s.Who)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	text, err := c.Text("CLUSTER", "NODES")
	if err != nil {
		return nil, err
	}
	lines, err := ParseNodes(text)
	info, _ := c.Text("INFO", "cluster") // Without it, only the addresses for clients are known.
	for _, l := range slices.Concat(lines, WithNodeAddresses(lines, info, c.Secure)) {
		for _, host := range []string{l.Host, l.Hostname} {
			if host != "" && !l.Has("handshake") { // A handshake may go to a mistyped address.
				addrs = append(addrs, net.JoinHostPort(host, strconv.Itoa(l.Port)))
			}
		}
	}
	return addrs, err
}
