package autopilot

import (
	"slices"
	"strings"

	"clusternode/internal/region"
)

// Regions is the part of a State about regions. It is the zero value in a cluster without an active region.
type Regions struct {
	region.Document
	// Home is the region in which the primaries belong. Goal.Replicas applies to it.
	Home string
	// State and WaitsFor are those of region.Status.
	State, WaitsFor string
}

// changing reports whether the mode is starting or a switch is in progress. The planner then only adds and forgets nodes.
func (r *Regions) changing() bool {
	return r.State == region.StateStarting || r.State == region.StateSwitching
}

// regionOf returns the region toward which a node counts. It is Regions.Home for every node of a cluster without regions.
func (s *State) regionOf(n *Node) string {
	if s.Regions.Home == "" || n.Region.Name == "" && s.Regions.State == region.StateStarting {
		return s.Regions.Home
	}
	return n.Region.Name
}

func (s *State) atHome(n *Node) bool { return s.regionOf(n) == s.Regions.Home }

// inRegion returns the nodes of a list that count toward a region.
func (s *State) inRegion(name string, nodes []*Node) []*Node {
	return filter(nodes, func(n *Node) bool { return s.regionOf(n) == name })
}

// nodesIn returns all members of a region.
func (s *State) nodesIn(name string) (nodes []*Node) {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; s.regionOf(n) == name {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// standbyRegions returns the regions besides Regions.Home that have data nodes, sorted. The name "" stands for the
// nodes without a region.
func (s *State) standbyRegions() (names []string) {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; !s.atHome(n) && !n.Witness && !slices.Contains(names, n.Region.Name) {
			names = append(names, n.Region.Name)
		}
	}
	slices.Sort(names)
	return names
}

// silent reports whether no node of a region is reachable.
func (s *State) silent(name string) bool {
	return !slices.ContainsFunc(s.nodesIn(name), func(n *Node) bool { return n.Reachable && !n.Witness })
}

func (s *State) detached(n *Node) bool {
	return !s.atHome(n) && slices.Contains(s.Regions.Detached, n.Region.Name)
}

// inHomeText is " in region 'NAME'" for Regions.Home, or "" in a cluster without regions.
func (s *State) inHomeText() string {
	if s.Regions.Home == "" {
		return ""
	}
	return " in region '" + s.Regions.Home + "'"
}

// SameRegion reports whether two nodes with one name can be the same machine. Regions may use the same names.
func SameRegion(a, b *region.Record) bool { return a.Name == b.Name || a.Name == "" || b.Name == "" }

// awaitHandBack reports a primary outside the active region. A replica in that region takes over by itself.
func (l *layout) awaitHandBack() Step {
	for _, h := range l.shards {
		if h.serving() && !l.atHome(h.primary) && len(h.replicas) > 0 {
			return l.wait("a replica" + l.inHomeText() + " to catch up with " + label(h.primary) + " and take over")
		}
	}
	return Step{}
}

// settled reports whether a shard may lose nodes: its primary is serving in the active region, and stays there.
func (l *layout) settled(h *shard) bool {
	return h.serving() && l.atHome(h.primary) && !l.Regions.changing()
}

// standbyObstacle is what the regions make a migration wait for, or "". The primaries apply the same rule.
func (l *layout) standbyObstacle(from, to *Node) string {
	if l.Regions.Home == "" {
		return ""
	}
	for _, n := range []*Node{from, to} {
		if !l.atHome(n) {
			return "a replica" + l.inHomeText() + " to take over from " + label(n)
		}
	}
	state := region.State{Document: l.Regions.Document, Describe: func(id string) string { return label(l.node(id)) }}
	for i := range l.Nodes {
		n := &l.Nodes[i]
		state.Nodes = append(state.Nodes, region.Node{Record: n.Region, ID: n.ID, Shard: n.Shard, Primary: n.Primary, Witness: n.Witness, Connected: n.Reachable})
	}
	if err := state.CheckMigration(from.ID, to.ID); err != nil {
		return strings.TrimPrefix(err.Error(), "ERR "+region.WaitPrefix)
	}
	return ""
}

// standbyCopyAdvice is what a shard without a copy in the active region waits for, or "" if no standby can have its data.
func (l *layout) standbyCopyAdvice(h *shard) string {
	mayHaveData := func(n *Node) bool { return !l.Regions.Obsolete(&n.Region) }
	prefix := "a node of the shard of " + label(h.primary) + " to return. "
	if copies := filter(h.standbys, mayHaveData); len(copies) > 0 {
		return prefix + "Its standby " + label(copies[0]) + " is not elected automatically. If the other nodes are lost, " +
			"run CLUSTER FAILOVER TAKEOVER on the standby with the highest replication offset"
	}
	for _, n := range filter(h.absentStandbys, mayHaveData) {
		if l.successors[n] == nil && !l.detached(n) && n.Region.Name != "" {
			return prefix + "Its standby " + label(n) + " may have the data. If that is lost too, run " + detachCommand(n.Region.Name)
		}
	}
	return ""
}

func detachCommand(name string) string {
	return "'clusternode cluster region HOST:PORT detach " + name + "'"
}
