package cluster

import "fmt"

// A node announces in its record how many databases it has. A release without
// cluster-databases announces nothing, which means one. Keys must never go to a node
// with fewer databases, neither by replication nor by slot migration.

// checkDatabases returns an error if to is known to have fewer databases than from, or to pin others.
// A node that is known only from a nodes.conf passes: it is checked when the data is sent.
func (c *core) checkDatabases(from, to *node) error {
	if !c.knowsDatabases(to) || to.rec.ExtraDatabases >= from.rec.ExtraDatabases {
		return c.checkPinning(from, to)
	}
	return Error(fmt.Sprintf("ERR Node %s has fewer databases than node %s. Restart it with cluster-databases %d, after an upgrade if necessary.",
		to.id, from.id, from.rec.ExtraDatabases+1))
}

func (c *core) knowsDatabases(n *node) bool { return n == c.self || n.raw != nil && !n.rec.Recalled }

// NodeWithFewerDatabases returns the ID of a member that is not known to have as many
// databases as this node, or "".
func (v *View) NodeWithFewerDatabases() string {
	for i := range v.nodes {
		if n := &v.nodes[i]; n.extraDatabases < v.nodes[v.self].extraDatabases {
			return n.id
		}
	}
	return ""
}
