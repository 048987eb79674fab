package autopilot

import (
	"cmp"
	"slices"
	"strings"
)

// shard is a primary with the nodes that belong to it.
type shard struct {
	primary  *Node
	replicas []*Node // reachable
	absent   []*Node // unreachable replicas and former primaries
	draining bool

	// standbys and absentStandbys are the same for the nodes outside Regions.Home.
	standbys, absentStandbys []*Node
}

func (h *shard) serving() bool { return h.primary.Reachable }

// unprotected reports whether the shard has replicas, but none that could take over yet.
func (h *shard) unprotected() bool {
	return len(h.replicas) > 0 && !slices.ContainsFunc(h.replicas, synced)
}

func (h *shard) members() []*Node { return append([]*Node{h.primary}, h.replicas...) }

// followers are the reachable replicas in all regions.
func (h *shard) followers() []*Node { return slices.Concat(h.replicas, h.standbys) }

// layout is a State sorted into shards and spares.
type layout struct {
	*State
	shards     []*shard // with slots, by shard ID
	empty      []*shard // with replicas or standbys, but no slots
	spares     []*Node  // in Regions.Home, by name; without the successors that a shard waits for
	sites      []*site  // by name
	successors map[*Node]*Node
	waitsFor   string // the first work that has to wait
}

func newLayout(s *State) *layout {
	l := &layout{State: s, successors: successors(s.Nodes)}
	byPrimary, byID := map[string]*shard{}, map[string]*shard{}
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.Primary == "" && !n.Witness {
			h := &shard{primary: n}
			if byPrimary[n.ID] = h; !n.Slots.Empty() {
				l.shards, byID[n.Shard] = append(l.shards, h), h
			}
		}
	}
	reserved := map[*Node]bool{}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		if h := byPrimary[n.Primary]; h != nil && n.Reachable {
			h.replicas = append(h.replicas, n)
		} else if h := byID[n.Shard]; h != nil && !n.Reachable {
			if reserved[l.successors[n]] = true; n != h.primary {
				h.absent = append(h.absent, n)
			}
		}
	}
	for _, h := range byPrimary {
		h.replicas, h.standbys = s.splitByHome(h.replicas)
		h.absent, h.absentStandbys = s.splitByHome(h.absent)
	}
	for i := range s.Nodes {
		switch h := byPrimary[s.Nodes[i].ID]; {
		case h == nil || !h.primary.Slots.Empty():
		case len(h.followers()) > 0:
			l.empty = append(l.empty, h)
		case l.usable(h.primary) && !reserved[h.primary]:
			l.spares = append(l.spares, h.primary)
		}
	}
	slices.SortStableFunc(l.shards, func(a, b *shard) int { return strings.Compare(a.primary.Shard, b.primary.Shard) })
	slices.SortStableFunc(l.spares, byName)
	l.findSites(l.spares)
	l.spares = filter(l.spares, s.atHome)
	l.markDraining()
	return l
}

func (s *State) splitByHome(nodes []*Node) (home, elsewhere []*Node) {
	return filter(nodes, s.atHome), filter(nodes, func(n *Node) bool { return !s.atHome(n) })
}

// successors maps unreachable nodes to the nodes that have replaced them.
func successors(nodes []Node) map[*Node]*Node {
	holders, found := map[string][]*Node{}, map[*Node]*Node{}
	for i := range nodes {
		if n := &nodes[i]; n.Reachable && n.Name != "" {
			holders[n.Name] = append(holders[n.Name], n)
		}
	}
	for i := range nodes {
		n := &nodes[i]
		if n.Reachable {
			continue
		}
		if namesakes := filter(holders[n.Name], func(o *Node) bool { return SameRegion(&n.Region, &o.Region) }); len(namesakes) == 1 {
			found[n] = namesakes[0]
		}
	}
	return found
}

// markDraining picks the surplus shards: those that keep the fewest nodes, and then those with the fewest slots.
// Draining a shard does not change that choice.
func (l *layout) markDraining() {
	surplus := len(l.shards) - l.Goal.Shards
	if surplus <= 0 {
		return
	}
	order := slices.Clone(l.shards)
	slices.SortStableFunc(order, func(a, b *shard) int {
		return cmp.Or(cmp.Compare(l.countRetiring(b), l.countRetiring(a)), cmp.Compare(a.primary.Slots.Len(), b.primary.Slots.Len()))
	})
	for _, h := range order[:surplus] {
		h.draining = true
	}
}

func (l *layout) countRetiring(h *shard) int {
	return len(filter(slices.Concat(h.members(), h.absent), l.retiring))
}

func (s *State) retiring(n *Node) bool {
	return slices.Contains(s.Goal.Retiring, n.ID) || n.Name != "" && slices.Contains(s.Goal.Retiring, n.Name)
}

// usable reports whether a node is a primary that can be given any role.
func (l *layout) usable(n *Node) bool {
	return n != nil && n.Reachable && n.Primary == "" && n.Slots.Empty() && n.Empty && !n.Migrating && !n.Witness && !l.retiring(n)
}

// staying are the reachable replicas of a shard that do not retire before it is drained.
func (l *layout) staying(h *shard) []*Node {
	return filter(h.replicas, func(n *Node) bool { return h.draining || !l.retiring(n) })
}

// wait notes work that cannot be done now, and returns no step.
func (l *layout) wait(what string) Step {
	l.waitsFor = cmp.Or(l.waitsFor, what)
	return Step{}
}

func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(v T) bool { return !keep(v) })
}

func without(list []*Node, n *Node) []*Node {
	return filter(list, func(o *Node) bool { return o != n })
}

func synced(n *Node) bool { return n.Synced }

// label names a node for an operator.
func label(n *Node) string {
	if n.Name == "" {
		return n.ID
	}
	return n.Name + " (" + n.ID[:min(len(n.ID), 8)] + ")"
}

// byName orders nodes by name, and the numbers in names by value: node-9 comes before node-10.
func byName(a, b *Node) int { return compareNames(a.Name, b.Name) }

func compareNames(a, b string) int {
	for a != "" && b != "" {
		x, y := leadingDigits(a), leadingDigits(b)
		if x == "" || y == "" {
			x, y = a[:1], b[:1]
		}
		if c := cmp.Or(cmp.Compare(len(x), len(y)), strings.Compare(x, y)); c != 0 {
			return c
		}
		a, b = a[len(x):], b[len(y):]
	}
	return strings.Compare(a, b)
}

func leadingDigits(s string) string { return s[:len(s)-len(strings.TrimLeft(s, "0123456789"))] }
