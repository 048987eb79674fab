package topology

import (
	"clusternode/internal/admin/client"
	"clusternode/internal/indexstate"
)

// IndexesPending says that a node is building search indexes. The build is making progress, so a wait for
// it needs no time limit.
type IndexesPending struct{ Addr string }

func (e IndexesPending) Error() string { return e.Addr + " is building its search indexes" }

// AwaitsIndexes returns IndexesPending if a node is restoring its indexes, or is a replica that lacks one of its primary's.
func (v *View) AwaitsIndexes(n *Node) error {
	own, primary := n.indexState(), indexstate.Building // a primary is never behind itself
	if own == indexstate.Building && n.Replica() {
		if p, err := v.Find(n.Primary); err == nil && p.Conn != nil {
			primary = p.indexState()
		}
	}
	if own.Behind(primary) {
		return IndexesPending{n.Addr}
	}
	return nil
}

func (n *Node) indexState() indexstate.State {
	return indexstate.Parse(client.InfoField(n.ReplicationInfo(), indexstate.InfoField))
}
