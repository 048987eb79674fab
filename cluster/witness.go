package cluster

import (
	"errors"
	"slices"
)

// A witness is a member without data. It appears as a primary without slots, and is preferred as a voter.

const errWitness = Error("ERR A node with cluster-witness yes cannot have slots or replicas, or be a replica")

// checkNoWitness refuses a command that would give data or a replica to a witness.
func checkNoWitness(nodes ...*node) error {
	for _, n := range nodes {
		if n.rec.witness {
			return errWitness
		}
	}
	return nil
}

// CheckWitness returns an error if the saved node cannot start as a witness.
func (s *Saved) CheckWitness() error {
	for i := range s.Nodes {
		switch n := &s.Nodes[i]; {
		case n.ID == s.Self && !n.Record.IsPrimary():
			return errors.New("cluster-witness is yes, but this node is a replica: start it without the directive and run CLUSTER RESET first")
		case n.ID == s.Self && (!n.Record.Claims.Empty() || len(n.Importing) > 0 || !s.Incoming.Empty()):
			return errors.New("cluster-witness is yes, but this node has slots: start it without the directive and move them away first")
		}
	}
	if slices.ContainsFunc(s.Nodes, func(n SavedNode) bool { return n.Record.Primary == s.Self }) {
		return errors.New("cluster-witness is yes, but this node has replicas: start it without the directive and move them away first")
	}
	return nil
}
