package cluster

import (
	"time"

	"clusternode/slots"
)

// A MIGRATE that does not finish can leave a key on both sides. If a client then deleted it on the source, ASK would
// lead to the copy. So in a synchronous shard, a migrating slot is unsettled after such a MIGRATE, a failover or a
// restart. It takes no writes until the server has had the target delete those copies.

// unsettleMigrating is called when this node continues migrations that it cannot know to be settled.
func (m *Machine) unsettleMigrating(set *syncRecord) {
	m.slotRepl.unsettled = slots.Set{}
	m.slotRepl.promotions++
	if set.binds() {
		for s := range m.migrating {
			m.slotRepl.unsettled.Add(s)
		}
	}
}

// Unsettle is called after a MIGRATE that may have left keys of a slot on both sides.
func (m *Machine) Unsettle(s slots.Slot) {
	m.slotRepl.unsettled.Add(s)
	m.dirty.view = true
}

// Settle is called when the target has no copy of this node's keys in a slot, and will accept none that was sent
// earlier. promotions is View.Promotions from before the work began.
func (m *Machine) Settle(now time.Duration, s slots.Slot, promotions uint64) {
	m.at(now)
	if promotions == m.slotRepl.promotions {
		m.slotRepl.unsettled.Remove(s)
		m.dirty.view = true
	}
}

func (m *Machine) viewUnsettled(v *View) {
	v.Promotions = m.slotRepl.promotions
	for s := range m.migrating {
		if m.slotRepl.unsettled.Has(s) && m.bound[s] == m.self && m.self.rec.sync.binds() {
			if v.Unsettled == nil {
				v.Unsettled = new(slots.Set)
			}
			v.Unsettled.Add(s)
		}
	}
}

// SyncMigrationTarget returns the node to which this synchronous primary is migrating a slot key by key, or "".
func (v *View) SyncMigrationTarget(s slots.Slot) string {
	t := v.Table
	if to := t.Migrating(s); to != slots.NoNode && t.Owner(s) == t.Myself() && v.rule.Synchronous {
		return t.Node(to).ID
	}
	return ""
}

// MaySendKeys reports whether a node with a lease may send or settle keys of a slot, in work that began at promotions.
// Read the lease before the view.
func (v *View) MaySendKeys(s slots.Slot, promotions uint64) bool {
	return v.Promotions == promotions && v.Table.Owner(s) == v.Table.Myself() && !v.Holds(s)
}

// Holds reports whether Held has a slot.
func (v *View) Holds(s slots.Slot) bool { return v.Held != nil && v.Held.Has(s) }

// IsUnsettled reports whether Unsettled has a slot.
func (v *View) IsUnsettled(s slots.Slot) bool { return v.Unsettled != nil && v.Unsettled.Has(s) }
