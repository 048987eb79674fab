package cluster

import (
	"maps"
	"time"

	"clusternode/slots"
)

// inheritOpenSlots makes the primary's open slots this replica's own, just before its promotion.
func (m *Machine) inheritOpenSlots(p *node) {
	m.migrating, m.importing = m.shardOpenSlots()
	maps.DeleteFunc(m.importing, func(s slots.Slot, _ *node) bool { return m.bound[s] == p }) // it inherits the claim
	m.unsettleMigrating(&p.rec.sync)
	r := &m.slotRepl
	r.inherited = map[slots.Slot]time.Duration{}
	for s := range m.importing {
		r.inherited[s] = 0
	}
	for _, s := range sortedKeys(r.copy) { // p may have failed before it learned of the loss
		if owner := m.bound[s]; owner != nil && owner != p && m.importing[s] == nil && m.leavesKeysBehind(p, s) {
			m.keepLeftovers(s)
		}
	}
	// The first state that it sends then opens the inherited slots, and ends the other imports.
	r.sent, r.copy = r.copy, nil
	maps.DeleteFunc(r.sent, func(s slots.Slot, _ openSlot) bool {
		return m.migrating[s] != nil || m.importing[s] != nil
	})
	if len(m.migrating)+len(m.importing) > 0 {
		m.logf(LogNotice, "Inherited %d migrating and %d importing slots", len(m.migrating), len(m.importing))
	}
}

// followOpenSlots prepares this node to replicate p. Within a shard the known
// state stays valid until p sends its own, in case p fails before that.
func (m *Machine) followOpenSlots(p *node) {
	r := &m.slotRepl
	r.received, r.replacedBy, r.inherited, r.released = Version{}, nil, nil, nil
	switch {
	case p.rec.Shard != m.self.rec.Shard:
		r.copy = nil
	case m.self.primary():
		r.copy, r.replacedBy = r.sent, p
	}
	r.sent, r.uncommitted, r.lastOpening = nil, nil, 0
}

// updateOpenSlots follows failovers at the other end of each migration.
func (m *Machine) updateOpenSlots() {
	if p := m.nodes[m.self.rec.Primary]; p != nil && p.raw != nil && !p.rec.Recalled && !p.rec.Capabilities.Has(CapOpenSlots) {
		m.setOpenSlotsCopy(nil) // this primary would never close them
	}
	for s, to := range m.migrating {
		if owner := m.bound[s]; owner != nil && owner != m.self && !m.mayReturn(s) { // a provisional claim is final now
			delete(m.migrating, s)
			m.slotsChanged(false)
		} else if next := m.replacementOf(to); next != nil {
			m.migrating[s] = next
			m.slotsChanged(false)
		}
	}
	for s, from := range m.importing {
		if next := m.replacementOf(from); next != nil && next == m.bound[s] {
			m.importing[s] = next
			m.slotsChanged(false)
		}
	}
}

// replacementOf returns the other node that now leads n's shard in place of n, or nil.
func (m *Machine) replacementOf(n *node) (next *node) {
	if n.primary() && (n.owned > 0 || !n.fail && n.rec.Claims.Empty()) {
		return nil
	}
	for _, o := range m.order {
		if o != m.self && o.owner() && o.rec.Shard == n.rec.Shard && (next == nil || o.epoch() > next.epoch()) {
			next = o
		}
	}
	return next
}

// finishInheritedImports claims imported slots that the source has given up. The
// SETSLOT NODE for this shard went to the old primary, so nobody else would.
func (m *Machine) finishInheritedImports() {
	inherited := m.slotRepl.inherited
	for _, s := range sortedKeys(inherited) {
		switch since := inherited[s]; {
		case m.importing[s] == nil:
			delete(inherited, s)
		case m.claimedElsewhere(s):
			inherited[s] = 0
		case since == 0:
			inherited[s] = m.now
		case m.majority(func(n *node) bool { return n.cleared > since }): // no election or claim was missed
			_ = m.SetSlotNode(m.now, s, m.self.id, 0) // fails during an atomic migration, and is retried
		}
	}
}

// claimedElsewhere reports whether a node has a better claim to the slot than the primary that this one replaced.
func (m *Machine) claimedElsewhere(s slots.Slot) bool {
	old := m.nodes[m.failover.deposed]
	oldClaims := old != nil && old.rec.Shard == m.self.rec.Shard && old.claims(s)
	for _, n := range m.order {
		if n.claims(s) && !(oldClaims && (n == old || old.rank(s).beats(n.rank(s)))) {
			return true
		}
	}
	return false
}
