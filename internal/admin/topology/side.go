package topology

import (
	"fmt"
	"net"
	"strconv"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

// LookSide returns the view of a cluster in which every slot has an owner that answers. A standalone
// server is returned as a single primary that owns all slots. So is a proxy port if the node's client port cannot be
// used instead; see NeedsClientPort.
func (s *Access) LookSide(addr string, who client.Credentials) (v *View, standalone bool, err error) {
	if addr, err = ParseTarget(addr); err != nil {
		return nil, false, err
	}
	c, err := client.Dial(s.Ctx, addr, who)
	if err != nil {
		return nil, false, err
	}
	info, err := c.Info()
	standalone = client.InfoField(info, "cluster_enabled") != "1"
	learnNames(c, standalone)
	var proxy *ProxyPortError
	if IsProxyPort(info) {
		addr, proxy = leaveProxy(s.Ctx, c, who, info)
		standalone = proxy != nil
	}
	if err == nil && standalone {
		if v, err = standaloneView(c, info); err == nil {
			v.Proxy = proxy
			c.Endure()
			return v, true, nil
		}
	}
	c.Close()
	if err != nil {
		return nil, false, err
	}
	side := *s
	side.Who = who
	if v, err = side.Look(addr); err != nil {
		return nil, false, err
	}
	if err := v.requireOwners(addr); err != nil {
		v.Close()
		return nil, false, err
	}
	side.leaveEndpoint(v, addr)
	return v, false, nil
}

// Standalone reports whether the node is a server without cluster mode, as LookSide returns it.
func (n *Node) Standalone() bool { return n.ID == "" }

func standaloneView(c *client.Conn, info string) (*View, error) {
	switch client.InfoField(info, "role") {
	case "master":
	case "slave":
		if client.InfoField(info, "master_host") == "" {
			return nil, fmt.Errorf("%s is a replica: specify its primary", c.Addr)
		}
		primary := net.JoinHostPort(client.InfoField(info, "master_host"), client.InfoField(info, "master_port"))
		return nil, fmt.Errorf("%s is a replica: specify its primary, %s", c.Addr, primary)
	default:
		return nil, fmt.Errorf("%s is not a data node: specify a primary", c.Addr)
	}
	size, err := c.Do("DBSIZE")
	if err != nil {
		return nil, err
	}
	n := &Node{Addr: c.Addr, Conn: c, Line: Line{Flags: []string{"myself", "master"}, Linked: true, Slots: *slots.Full()}}
	n.Keys, _ = strconv.Atoi(size.Str) // an integer reply
	for _, keys := range client.ParseKeyspace(info) {
		n.Keys += keys
	}
	return &View{Nodes: []*Node{n}}, nil
}

// requireOwners fails unless every slot is claimed by exactly one primary that answers.
func (v *View) requireOwners(addr string) error {
	var owned slots.Set
	for _, n := range v.Primaries() {
		for slot := range n.Slots.All() {
			if owned.Has(slot) {
				return fmt.Errorf("slot %d of the cluster of %s has two owners: run clusternode cluster check on it", slot, addr)
			}
			owned.Add(slot)
		}
	}
	if owned.Len() == slots.Count {
		return nil
	}
	for _, n := range v.Nodes {
		if n.Conn == nil && !n.Slots.Empty() {
			return n.Err
		}
	}
	return fmt.Errorf("%s of the cluster of %s have no owner: run clusternode cluster check on it", errtext.Count(slots.Count-owned.Len(), "slot"), addr)
}
