package topology

import (
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/safetext"
)

// Names is the INFO field cluster_node_names: the names of all members that a node knows, also of those that are down.
type Names string

// NamesOfInfo reads INFO cluster.
func NamesOfInfo(info string) Names { return Names(client.InfoField(info, "cluster_node_names")) }

// Of returns the name of a member, or "".
func (names Names) Of(id string) string {
	prefix := ShortID(id) + " "
	for pair := range strings.SplitSeq(string(names), ",") {
		if name, ok := strings.CutPrefix(pair, prefix); ok {
			return name
		}
	}
	return ""
}

// Brief is for tables with two nodes in a row. It is only the name, unless another member has it too, as a
// replacement does.
func (names Names) Brief(id, addr string) string {
	name := names.Of(id)
	if name == "" || strings.Count(string(names)+",", " "+name+",") > 1 {
		return Label(addr, name)
	}
	return safetext.Line(name)
}

// HumanName returns the name of a node, or "". If the node does not tell, another one does.
func (v *View) HumanName(n *Node) string {
	names := n.Names
	for i := 0; names == "" && i < len(v.Nodes); i++ {
		names = v.Nodes[i].Names
	}
	return names.Of(n.ID)
}

// Label is how a table shows a node: its address, and its name if it has one.
func Label(addr, name string) string {
	if name == "" || name == strings.Replace(addr, ":", "-", 1) { // init names nodes after their addresses.
		return addr
	}
	return addr + " (" + safetext.Line(name) + ")"
}

// Label is how a table shows the node.
func (r *NodeReport) Label() string { return Label(r.Address, r.Name) }

// Label is how a table shows a node that answers.
func (n *Node) Label() string { return Label(n.Addr, n.Names.Of(n.ID)) }

// LabelOf is how a table shows the node with an ID or an address. It returns its argument if there is none.
func (v *View) LabelOf(node string) string {
	for _, n := range v.Nodes {
		if n.ID == node || n.Addr == node && n.Conn != nil {
			return Label(v.NameOf(n.ID), v.HumanName(n))
		}
	}
	return node
}
