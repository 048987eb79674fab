package autopilot

import "slices"

// A name in Goal.Retiring also covers later nodes with that name. A scale-in needs that, because a pod may restart empty
// before it is deleted. But a rebuilt machine has its old name too, and must get a role again.

// IDsOf replaces the names in a Request.Remove with the IDs of the nodes that have them now. It leaves unknown and
// ambiguous names for Rescale to judge.
func (s *State) IDsOf(names []string) (ids []string) {
	for _, name := range names {
		found := s.named(name)
		if len(found) == 0 || ambiguous(found) {
			ids = append(ids, name)
			continue
		}
		for _, n := range found {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// named returns the nodes with an ID or a name.
func (s *State) named(name string) (found []*Node) {
	for i := range s.Nodes {
		if n := &s.Nodes[i]; n.ID == name || n.Name == name && name != "" {
			found = append(found, n)
		}
	}
	return found
}

func ambiguous(namesakes []*Node) bool {
	inSeveralRegions := slices.ContainsFunc(namesakes, func(n *Node) bool { return !SameRegion(&n.Region, &namesakes[0].Region) })
	return inSeveralRegions || len(filter(namesakes, func(n *Node) bool { return n.Reachable })) > 1
}

// StillRetiring returns Goal.Retiring without the names that no node has, if the goal needs more nodes. A brief
// failure is no such need: a forgotten node that returns meanwhile would get a role, and then be stopped.
func (s *State) StillRetiring() []string {
	working := func(region string) int {
		staying, _ := s.stayingNodes(region)
		return len(filter(staying, func(n *Node) bool { return n.FailedFor < replaceAfter }))
	}
	lacksStandbys := func(region string) bool {
		return region != "" && working(region) > 0 && working(region) < s.Goal.Shards
	}
	if working(s.Regions.Home) >= s.Goal.nodes() && !slices.ContainsFunc(s.standbyRegions(), lacksStandbys) {
		return s.Goal.Retiring
	}
	return filter(s.Goal.Retiring, func(name string) bool { return len(s.named(name)) > 0 })
}

// reuseAdvice is a sentence about a retired node that still runs in a region, with the period before it, or "" if there is none.
func (l *layout) reuseAdvice(region string) string {
	at := slices.IndexFunc(l.Nodes, func(n Node) bool {
		hasRole := n.Voter || n.Witness || n.Primary != "" || !n.Slots.Empty()
		return n.Reachable && !hasRole && l.retiring(&n) && l.regionOf(&n) == region
	})
	if at < 0 {
		return ""
	}
	return ". " + label(&l.Nodes[at]) + " has retired. To use it again, stop it until it is forgotten, and start it with an empty dir"
}
