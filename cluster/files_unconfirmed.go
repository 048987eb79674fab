package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// The slot table that a node loads may be older than its data, if nodes.conf is an old copy or its journal was
// damaged. So the table alone never deletes keys. They stay hidden until another node is heard to claim their slot.

// unclaimedPatience is how long a slot may be without a claim while it passes between two other nodes.
const unclaimedPatience = 2 * time.Second

// unconfirmedLoss is the part of Machine.doomed that waits for a claim.
type unconfirmedLoss struct {
	slots slots.Set
	open  bool          // slots may have members
	since time.Duration // when the records of all primaries were known; 0: they are not
	// accepted has those slots with whose old keys an operator has chosen to continue.
	accepted slots.Set
}

// loseKeysIfClaimed is loseKeys for slots of which only the saved table says that other nodes own them.
func (m *Machine) loseKeysIfClaimed(set *slots.Set) {
	u := &m.loss.unconfirmed
	u.slots.Union(set)
	u.open, u.since = true, 0
	m.doomed.Union(set)
	m.dirty.record, m.dirty.claims, m.dirty.view = true, true, true
	m.save(false)
}

// confirmLosses has the keys of claimed slots deleted, and keeps those of slots that no node claims.
func (m *Machine) confirmLosses() {
	u := &m.loss.unconfirmed
	if !u.open {
		return
	}
	var claimed slots.Set
	undecided := false
	// A predecessor of this node may claim slots that it had released, and that may come back: see takeReturned.
	final := func(n *node, s slots.Slot) bool {
		return !n.claimsProvisionally(s) && !(n.rec.Shard == m.self.rec.Shard && m.migration.replacedInShard(n))
	}
	for s := range u.slots.All() {
		claims := func(n *node) bool { return n != m.self && n.raw != nil && n.claims(s) }
		switch {
		case !m.doomed.Has(s): // it has come back
			u.slots.Remove(s)
		case slices.ContainsFunc(m.order, func(n *node) bool { return claims(n) && final(n, s) }):
			claimed.Add(s)
		case slices.ContainsFunc(m.order, claims):
			undecided = true
		}
	}
	if u.slots.Subtract(&claimed); !claimed.Empty() {
		m.loseKeys(&claimed)
	}
	switch {
	case u.slots.Empty():
		*u = unconfirmedLoss{}
	case undecided, slices.ContainsFunc(m.order, func(n *node) bool { return n != m.self && n.raw == nil && n.primary() }):
		u.since = 0
	case u.since == 0:
		u.since = m.now
	case m.now-u.since < unclaimedPatience:
	default:
		if m.self.primary() && m.canBump() == nil {
			m.claimAccepted(u)
		}
		if !u.slots.Empty() {
			m.keepUnclaimed(&u.slots)
		}
		*u = unconfirmedLoss{}
	}
}

// claimAccepted serves the keys of slots that have migrated to a node whose directory is older than the migration. It
// removes those slots from u.
func (m *Machine) claimAccepted(u *unconfirmedLoss) {
	var set slots.Set
	for s := range u.slots.All() {
		if u.accepted.Has(s) {
			set.Add(s)
			m.bind(s, m.self)
		}
	}
	if set.Empty() {
		return
	}
	u.slots.Subtract(&set)
	m.bumpEpoch()
	m.slotsChanged(true)
	m.logf(LogWarning, "No node claims the slots %.200s. After CLUSTER ACCEPTROLLBACK, this node serves its old "+
		"keys of them.", set.String())
}

// keepUnclaimed leaves keys to the operator. The node does not claim their slots, because the keys may be outdated.
func (m *Machine) keepUnclaimed(set *slots.Set) {
	m.doomed.Subtract(set)
	m.files.slots.Subtract(set) // a restart keeps them too
	for s := range set.All() {
		if owner := m.bound[s]; owner != nil && m.self.primary() {
			_ = m.SetSlotImporting(m.now, s, owner.id, 0) // fails in a synchronous shard, where the keys stay all the same
		}
	}
	m.dirty.record, m.dirty.view = true, true
	m.save(true)
	m.logf(LogWarning, "No node claims the slots %.200s, which the saved cluster configuration assigns to other nodes. "+
		"It may be outdated. Keeping their keys: run 'clusternode cluster fix' to assign the slots.", set.String())
}
