package cluster

import "slices"

// A rolling update stops the next node as soon as one readiness probe has succeeded. So a node that starts empty must not
// be ready, even for a moment, until it knows that no shard is missing the copy that it may have held.

// whyNotReady covers what only the autopilot knows. The server checks the data and the replication link.
func (ap *pilot) whyNotReady() string {
	switch p := &ap.doc.pilot; {
	case ap.cfg.Autopilot.Mode == AutopilotOff:
		return ""
	case ap.members[ap.self.id].Forgotten || ap.dismissed:
		return "this node was removed from the cluster"
	case ap.assigned == 0 || p.on && !p.formed:
		return "the cluster has not formed yet"
	case p.on && !ap.listsAgree(func(n *node) bool { return n == ap.self || n.answered != 0 && n.reachable() }):
		return "a majority of the voters has not answered"
	}
	spare := ap.self.primary() && ap.self.owned == 0 && !ap.self.rec.witness
	for _, n := range ap.order {
		switch {
		case n.rec.HumanName != ap.self.rec.HumanName || ap.replacement(n) != ap.self:
		case ap.doc.pilot.on && ap.doc.group().has(n.id):
			return "its predecessor " + n.id + " is still a voter"
		case spare:
			return "it has not taken the place of its predecessor " + n.id
		}
	}
	if spare && !ap.wasReady {
		return ap.whySpareNotReady()
	}
	return ""
}

func (ap *pilot) whySpareNotReady() string {
	// The members, their records and the document arrive separately. The digest of a heartbeat covers them all.
	agrees := func(n *node) bool { return n.owner() && n.answered != 0 && n.mismatch == 0 }
	if !slices.ContainsFunc(ap.order, agrees) {
		return "it is still joining the cluster"
	}
	if !ap.doc.piloted() || ap.doc.retires(ap.self) {
		return ""
	}
	copies := map[string]int{}
	for _, n := range ap.order {
		if ap.connected(n) && ap.synced(n) && ap.doc.countTogether(n, ap.self) {
			copies[n.rec.Primary]++
		}
	}
	needed := ap.doc.neededCopies(ap.self, ap.order)
	for _, n := range ap.order {
		if n.owner() && copies[n.id] < needed {
			return "it has no role, and the shard of " + n.id + " lacks a synchronized replica"
		}
	}
	return ""
}
