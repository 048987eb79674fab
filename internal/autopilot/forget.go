package autopilot

import "slices"

// forget removes failed nodes that were replaced, have retired, or have been away for an hour.
func (l *layout) forget() Step {
	for i := range l.Nodes {
		n := &l.Nodes[i]
		if n.Reachable {
			continue
		}
		if l.keptForStandby(n) { // This loop reports the standby, unless its region is detached.
			continue
		}
		reason := l.whyForget(n)
		if reason != "" && l.canForget(n) {
			return Step{Kind: Forget, Node: n.ID, Reason: reason}
		}
		switch name := l.regionOf(n); {
		case l.detached(n):
		case !l.atHome(n) && name != "" && l.silent(name):
			l.wait("region '" + name + "' to return. To go on without it, run " + detachCommand(name))
		case reason == "":
			l.wait("node " + label(n) + " to return or be replaced" + l.removalAdvice(n))
		case n.Voter:
			l.wait("another node to take the vote of " + label(n))
		case n.Needed:
			l.wait(l.neededAdvice(n))
		default:
			l.wait("the shard of " + label(n) + " to recover, so that this node can be forgotten")
		}
	}
	return Step{}
}

func (l *layout) whyForget(n *Node) string {
	switch {
	case n.FailedFor == 0:
	case l.retiring(n):
		return "It has retired and stopped."
	case l.successors[n] != nil:
		return label(l.successors[n]) + " has replaced it."
	case n.FailedFor >= forgetAfter && !outage(l.nodesIn(l.regionOf(n))):
		return "It failed more than an hour ago."
	case l.supplanted(n):
		return "A node has joined since it failed, and its shard is complete without it."
	}
	return ""
}

// supplanted reports whether an operator has answered a failure with a new node. A spare that was there before does not
// count, because the failed node may only be restarting. While a slot has no owner, the node may have its only copy.
func (l *layout) supplanted(n *Node) bool {
	if !l.unassigned().Empty() {
		return false
	}
	joinedSince := func(o *Node) bool { return o.Reachable && o.JoinedAt > n.HeardAt }
	return slices.ContainsFunc(l.nodesIn(l.regionOf(n)), joinedSince) && !l.anyShardLacks(n)
}

// anyShardLacks reports whether a shard is incomplete without a failed node.
func (l *layout) anyShardLacks(n *Node) bool {
	return slices.ContainsFunc(l.shards, func(h *shard) bool {
		short := len(filter(l.staying(h), synced)) < l.Goal.Replicas
		return h.primary == n || slices.Contains(h.absent, n) && short
	})
}

// replacedInShard reports whether a failed node has left a shard that is complete again. One that had no role counts
// after replaceAfter, because a new shard may be waiting for it.
func (l *layout) replacedInShard(n *Node) bool {
	wasMember := slices.ContainsFunc(l.shards, func(h *shard) bool { return slices.Contains(h.absent, n) })
	return (wasMember || n.FailedFor >= replaceAfter) && !l.anyShardLacks(n)
}

// canForget reports whether nothing depends on a failed node. It may return with the second copy of its shard, so
// it stays until there is another, or for an hour.
func (l *layout) canForget(n *Node) bool {
	if n.Voter || n.Needed || !n.Slots.Empty() || slices.ContainsFunc(l.empty, func(h *shard) bool { return h.primary == n }) {
		return false
	}
	at := slices.IndexFunc(l.shards, func(h *shard) bool { return slices.Contains(h.absent, n) || slices.Contains(h.absentStandbys, n) })
	if at < 0 {
		return true
	}
	h := l.shards[at]
	if name := l.regionOf(n); !l.atHome(n) {
		closing := slices.ContainsFunc(l.sites, func(r *site) bool { return r.name == name && r.closing })
		overdue := n.FailedFor >= forgetAfter && !l.silent(name)
		return h.serving() && (closing || overdue || slices.ContainsFunc(l.inRegion(name, h.standbys), synced))
	}
	return h.serving() && (l.Goal.Replicas == 0 || n.FailedFor >= forgetAfter || slices.ContainsFunc(h.replicas, synced))
}

// keptForStandby reports whether a failed node stays a member only because a standby still names it as its primary.
// If the node were forgotten, that standby would return as a primary with keys but no slots.
func (l *layout) keptForStandby(n *Node) bool {
	if n.Reachable || l.whyForget(n) == "" || !l.canForget(n) {
		return false
	}
	for i := range l.Nodes {
		o := &l.Nodes[i]
		staying := !l.retiring(o) && l.successors[o] == nil
		if o.Primary == n.ID && !l.atHome(o) && staying {
			return true
		}
	}
	return false
}

// outage reports whether a third of a region's nodes, or a whole zone, is unreachable. They are then likely to return.
func outage(nodes []*Node) bool {
	down, zoneUp := 0, map[string]bool{}
	for _, n := range nodes {
		if zoneUp[n.Zone] = zoneUp[n.Zone] || n.Reachable; !n.Reachable {
			down++
		}
	}
	for zone, up := range zoneUp {
		if zone != "" && !up {
			return true
		}
	}
	return 3*down >= len(nodes)
}
