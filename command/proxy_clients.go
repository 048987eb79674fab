package command

import "clusternode/internal/trait"

// ProxyAsksAllNodes reports whether the proxy combines the replies of all nodes to a command, because each has some of
// the clients.
func ProxyAsksAllNodes(spec *Spec) bool { return spec.Traits.Has(trait.EveryNode) }

// NeedsAllNodes is the error for such a command in a transaction or script, which runs on one node.
func NeedsAllNodes(spec *Spec) string {
	return "ERR " + spokenName(spec) + " involves all nodes, so a proxy client cannot run it in a transaction or script in a sharded database"
}

// OnlyClientIDs returns the IDs of a CLIENT KILL or CLIENT LIST that has no other filter, and else nil.
func OnlyClientIDs(args [][]byte) []int64 {
	if len(args) > 3 && equalFold(args[2], "id") {
		if ids := leadingIDs(args[3:]); len(ids) == len(args[3:]) {
			return ids
		}
	}
	return nil
}

// shownID is the ID by which the client knows itself. A proxy client has one ID, but a connection on several nodes.
func (c *Client) shownID() int64 {
	if conn, ok := c.Owner.(interface{ ProxyClientID() int64 }); ok && conn.ProxyClientID() != 0 {
		return conn.ProxyClientID()
	}
	return c.ID
}
