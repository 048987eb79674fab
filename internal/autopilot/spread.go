package autopilot

import "slices"

// overlap counts how many of the others share a node's zone, and how many its host. Less is better.
func overlap(n *Node, others []*Node) []int {
	count := make([]int, 2)
	for _, o := range others {
		if o != n && o.Zone == n.Zone {
			count[0]++
		}
		if o != n && o.Host == n.Host {
			count[1]++
		}
	}
	return count
}

// farthest returns the candidate that overlaps least with the others, or nil. Of equals it takes one whose zone and host
// have the most candidates, so that the last shard still has a choice.
func farthest(candidates, others []*Node) (best *Node) {
	zones, hosts := map[string]int{}, map[string]int{}
	for _, n := range candidates {
		zones[n.Zone]++
		hosts[n.Host]++
	}
	var least []int
	for _, n := range candidates {
		if cost := append(overlap(n, others), -zones[n.Zone], -hosts[n.Host]); best == nil || slices.Compare(cost, least) < 0 {
			best, least = n, cost
		}
	}
	return best
}

// nearest returns the replica that adds least to the spread of its shard. Of equals it takes one that has not
// synchronized, and then the one with the last name.
func nearest(replicas, members []*Node) *Node {
	return slices.MaxFunc(replicas, func(a, b *Node) int {
		if c := slices.Compare(overlap(a, members), overlap(b, members)); c != 0 {
			return c
		}
		if a.Synced == b.Synced {
			return byName(a, b)
		} else if a.Synced {
			return -1
		}
		return 1
	})
}

// spreadShards adds a spare to a shard if it is better placed than one of the replicas. That one is then a surplus.
func (l *layout) spreadShards() Step {
	for _, h := range l.shards {
		replicas := l.staying(h)
		if !l.settled(h) || h.draining || len(replicas) == 0 || len(filter(h.members(), l.retiring)) > 0 || len(replicas) != l.Goal.Replicas ||
			len(filter(replicas, synced)) != len(replicas) {
			continue
		}
		if step := spread(h, l.spares, replicas, h.members()); step.Kind != None {
			return step
		}
	}
	return Step{}
}

// spread does that within one region. members are the shard's nodes there.
func spread(h *shard, spares, replicas, members []*Node) Step {
	worst := nearest(replicas, members)
	rest := without(members, worst)
	if n := farthest(spares, rest); n != nil && slices.Compare(overlap(n, rest), overlap(worst, rest)) < 0 {
		return replicate(n, h, "It spreads the shard over more zones or hosts than "+label(worst)+" does.")
	}
	return Step{}
}
