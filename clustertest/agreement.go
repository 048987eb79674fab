package clustertest

// awaitAgreement waits until the other nodes know which slots the owner has. A client loads its slot map from any node, and
// keeps a map that names a dead primary. Nodes that are down, paused or cut off from the owner cannot learn, and are left out.
func (c *Cluster) awaitAgreement(owner *Node) {
	c.t.Helper()
	for _, n := range c.nodes {
		if n != owner && !n.gone && !n.stopped && !n.from[owner.n.Port] {
			n.n.AwaitSlotsOf(owner.n)
		}
	}
}
