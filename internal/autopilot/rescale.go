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
	next := State{Goal: s.Goal, Nodes: s.Nodes, Regions: s.Regions}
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
	shares := s.shares(g, voters)
	if grows > 0 { // the earlier scale-in is over for the nodes that are needed again, and those that have been forgotten
		for _, share := range shares {
			retired := s.keysIn(share.region, g.Retiring)
			needed := retired[:min(max(share.grows, 0), len(retired))]
			g.Retiring = filter(g.Retiring, func(name string) bool { return !slices.Contains(needed, name) })
		}
		g.Retiring = filter(g.Retiring, func(name string) bool {
			return slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.ID == name || n.Name == name })
		})
	}
	for _, name := range r.Remove {
		if err := next.remove(name, slices.Concat(s.Goal.Retiring, r.Forgotten)); err != nil {
			return *g, err
		}
	}
	if len(r.Remove) == 0 && grows < 0 {
		for _, share := range shares {
			staying, _ := next.stayingNodes(share.region)
			for _, n := range staying[min(max(len(staying)+share.grows, share.keeps), len(staying)):] {
				g.Retiring = append(g.Retiring, next.key(n))
			}
		}
	}
	slices.SortFunc(g.Retiring, compareNames)
	staying, witnesses := next.stayingNodes(s.Regions.Home)
	removesAtHome := slices.ContainsFunc(r.Remove, func(name string) bool { return s.regionOfKey(name) == s.Regions.Home })
	switch {
	case grows < 0 && g.nodes()+witnesses < voters:
		return *g, fmt.Errorf("a size of %s leaves fewer nodes%s than the %d voters. Keep more nodes, or add a witness", g.Size(), s.inHomeText(), voters)
	case removesAtHome && len(staying)+witnesses < voters:
		return *g, fmt.Errorf("fewer nodes than the %d voters would remain%s. Add a node first", voters, s.inHomeText())
	}
	return *g, nil
}

// share is what a change of the goal means for the nodes of one region.
type share struct {
	region string
	grows  int // negative if the region shrinks
	keeps  int // no scale-in leaves fewer nodes
}

// shares divides a change of the goal among the regions. A standby region keeps its number of copies per shard, unless
// it has as many as the active region. It also keeps enough nodes to take over the votes.
func (s *State) shares(next *Goal, voters int) []share {
	list := []share{{s.Regions.Home, next.nodes() - s.Goal.nodes(), next.nodes()}}
	for _, name := range s.standbyRegions() {
		staying, witnesses := s.stayingNodes(name)
		if name == "" || len(staying) == 0 {
			continue
		}
		before := min(max(len(staying)/max(s.Goal.Shards, 1), 1), 1+s.Goal.Replicas)
		after := min(before, 1+next.Replicas)
		if before == 1+s.Goal.Replicas {
			after = 1 + next.Replicas
		}
		list = append(list, share{name, next.Shards*after - s.Goal.Shards*before, max(next.Shards*after, voters-witnesses)})
	}
	return list
}

// idLength is the length of a node ID.
const idLength = 40

// keysIn returns the sorted keys that belong to a region. Regions with the same node names have IDs as keys, so with
// regions the order is that of the nodes' names. The ID of a forgotten node has no name or region, and is left out.
func (s *State) keysIn(region string, sorted []string) []string {
	keys := filter(sorted, func(key string) bool { return s.regionOfKey(key) == region })
	if s.Regions.Home == "" {
		return keys
	}
	keys = filter(keys, func(key string) bool { return len(key) != idLength || len(s.named(key)) > 0 })
	names := map[string]string{}
	for _, key := range keys {
		names[key] = key
		if n := s.node(key); n != nil {
			names[key] = n.Name
		}
	}
	slices.SortStableFunc(keys, func(a, b string) int { return compareNames(names[a], names[b]) })
	return keys
}

// regionOfKey returns the region of the node with an ID or a name, or Regions.Home if there is no such node.
func (s *State) regionOfKey(key string) string {
	if found := s.named(key); len(found) > 0 {
		return s.regionOf(found[0])
	}
	return s.Regions.Home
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
	sharesName := func(o *Node) bool { return o != n && (o.Reachable || !SameRegion(&n.Region, &o.Region)) }
	if n.Name == "" || slices.ContainsFunc(s.named(n.Name), sharesName) {
		return n.ID
	}
	return n.Name
}

// stayingNodes returns a region's data nodes that neither retire nor were replaced, by name, and counts such witnesses.
func (s *State) stayingNodes(region string) (nodes []*Node, witnesses int) {
	replaced := successors(s.Nodes)
	for i := range s.Nodes {
		switch n := &s.Nodes[i]; {
		case s.retiring(n) || replaced[n] != nil || s.regionOf(n) != region:
		case n.Witness:
			witnesses++
		default:
			nodes = append(nodes, n)
		}
	}
	slices.SortStableFunc(nodes, byName)
	return nodes, witnesses
}
