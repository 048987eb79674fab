package topology

import (
	"fmt"
	"net"
	"slices"
	"strings"
)

// Find takes HOST:PORT, an ID or the beginning of one, a node's name, or a host that has only one node.
func (v *View) Find(name string) (*Node, error) { return v.only(name, v.matching(name)) }

func (v *View) matching(name string) []*Node {
	if name == "" {
		return nil
	}
	addr, _ := ParseTarget(name) // "" matches no node
	if exact := v.Filter(func(n *Node) bool { return addr != "" && n.Addr == addr || strings.EqualFold(n.ID, name) }); len(exact) > 0 {
		return exact
	}
	named := v.Filter(func(n *Node) bool { return v.HumanName(n) == name })
	if len(named) == 0 {
		named = v.Filter(func(n *Node) bool { return n.isOn(name) })
	}
	// A name such as db1 may also be the beginning of another node's ID.
	return v.Filter(func(n *Node) bool { return slices.Contains(named, n) || strings.HasPrefix(n.ID, strings.ToLower(name)) })
}

// isOn reports whether the node announces a host, or was reached there.
func (n *Node) isOn(host string) bool {
	reached, _, _ := net.SplitHostPort(n.Addr)
	return strings.EqualFold(host, n.Host) || strings.EqualFold(host, reached)
}

func (v *View) only(name string, found []*Node) (*Node, error) {
	switch len(found) {
	case 0:
		return nil, fmt.Errorf("no node of the cluster matches %q. Specify a node ID, an ID prefix or HOST:PORT. To list the nodes, run:%s", name, v.Command("check"))
	case 1:
		return found[0], nil
	}
	return nil, fmt.Errorf("%q matches %d nodes by ID, name or host (%s): specify HOST:PORT or the full node ID, which check --json prints", name, len(found), names(found))
}

// Find also takes other addresses than the nodes give each other, as host names are: who answers there says its id.
func (s *Access) Find(v *View, name string) (*Node, error) {
	found := v.matching(name)
	if len(found) > 0 {
		return v.only(name, found)
	}
	if addr, err := ParseTarget(name); err == nil {
		if err := s.Who.CheckTyped(addr); err != nil {
			return nil, err
		}
		if asked, err := Ask(s.Ctx, addr, s.Who); err == nil {
			asked.Conn.Close()
			found = v.matching(asked.ID)
		}
	} else {
		ips := s.ResolveHost(name)
		found = v.Filter(func(n *Node) bool { return slices.ContainsFunc(ips, n.isOn) })
	}
	return v.only(name, found)
}

// ResolveHost returns the IP addresses of a host without a port. It returns none for what may be a mistyped node ID.
func (s *Access) ResolveHost(name string) []string {
	host, ok := parseHost(name)
	if !ok || strings.Trim(strings.ToLower(name), "0123456789abcdef") == "" && len(name) > 3 {
		return nil
	}
	ips, _ := net.DefaultResolver.LookupHost(s.Ctx, host) // The caller reports that no node matches.
	return ips
}
