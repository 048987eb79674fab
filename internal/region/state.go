package region

import (
	"slices"
	"strings"

	"clusternode/internal/control/successor"
)

// State is the cluster as one node knows it.
type State struct {
	Document
	// Nodes are all members, by ascending ID.
	Nodes []Node
	// MinInSync is cluster-min-in-sync-replicas.
	MinInSync int
	// Describe names a node for an operator.
	Describe func(id string) string
}

// Node is a member. One whose record has not arrived has only an ID.
type Node struct {
	Record
	ID, Shard, Zone string
	Primary         string // the ID of its primary, or ""

	Owner       bool // it is a primary with slots
	Synchronous bool // its record has an in-sync set
	Witness     bool
	Voter       bool // it is in the Raft group
	NoFailover  bool
	Supported   bool // it is known to run a release with regions
	Connected   bool
	Failed      bool // a majority of the voters agrees

	Impairment successor.Impairment
	Mismatch   bool // see successor.Copy
}

// Error is the text of an error reply.
type Error string

func (e Error) Error() string { return string(e) }

// Pending is the error of a request that is in progress. Each call advances it, so repeat the call.
type Pending struct {
	// WaitsFor completes "waiting for".
	WaitsFor string
}

// PendingPrefix begins the error reply for a Pending.
const PendingPrefix = "ERR The change of the regions is not complete, and may still take effect. It is waiting for "

func (p *Pending) Error() string { return PendingPrefix + p.WaitsFor }

// find returns the first node that matches, or nil.
func (s *State) find(match func(*Node) bool) *Node {
	for i := range s.Nodes {
		if match(&s.Nodes[i]) {
			return &s.Nodes[i]
		}
	}
	return nil
}

func (s *State) count(match func(*Node) bool) (n int) {
	for i := range s.Nodes {
		if match(&s.Nodes[i]) {
			n++
		}
	}
	return n
}

func (s *State) node(id string) *Node {
	at, found := slices.BinarySearchFunc(s.Nodes, id, func(n Node, id string) int { return strings.Compare(n.ID, id) })
	if !found {
		return nil
	}
	return &s.Nodes[at]
}

// names returns the regions of the members that match, sorted.
func (s *State) names(match func(*Node) bool) (list []string) {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.Name != "" && match(n) && !slices.Contains(list, n.Name) {
			list = append(list, n.Name)
		}
	}
	slices.Sort(list)
	return list
}

// CheckName returns an error unless a member is in the region.
func (s *State) CheckName(name string) error {
	known := s.names(func(*Node) bool { return true })
	switch {
	case len(known) == 0:
		return Error("ERR No node has a region. Set cluster-region on every node")
	case !ValidName(name) || name == "":
		return Error("ERR Invalid region name. The regions are: " + strings.Join(known, ", "))
	case !slices.Contains(known, name):
		return Error("ERR Unknown region '" + name + "'. The regions are: " + strings.Join(known, ", "))
	}
	return nil
}

// Promoting reports whether the last promotion has not reached every shard.
func (s *State) Promoting() bool { return s.superseded() != nil }

// superseded returns a primary that has its slots from before the last promotion, or nil.
func (s *State) superseded() *Node {
	return s.find(func(n *Node) bool { return n.Owner && n.Claims < s.Promotion })
}

// misplaced returns a primary with slots outside a region, or nil.
func (s *State) misplaced(name string) *Node {
	return s.find(func(n *Node) bool { return n.Owner && n.Name != name })
}

// follows reports whether n is a working copy of a primary in a region.
func (n *Node) follows(primary *Node, name string) bool {
	return n.Primary == primary.ID && n.Name == name && n.Connected && n.Synced
}

func (s *State) hasCopy(primary *Node, name string) bool {
	return s.find(func(n *Node) bool { return n.follows(primary, name) }) != nil
}
