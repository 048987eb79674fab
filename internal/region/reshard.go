package region

import (
	"fmt"
	"slices"
)

// The source and the target of a slot migration have separate replication streams. If the source's deletions reached a
// standby region before the target's keys, a promotion would lose keys of any age. So the target claims the slots only
// when its standbys have the keys, and the source deletes them only when the standbys of both shards know that.

// guards reports whether reshards wait for a node, as seen by a primary in the region from. A copy that a promotion has
// given up protects nothing until it is synchronized again.
func (s *State) guards(n *Node, from string) bool {
	return s.On() && n.Name != "" && n.Name != from && !n.Witness && !s.Obsolete(&n.Record) && !slices.Contains(s.Detached, n.Name)
}

// GuardedRegions returns the regions that a migration between two primaries waits for.
func (s *State) GuardedRegions(source, target string) []string {
	from, to := s.node(source), s.node(target)
	if from == nil || to == nil {
		return nil
	}
	return s.names(func(n *Node) bool { return (n.Shard == from.Shard || n.Shard == to.Shard) && s.guards(n, to.Name) })
}

// CheckMigration returns an error if slots cannot move between two primaries now.
func (s *State) CheckMigration(source, target string) error {
	from, to := s.node(source), s.node(target)
	switch {
	case from == nil || to == nil:
		return nil
	case s.Promoting():
		return s.errPromoting()
	case s.Switching():
		return errSwitching
	case s.Standby(to.Name):
		return Error(fmt.Sprintf("ERR The target %s is not in the active region '%s', so it cannot take slots", s.Describe(target), s.Active))
	}
	for _, name := range s.GuardedRegions(source, target) {
		there := func(n *Node) bool { return n.Shard == from.Shard && n.Name == name && s.guards(n, to.Name) }
		answers := func(n *Node) bool { return there(n) && n.Connected }
		switch {
		case !s.hasCopy(to, name):
			return Error("ERR " + WaitPrefix + s.standbyText(target, name))
		case s.find(there) != nil && s.find(answers) == nil:
			return Error("ERR " + WaitPrefix + s.standbyText(source, name))
		}
	}
	return nil
}

// WaitPrefix begins the text of an error that ends when a standby is back, or is detached.
const WaitPrefix = "The slot migration must wait for "

// ErrKeysKept refuses to import slots whose earlier keys the target still keeps. The import would delete them.
const ErrKeysKept = Error("ERR " + WaitPrefix + "the standbys to learn that these slots have left the target. " +
	"Try again, or go on without their region with 'clusternode cluster region HOST:PORT detach NAME'")

func (s *State) standbyText(primary, name string) string {
	return fmt.Sprintf("a synchronized standby of %s in region '%s'. Add or start one, or go on without that region with "+
		"'clusternode cluster region HOST:PORT detach %s'", s.Describe(primary), name, name)
}

// Unconfirmed returns the standbys that must still save the new owners of slots before a primary deletes their keys.
// owners are the IDs of that primary and of the new owners, and saved reports whether a node has answered.
//
// Each standby of these shards must answer unless it has failed, and at least one per shard and region. waitsFor is not
// "" if that needs a node which does not respond.
func (s *State) Unconfirmed(owners []string, saved func(id string) bool) (ask []string, waitsFor string) {
	from := s.node(owners[0]).Name
	for _, id := range owners {
		owner := s.node(id)
		guards := func(n *Node) bool { return n.Shard == owner.Shard && n.ID != owners[0] && s.guards(n, from) }
		for _, name := range s.names(guards) {
			confirmed := s.find(func(n *Node) bool { return guards(n) && n.Name == name && saved(n.ID) }) != nil
			for i := range s.Nodes {
				n := &s.Nodes[i]
				if !guards(n) || n.Name != name || saved(n.ID) || n.Failed && confirmed {
					continue
				}
				ask = append(ask, n.ID)
				if !n.Connected {
					waitsFor = s.standbyText(id, name)
				}
			}
		}
	}
	return ask, waitsFor
}
