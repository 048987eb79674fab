package cluster

import (
	"fmt"
	"time"

	"clusternode/slots"
)

// If either shard is synchronous, SETSLOT NODE transfers an open slot as migration.go describes: a failover of the
// source could undo an assignment that no majority knows. Both sides keep the slot open until the claim is final, so
// after a failed transfer the target keeps its keys, and the source still redirects to it.

// openOfferLife is how long the offer of an open slot lasts, so that an interrupted command blocks no other transfer.
const openOfferLife = 2 * time.Second

// TransferNeeded is returned by SetSlotNode if the slot must be transferred by OfferOpen and TakeOpen first.
type TransferNeeded struct{ Source string }

func (TransferNeeded) Error() string {
	return "ERR With cluster-durability sync, a majority must confirm the new owner of a slot. " +
		"Send CLUSTER SETSLOT NODE again, outside a transaction"
}

// transferSource returns the node from which a slot has to be transferred to n, or nil if it can simply be bound to n.
func (m *Machine) transferSource(s slots.Slot, n *node) *node {
	source := m.bound[s]
	if source == nil && n == m.self {
		source = m.importing[s]
	}
	if source == nil || source == n || !source.rec.sync.binds() && !n.rec.sync.binds() {
		return nil
	}
	open := m.importing[s] != nil
	abandoned := n == m.self && !open && source.primary() && !m.claimed(s) // by DELSLOTS
	bystander := n != m.self && open && source != m.self
	if abandoned || bystander || source.lacks(CapSyncKeyByKey) || n.lacks(CapSyncKeyByKey) {
		return nil
	}
	return source
}

// transfersOpen reports whether this node is a side of the transfer of an open slot to n, which is being decided.
func (mg *migrator) transfersOpen(s slots.Slot, n *node) bool {
	mg.endOutgoing()
	gives := mg.migrating[s] != nil && (mg.outgoing.released(s) || mg.bound[s] == n && mg.mayReturn(s))
	takes := mg.importing[s] != nil && n == mg.self && mg.incoming.slots.Has(s)
	return gives || takes
}

// mayReturn reports whether a slot is bound to a node that has no final claim to it, so that its source may keep it.
func (c *core) mayReturn(s slots.Slot) bool {
	owner := c.bound[s]
	return owner != nil && (owner.claimsProvisionally(s) || !owner.claims(s))
}

// OfferOpen allows the target of a migrating slot to take it. The slot must have no keys here.
func (m *Machine) OfferOpen(now time.Duration, s slots.Slot, to string) error {
	m.at(now)
	mg := &m.migration
	mg.endOutgoing()
	var set slots.Set
	set.Add(s)
	if g := &mg.outgoing; g.given() && g.slots == set {
		return nil
	}
	if err := mg.canGiveOpen(to, s); err != nil {
		return err
	}
	unsettled := m.slotRepl.unsettled.Has(s) && m.self.rec.sync.binds()
	if mg.offering() && mg.outgoing.slots != set || unsettled || m.awaitsOpening(&set) {
		return ErrMoveBusy
	}
	mg.outgoing = outgoingMigration{to: to, slots: set, lapses: m.now + openOfferLife}
	return nil
}

func (mg *migrator) canGiveOpen(to string, s slots.Slot) error {
	switch target := mg.migrating[s]; {
	case mg.self.rolledBack():
		return errRolledBack
	case mg.bound[s] != mg.self:
		return errMoveNotMine
	case target == nil || target.id != to:
		return Error(fmt.Sprintf("ERR Slot %d is not migrating to that node. Check CLUSTER NODES on its owner", s))
	case mg.self.owned == 1 && len(mg.importing) > 0: // without slots, no replica could take over the imported keys
		return errMoveImporting
	}
	return nil
}

// canGiveOffered checks an offer again when the target asks for the slots.
func (mg *migrator) canGiveOffered() error {
	g := &mg.outgoing
	if g.lapses == 0 {
		return mg.canGive(g.to, &g.slots)
	}
	for s := range g.slots.All() {
		if err := mg.canGiveOpen(g.to, s); err != nil {
			return err
		}
	}
	return nil
}

// TakeOpen asks the source of an importing slot for it. View.Takes shows when that is decided.
func (m *Machine) TakeOpen(now time.Duration, s slots.Slot) error {
	m.at(now)
	mg, source := &m.migration, m.importing[s]
	mg.endOutgoing()
	var set slots.Set
	set.Add(s)
	switch {
	case m.bound[s] == m.self || mg.incoming.slots.Has(s):
		return nil
	case source == nil:
		return slotError(int(s), "is not being imported")
	case m.bound[s] != source:
		return slotError(int(s), "is not served by the source node")
	case mg.incoming.from != "" || mg.outgoing.given() || m.awaitsOpening(&set):
		return ErrMoveBusy
	}
	mg.beginTaking(source.id, &set)
	m.dirty.view = true
	return nil
}

// Takes reports whether this node has asked for an importing slot, and does not know the result yet.
func (v *View) Takes(s slots.Slot) bool { return v.taking != nil && v.taking.Has(s) }

// withoutImporting returns the slots of set that are not being imported key by key. The keys of the others must stay,
// whoever owns them.
func withoutImporting(set slots.Set, importing map[slots.Slot]*node) *slots.Set {
	for s := range importing {
		set.Remove(s)
	}
	return &set
}
