package autopilot

import (
	"fmt"
	"slices"

	"clusternode/slots"
)

// MaxReplicas bounds Goal.Replicas, as the in-sync set of a shard is bounded.
const MaxReplicas = 31

// Request is a change of the goal. A nil field stays as it is.
type Request struct {
	Shards, Replicas *int
	Balance          *Balance
	// Remove has the IDs or names of nodes to retire. Without any, a scale-in retires those with the last names.
	Remove []string
	// Forgotten has those of Remove that have left the cluster, as a failed node may before the request is repeated.
	Forgotten []string
}

func (g *Goal) nodes() int { return g.Shards * (1 + g.Replicas) }

// Size returns words such as "3 shards with 1 replica each".
func (g *Goal) Size() string {
	text := count(g.Shards, "shard") + " with " + count(g.Replicas, "replica")
	if g.Shards != 1 {
		text += " each"
	}
	return text
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

// Rescale returns the goal after a request. Repeating a request changes nothing more.
func Rescale(s *State, r Request, voters int) (Goal, error) {
	next := State{Goal: s.Goal, Nodes: s.Nodes}
	g := &next.Goal
	g.Retiring = slices.Clone(g.Retiring)
	if r.Shards != nil {
		g.Shards = *r.Shards
	}
	if r.Replicas != nil {
		g.Replicas = *r.Replicas
	}
	if r.Balance != nil {
		g.Balance = *r.Balance
	}
	switch {
	case g.Shards < 1 || g.Shards > slots.Count:
		return *g, fmt.Errorf("the number of shards must be between 1 and %d", slots.Count)
	case g.Replicas < 0 || g.Replicas > MaxReplicas:
		return *g, fmt.Errorf("the number of replicas must be between 0 and %d", MaxReplicas)
	case g.Balance > ByLoad:
		return *g, fmt.Errorf("unknown balance %d", g.Balance)
	}
	grows := g.nodes() - s.Goal.nodes()
	slices.SortFunc(g.Retiring, compareNames)
	g.Retiring = g.Retiring[min(max(grows, 0), len(g.Retiring)):]
	if grows > 0 { // the earlier scale-in is over for nodes that have been forgotten
		g.Retiring = filter(g.Retiring, func(name string) bool {
			return slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.ID == name || n.Name == name })
		})
	}
	for _, name := range r.Remove {
		if err := next.remove(name, slices.Concat(s.Goal.Retiring, r.Forgotten)); err != nil {
			return *g, err
		}
	}
	staying, witnesses := next.stayingNodes()
	if len(r.Remove) == 0 && grows < 0 {
		for _, n := range staying[min(max(len(staying)+grows, g.nodes()), len(staying)):] {
			g.Retiring = append(g.Retiring, next.key(n))
		}
	}
	slices.SortFunc(g.Retiring, compareNames)
	staying, _ = next.stayingNodes()
	switch {
	case grows < 0 && g.nodes()+witnesses < voters:
		return *g, fmt.Errorf("a size of %s leaves fewer nodes than the %d voters. Keep more nodes, or add a witness", g.Size(), voters)
	case len(r.Remove) > 0 && len(staying)+witnesses < voters:
		return *g, fmt.Errorf("fewer nodes than the %d voters would remain. Add a node first", voters)
	}
	return *g, nil
}

// remove retires the node with an ID or a name.
func (s *State) remove(name string, removed []string) error {
	found := s.named(name)
	switch {
	case len(found) == 0 && !slices.Contains(removed, name):
		return fmt.Errorf("no node has the ID or name %q", name)
	case ambiguous(found):
		return fmt.Errorf("several nodes have the name %q: use an ID", name)
	case len(found) > 0 && !s.retiring(found[0]):
		s.Goal.Retiring = append(s.Goal.Retiring, name)
	}
	return nil
}

// key is what Goal.Retiring calls a node. A name also covers the node's successors.
func (s *State) key(n *Node) string {
	if n.Name == "" || slices.ContainsFunc(s.Nodes, func(o Node) bool { return o.Name == n.Name && o.ID != n.ID && o.Reachable }) {
		return n.ID
	}
	return n.Name
}

// stayingNodes returns the data nodes that neither retire nor were replaced, by name, and counts such witnesses.
func (s *State) stayingNodes() (nodes []*Node, witnesses int) {
	replaced := successors(s.Nodes)
	for i := range s.Nodes {
		switch n := &s.Nodes[i]; {
		case s.retiring(n) || replaced[n] != nil:
		case n.Witness:
			witnesses++
		default:
			nodes = append(nodes, n)
		}
	}
	slices.SortStableFunc(nodes, byName)
	return nodes, witnesses
}
