package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"clusternode/slots"
)

// AddSlots binds slots to this node: CLUSTER ADDSLOTS and ADDSLOTSRANGE. Either
// all are bound or none.
func (m *Machine) AddSlots(now time.Duration, ranges []slots.Range) error {
	m.at(now)
	err := checkSlots(ranges, func(s slots.Slot) (string, bool) { return "is already busy", m.bound[s] == nil })
	if err != nil {
		return err
	}
	if err := checkNoWitness(m.self); err != nil {
		return err
	}
	if !m.self.primary() {
		return errAddSlotsReplica
	}
	dead := m.hasFailedCompetitor()
	if dead {
		if err := m.canBump(); err != nil {
			return err
		}
	}
	if !m.self.owner() && !m.doc.standby(m.self) { // a standby's keys may be those of a region that was given up
		m.self.rec.region.Claims = m.doc.regions.Promotion
	}
	eachSlot(ranges, func(s slots.Slot) {
		delete(m.importing, s)
		m.bind(s, m.self)
	})
	m.events.slots.command |= movedByAddSlots
	if dead {
		m.bumpEpoch()
	}
	m.slotsChanged(true)
	return nil
}

// hasFailedCompetitor reports whether a failed node's claims rank at least as high as this node's. The slots that an
// operator adds may have been that node's. It must not take them back when it returns, as it does in Redis, because it
// lacks the writes since then.
func (m *Machine) hasFailedCompetitor() bool {
	return slices.ContainsFunc(m.order, func(n *node) bool { return n.fail && (n.epoch() > m.self.epoch() || m.tiedWith(n)) })
}

// DelSlots unbinds slots, whoever owns them: CLUSTER DELSLOTS and
// DELSLOTSRANGE. A claim of another node binds its slots again, unless it has failed: then
// its claims do not count until it is back.
func (m *Machine) DelSlots(now time.Duration, ranges []slots.Range) error {
	m.at(now)
	err := checkSlots(ranges, func(s slots.Slot) (string, bool) { return "is already unassigned", m.bound[s] != nil })
	if err != nil {
		return err
	}
	var gone slots.Set
	eachSlot(ranges, func(s slots.Slot) {
		m.bind(s, nil)
		gone.Add(s)
	})
	m.files.slots.Subtract(&gone) // their keys stay
	for _, n := range m.order {
		if n.fail {
			n.rec.Claims.Subtract(&gone)
			n.observed.claims.current = false
		}
	}
	m.slotsChanged(false)
	return nil
}

// checkSlots looks at every slot before any is changed.
func checkSlots(ranges []slots.Range, check func(slots.Slot) (string, bool)) error {
	var seen slots.Set
	for _, r := range ranges {
		for s := int(r.First); s <= int(r.Last); s++ {
			if problem, ok := check(slotOf(s)); !ok {
				return slotError(s, problem)
			}
			if seen.Has(slotOf(s)) {
				return slotError(s, "specified multiple times")
			}
			seen.Add(slotOf(s))
		}
	}
	return nil
}

func eachSlot(ranges []slots.Range, f func(slots.Slot)) {
	for _, r := range ranges {
		for s := int(r.First); s <= int(r.Last); s++ {
			f(slotOf(s))
		}
	}
}

// slotsChanged follows an edit of the table by an admin. gained: this node has more
// slots than before; that is on disk before the admin is answered, since who had them
// may forget them then. Claims of others are looked at again in the next second, not at once: an edit should be seen, as in Redis.
func (m *Machine) slotsChanged(gained bool) {
	m.dirty.state, m.dirty.view = true, true
	m.save(gained)
}

// FlushSlots unbinds all slots of this node. empty: it holds no keys.
func (m *Machine) FlushSlots(now time.Duration, empty bool) error {
	m.at(now)
	if !empty {
		return errFlushSlotsData
	}
	m.unbind(m.self)
	m.slotsChanged(true)
	return nil
}

// checkNoArchive refuses to begin a key-by-key migration while the archive is on. A restore takes each slot from one shard,
// but during such a migration neither shard has all of its keys.
func (c *Config) checkNoArchive() error {
	if c.Archive {
		return Error("ERR Slots cannot be migrated key by key while archive-url is set. Use 'clusternode cluster reshard' or CLUSTER MIGRATESLOTS")
	}
	return nil
}

// MigratesAtomically reports whether SETSLOT MIGRATING stands for an atomic migration, because the slot must not move
// key by key. IMPORTING then has nothing to prepare. If it reports false, SetSlotMigrating or SetSlotImporting decides.
// One of from and to is this node. keys counts the slot's keys here, and tenant says that a tenant is pinned to it.
//
// The source decides. A target reports true only for the reasons that the source knows too, and accepts either kind.
func (m *Machine) MigratesAtomically(s slots.Slot, from, to string, keys int, tenant bool) bool {
	source, target := m.nodes[from], m.nodes[to]
	if source == nil || target == nil || source == target || m.bound[s] != source {
		return false
	}
	if !target.primary() || target.rec.witness || !m.Supports(from, capAtomicSetSlot) {
		return false
	}
	open := m.migrating[s] != nil || m.importing[s] != nil
	// An atomic migration would delete them, and a tool may want to send them to their owner instead.
	strayKeys := target == m.self && keys > 0 && !m.doomed.Has(s) && !m.self.rec.Incoming.Has(s)
	if open || strayKeys || m.sync.starting != 0 {
		return false
	}
	return tenant || m.needsAtomic(s, source, target) || source == m.self && m.prefersAtomic(s, target)
}

func (m *Machine) needsAtomic(s slots.Slot, source, target *node) bool {
	archiving := (source.rec.Capabilities | target.rec.Capabilities).Has(capArchiving)
	return archiving || cmp.Or(m.cfg.checkUnpinned(s), m.sync.checkKeyByKey(source, target)) != nil
}

// MayFallBack reports whether a slot of this node, without a tenant, may migrate key by key after the atomic migration
// that MigratesAtomically chose has failed.
func (m *Machine) MayFallBack(s slots.Slot, to string) bool {
	target := m.nodes[to]
	return target != nil && m.bound[s] == m.self && !m.needsAtomic(s, m.self, target) && !m.hasLeftovers(s)
}

// prefersAtomic reports whether a slot of this node could migrate key by key, but not as safely.
func (m *Machine) prefersAtomic(s slots.Slot, target *node) bool {
	synchronous := m.self.rec.sync.binds() || target.rec.sync.binds()
	if !synchronous || len(m.migrating)+len(m.importing) > 0 { // an atomic migration would be refused
		return false
	}
	// Only a primary with slots can be replaced, so its replicas would not keep the imported keys available.
	firstSlot := !target.owner() && m.hasReplica(target)
	return firstSlot || m.hasLeftovers(s)
}

// SetSlotMigrating marks a slot of this node as going to another primary.
func (m *Machine) SetSlotMigrating(now time.Duration, s slots.Slot, id string) error {
	m.at(now)
	if m.bound[s] != m.self {
		return Error(fmt.Sprintf("ERR I'm not the owner of hash slot %d", s))
	}
	if err := m.cfg.checkUnpinned(s); err != nil {
		return err
	}
	n, err := m.slotTarget(id, dontKnowNode(id))
	if err == nil {
		err = m.migration.movesAtOnce(s)
	}
	if err == nil {
		err = m.sync.checkKeyByKey(m.self, n)
	}
	if err == nil && m.migrating[s] != n { // a migration that has begun may be resumed
		err = cmp.Or(m.checkDatabases(m.self, n), m.sync.checkSyncTarget(m.self, n), m.sync.checkOpening())
	}
	if err == nil && m.migrating[s] == nil {
		err = m.cfg.checkNoArchive()
	}
	if err != nil {
		return err
	}
	m.migrating[s] = n
	if a, came := m.came[s]; came && a.isOf(n) { // its claim will be a new one
		delete(m.came, s)
	}
	m.slotsChanged(false)
	return nil
}

// SetSlotImporting marks a slot as coming from another primary. keys is the number of keys of the slot
// here: those that are being deleted still would take the ones that come along.
func (m *Machine) SetSlotImporting(now time.Duration, s slots.Slot, id string, keys int) error {
	m.at(now)
	if m.bound[s] == m.self {
		return Error(fmt.Sprintf("ERR I'm already the owner of hash slot %d", s))
	}
	if err := m.cfg.checkUnpinned(s); err != nil {
		return err
	}
	n, err := m.slotTarget(id, dontKnowNode(id))
	if err == nil {
		err = cmp.Or(checkNoWitness(m.self), m.migration.movesAtOnce(s))
	}
	if err == nil {
		err = m.sync.checkKeyByKey(n, m.self)
	}
	// A node needs this state to send stray keys to their owner, for which they are ordinary writes.
	if err == nil && m.importing[s] == nil && keys == 0 {
		err = cmp.Or(m.cfg.checkNoArchive(), m.sync.checkSyncTarget(n, m.self), m.sync.checkOpening())
	}
	if err != nil {
		return err
	}
	if m.migrating[s] != nil && m.mayReturn(s) {
		return ErrOwnerUnconfirmed
	}
	if m.doomed.Has(s) && keys > 0 {
		return ErrSlotDoomed
	}
	if m.doomed.Has(s) { // the record says so to a replica that takes over
		m.doomed.Remove(s)
		m.dirty.record = true
	}
	m.importing[s] = n
	delete(m.slotRepl.inherited, s) // the operator finishes this import
	delete(m.slotRepl.released, s)
	m.slotsChanged(false)
	return nil
}

// SetSlotStable ends importing and migrating of a slot. It does not end a move that goes by itself: if who should have
// the slots is gone for good, CLUSTER FORGET of that node brings them back.
func (m *Machine) SetSlotStable(now time.Duration, s slots.Slot) error {
	m.at(now)
	if err := m.migration.movesAtOnce(s); err != nil {
		return err
	}
	delete(m.importing, s)
	delete(m.migrating, s)
	m.slotsChanged(false)
	return nil
}

// SetSlotNode binds a slot to a primary. keys is the number of keys of the slot
// here. Where slots cannot migrate key by key, it only confirms their owner. See also TransferNeeded.
func (m *Machine) SetSlotNode(now time.Duration, s slots.Slot, id string, keys int) error {
	m.at(now)
	n, err := m.slotTarget(id, unknownNode(id))
	if err == nil && m.migration.transfersOpen(s, n) {
		err = ErrOwnerUnconfirmed
	}
	if err == nil && !m.migration.outgoing.offersOpen(s) {
		err = m.migration.movesAtOnce(s)
	}
	// A migration that was open when the other shard became synchronous, or the archive was turned on, may be finished.
	owner, closed := m.bound[s], m.importing[s] == nil && m.migrating[s] == nil
	if err == nil && owner != nil && closed && (owner != n || n.claimsProvisionally(s)) {
		err = cmp.Or(m.sync.checkKeyByKey(owner, n), m.cfg.checkNoArchive())
		if (err != nil || owner == n) && owner != m.self && n != m.self {
			err = ErrOwnerUnconfirmed
		}
	}
	if err != nil {
		return err
	}
	imported := n == m.self && m.importing[s] != nil
	if imported { // others let a strictly greater configEpoch win
		if err := m.canBump(); err != nil {
			return err
		}
	}
	wasMine := m.bound[s] == m.self
	// The tool gets the same error whether or not this node has already received the target's claim.
	leftovers := m.bound[s] == n && m.importing[s] == n && m.hasLeftovers(s)
	if (wasMine || leftovers) && n != m.self && keys != 0 {
		return Error(fmt.Sprintf("ERR Can't assign hashslot %d to a different node while I still hold keys for this hash slot.", s))
	}
	if source := m.transferSource(s, n); source != nil {
		return TransferNeeded{source.id}
	}
	// In a reshard, most nodes have received and synced the target's claim by now.
	open := m.migrating[s] != nil || m.importing[s] != nil || m.slotRepl.assigned[s] != nil
	if m.bound[s] == n && !wasMine && n.claims(s) && !open && !m.saving.failing && !m.diskUnusable() {
		return nil
	}
	if keys == 0 {
		delete(m.migrating, s)
	}
	if wasMine && n != m.self { // it has no keys left, but a data file may
		m.files.redundant.slots.Add(s)
	}
	reassigned := m.slotRepl.assigned[s] != nil
	if n == m.self && !n.owner() && !m.doc.standby(n) {
		n.rec.region.Claims = m.doc.regions.Promotion
	}
	m.bind(s, n)
	if n == m.self {
		m.events.slots.command |= movedBySetSlot
	} else if wasMine || reassigned {
		m.noteAssigned(s, n)
	}
	if wasMine && n != m.self && m.self.owned == 0 && m.cfg.AllowReplicaMigration && !m.keepsShard(m.self, &slots.Set{}) {
		m.logf(LogNotice, "Configuration change detected. Reconfiguring myself as a replica of %s", n.label())
		m.emitFollow(n, causeLastSlots)
		m.becomeReplica(n)
	}
	if imported {
		m.came[s] = arrival{m.importing[s], m.now + m.cfg.patience()}
		delete(m.importing, s)
		m.newConfigEpoch() // though it may have the greatest that it knows: another one may be on its way
		m.logf(LogNotice, "configEpoch updated after importing slot %d", s)
	}
	m.dirty.tellAll = m.dirty.tellAll || wasMine != (n == m.self) // the slot may go on in a moment
	m.slotsChanged(n == m.self && !wasMine)
	return nil
}

// slotTarget finds a primary; missing is the error if there is no such node.
func (m *Machine) slotTarget(id string, missing error) (*node, error) {
	n := m.nodes[id]
	if n == nil {
		return nil, missing
	}
	if !n.primary() {
		return nil, errTargetReplica
	}
	return n, checkNoWitness(n)
}

// CanSetSlot reports the error of SETSLOT on a replica, which Redis checks
// before the arguments.
func (v *View) CanSetSlot() error {
	if v.IsReplica() {
		return errSetSlotReplica
	}
	return nil
}
