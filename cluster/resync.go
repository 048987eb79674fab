package cluster

import (
	"slices"
	"time"

	"clusternode/internal/datasafety/discard"
	"clusternode/slots"
)

// A replica judges its primary before a full resynchronization replaces its data. This file collects the evidence, and
// package discard decides. It does not use the save counter, so it also holds where the detection of a rollback fails.

// wentBack reports whether a primary's record is behind that of its previous incarnation. Epochs and in-sync sets are
// synced before they are announced, so no crash causes that.
func wentBack(old, next *Record) bool {
	if old.Version.Boot == next.Version.Boot || old.Version == (Version{}) || old.Claims.Empty() || old.directory.rolledBack() {
		return false
	}
	if next.ConfigEpoch != old.ConfigEpoch {
		return next.ConfigEpoch < old.ConfigEpoch
	}
	sameTerm := next.IsPrimary() && next.Shard == old.Shard && next.sync.term == old.sync.term
	rewritten := next.sync.counter == old.sync.counter && next.sync.members != old.sync.members
	return sameTerm && old.sync.on() && (next.sync.counter < old.sync.counter || rewritten)
}

// watchPrimary is called with each new record of this replica's primary.
func (m *Machine) watchPrimary(p *node, old *Record) {
	if old.Version.Boot != p.rec.Version.Boot {
		m.files.directory.ordered = false
		m.files.redundant.primaryRestarted = old.Version != Version{}
	}
	switch {
	case p.rolledBack(): // it knows, and has resumed its last role
		m.setRefusal(false)
	case wentBack(old, &p.rec) && !m.dataset.foreign && !p.leaps:
		m.logf(LogWarning, "Master %s has restarted with an older state than it had before. This replica keeps its data.", p.label())
		m.trackSlots()
		m.setRefusal(true)
	}
}

// setRefusal announces whether this replica refuses its primary, which then gets no lease.
func (m *Machine) setRefusal(on bool) {
	if d := &m.self.rec.directory; d.refuses != on {
		d.refuses, m.dirty.record, m.dirty.tellAll = on, true, true
		m.save(true)
	}
}

// refused reports whether a replica says that p has lost data. Writes to p would be lost when that replica takes over.
func (m *Machine) refused(p *node) bool {
	return slices.ContainsFunc(m.order, func(n *node) bool { return n.rec.directory.refuses && n.rec.Primary == p.id })
}

// endRefusal is called when this replica is promoted. It claims the slots that its primary has forgotten.
func (m *Machine) endRefusal() {
	if !m.self.rec.directory.refuses {
		return
	}
	m.setRefusal(false)
	for s := range m.files.slots.All() {
		if m.bound[s] == nil {
			m.bind(s, m.self)
		}
	}
}

// refusalWaitsFor names a replica that refuses its primary, and the remedy. It is "" if there is none.
func (m *Machine) refusalWaitsFor() string {
	for _, n := range m.order {
		if n.rec.directory.refuses && m.connected(n) {
			return "a decision about replica " + m.describe(n.id) + ", whose primary has restarted with older data. " +
				"To keep the replica's data, run CLUSTER FAILOVER TAKEOVER on it"
		}
	}
	return ""
}

// JudgePrimary describes this replica's primary as the sender of a snapshot. filled are the slots in which this node has
// keys. The primary counts as current once it has answered a heartbeat after since, so repeat the call until then.
func (m *Machine) JudgePrimary(now, since time.Duration, filled *slots.Set) discard.Sender {
	m.at(now)
	if filled.Empty() {
		m.setRefusal(false)
	}
	s := discard.Sender{WentBack: m.self.rec.directory.refuses, Chosen: m.files.directory.ordered}
	p := m.nodes[m.self.rec.Primary]
	if p == nil {
		return s
	}
	if p.answered < since && p.since == 0 {
		m.ping(p)
	}
	set := &p.rec.sync
	s.Current = p.primary() && p.answered >= since && p.link && m.ends[p.id].boot == p.rec.Version.Boot && !m.catchingUp()
	s.RolledBack = p.rolledBack()
	s.HasAll = !m.copies().running() && m.files.successor.covers(p, &m.data)
	s.Unconfirmed = set.on() && (set.pending || !set.members.has(p.incarnation()))
	unclaimed := *filled
	for _, n := range m.order {
		if n.primary() {
			unclaimed.Subtract(&n.rec.Claims)
		}
	}
	s.Unclaimed = unclaimed.Len()
	return s
}
