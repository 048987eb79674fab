package cluster

import "slices"

// A rolling update stops the next node as soon as one readiness probe has succeeded. So a node that starts empty must not
// be ready, even for a moment, until it knows that no shard is missing the copy that it may have held.

// whyNotReady covers what only the autopilot knows. The server checks the data and the replication link.
func (m *Machine) whyNotReady() string {
	switch p := &m.doc.pilot; {
	case m.cfg.Autopilot.Mode == AutopilotOff:
		return ""
	case m.members[m.self.id].Forgotten || m.pilot.dismissed:
		return "this node was removed from the cluster"
	case m.assigned == 0 || p.on && !p.formed:
		return "the cluster has not formed yet"
	case p.on && !m.listsAgree(func(n *node) bool { return n == m.self || n.answered != 0 && n.reachable() }):
		return "a majority of the voters has not answered"
	}
	spare := m.self.primary() && m.self.owned == 0 && !m.self.rec.witness
	for _, n := range m.order {
		switch {
		case n.rec.HumanName != m.self.rec.HumanName || m.replacement(n) != m.self:
		case m.doc.pilot.on && m.doc.group().has(n.id):
			return "its predecessor " + n.id + " is still a voter"
		case spare:
			return "it has not taken the place of its predecessor " + n.id
		}
	}
	if spare && !m.pilot.wasReady {
		return m.whySpareNotReady()
	}
	return ""
}

func (m *Machine) whySpareNotReady() string {
	// The members, their records and the document arrive separately. The digest of a heartbeat covers them all.
	agrees := func(n *node) bool { return n.owner() && n.answered != 0 && n.mismatch == 0 }
	if !slices.ContainsFunc(m.order, agrees) {
		return "it is still joining the cluster"
	}
	if !m.piloted() || m.retires(m.self) {
		return ""
	}
	copies := map[string]int{}
	for _, n := range m.order {
		if m.connected(n) && m.synced(n) {
			copies[n.rec.Primary]++
		}
	}
	for _, n := range m.order {
		if n.owner() && copies[n.id] < m.doc.pilot.goal.Replicas {
			return "it has no role, and the shard of " + n.id + " lacks a synchronized replica"
		}
	}
	return ""
}
