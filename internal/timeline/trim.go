package timeline

import (
	"slices"

	"clusternode/internal/overview"
)

// fairShare is how many events of one kind about one node are kept in preference to older events.
const fairShare = 50

// Trim shortens a list, which has the oldest event first, in place. It keeps at most limit changes and at most limit other
// events, so that neither displaces the other.
func Trim[E any](list []E, limit int, event func(E) overview.Event) []E {
	if len(list) <= limit {
		return list
	}
	return trim(list, limit, limit, event)
}

func trim[E any](list []E, maxChanges, maxOthers int, event func(E) overview.Event) []E {
	var changes, others []int // positions in list
	for i, e := range list {
		if event(e).IsChange() {
			changes = append(changes, i)
		} else {
			others = append(others, i)
		}
	}
	at := func(i int) overview.Event { return event(list[i]) }
	dropped := append(excessChanges(changes, maxChanges, at), excessEvents(others, maxOthers, at)...)
	slices.Sort(dropped)
	kept := list[:0]
	for i, e := range list {
		if len(dropped) > 0 && dropped[0] == i {
			dropped = dropped[1:]
		} else {
			kept = append(kept, e)
		}
	}
	clear(list[len(kept):])
	return kept
}

// excessEvents first selects the oldest events of nodes that exceed their fair share, so that a flapping node does not
// displace everything else.
func excessEvents(positions []int, limit int, at func(int) overview.Event) (dropped []int) {
	excess := len(positions) - limit
	if excess <= 0 {
		return nil
	}
	type subject struct {
		node string
		kind overview.EventKind
	}
	subjectOf := func(i int) subject {
		e := at(i)
		return subject{e.Node, e.Kind}
	}
	counts := map[subject]int{}
	for _, i := range positions {
		counts[subjectOf(i)]++
	}
	var rest []int
	for _, i := range positions {
		if s := subjectOf(i); len(dropped) < excess && counts[s] > fairShare {
			counts[s]--
			dropped = append(dropped, i)
		} else {
			rest = append(rest, i)
		}
	}
	return append(dropped, rest[:excess-len(dropped)]...)
}

// excessChanges selects each change from the largest group at every level: tenants or other users, the kind, the user, and
// the text. So one user's flood, or that of many tenants, displaces only its own kind.
func excessChanges(positions []int, limit int, at func(int) overview.Event) (dropped []int) {
	if len(positions) <= limit {
		return nil
	}
	var all group
	for _, i := range positions {
		e := at(i)
		role := "user"
		if e.Tenant == e.User {
			role = "tenant"
		}
		all.add(i, role, string(e.Kind), e.User, e.Text)
	}
	for range len(positions) - limit {
		dropped = append(dropped, all.take())
	}
	return dropped
}

// group is a tree of changes.
type group struct {
	size      int
	parts     []*group // in the order of their oldest changes
	byName    map[string]*group
	positions []int // only in a leaf, the oldest first
}

func (g *group) add(position int, path ...string) {
	g.size++
	if len(path) == 0 {
		g.positions = append(g.positions, position)
		return
	}
	if g.byName == nil {
		g.byName = map[string]*group{}
	}
	part := g.byName[path[0]]
	if part == nil {
		part = new(group)
		g.byName[path[0]] = part
		g.parts = append(g.parts, part)
	}
	part.add(position, path[1:]...)
}

// take removes the oldest change of the largest part.
func (g *group) take() (position int) {
	g.size--
	if g.parts != nil {
		return slices.MaxFunc(g.parts, func(a, b *group) int { return a.size - b.size }).take()
	}
	position = g.positions[0]
	g.positions = g.positions[1:]
	return position
}
