package cluster

import (
	"time"

	"clusternode/slots"
)

// loss holds the slots whose keys must be deleted because another node owns them now. The deletion waits until a
// majority of the voters knows that. Before, a replica of this node could be elected for these slots after it has
// replicated the deletion. It also waits for the standbys of other regions, see regions_reshard.go.
type loss struct {
	slots slots.Set
	seq   uint64    // of the record that a majority has to know
	next  slots.Set // for the next record
	open  bool      // slots or next is not empty

	unconfirmed unconfirmedLoss
}

// loseKeys schedules the deletion of the keys of slots. It continues after a restart.
func (m *Machine) loseKeys(taken *slots.Set) {
	m.loss.next.Union(taken)
	m.loss.open = true
	m.doomed.Union(taken)
	m.dirty.record, m.dirty.view = true, true
	m.save(false)
	m.logf(LogNotice, "%d slots are now owned by other nodes: deleting their keys from this node", taken.Len())
}

// dropImported is loseKeys after the transfer of slots has been decided. It spares those that are still importing.
func (m *Machine) dropImported(set *slots.Set) {
	if atomic := withoutImporting(*set, m.importing); !atomic.Empty() {
		m.loseKeys(atomic)
	}
}

// deleteLost sets Ready.Lost once that is safe. This node's record must be up to date.
func (m *Machine) deleteLost() {
	l := &m.loss
	if !l.open || m.lacksHistories() {
		return
	}
	if l.slots.Empty() {
		l.slots, l.seq, l.next = l.next, m.own.seq, slots.Set{}
		if m.doc.piloted() { // the next step waits for the deletion
			m.dirty.tellPrimaries = true
			m.sync.probeSoon()
		}
	}
	if !m.noVoters() && !m.quorate(func(n *node) bool { return n == m.self || n.knows >= l.seq }, nil) {
		return
	}
	if !m.regions.mayDelete(&l.slots, l.seq) {
		return
	}
	gone := l.slots
	l.slots, l.open = slots.Set{}, !l.next.Empty()
	for s := range gone.All() {
		if !m.doomed.Has(s) { // it has come back meanwhile
			gone.Remove(s)
		}
	}
	if !gone.Empty() {
		m.out.Lost = &gone
	}
}

// Deleted is called when the keys of Ready.Lost are gone.
func (m *Machine) Deleted(now time.Duration, set *slots.Set) {
	m.at(now)
	gone := *set
	gone.Subtract(&m.loss.slots) // these were regained and lost again meanwhile
	gone.Subtract(&m.loss.next)
	for s := range gone.All() {
		if m.doomed.Has(s) && !m.self.rolledBack() { // an older data file need not be retained again
			m.files.redundant.slots.Add(s)
		}
	}
	m.doomed.Subtract(&gone)
	m.files.directory.oldKeys = m.files.directory.oldKeys && !m.doomed.Empty()
	m.dirty.record, m.dirty.view, m.dirty.tellPrimaries = true, true, m.dirty.tellPrimaries || m.doc.piloted()
	m.save(false)
}

// forgetMoves drops all migrations and pending deletions. On a replica, the primary decides which keys are deleted.
func (m *Machine) forgetMoves() {
	m.migration.reset()
	m.doomed, m.loss, m.regions.deletion = slots.Set{}, loss{}, deletionCheck{}
}

// provisionalClaimEnded completes a migration whose source this node has replaced. It deletes the keys if the target
// has kept the slots, and otherwise takes the slots back.
func (m *Machine) provisionalClaimEnded(n *node, old *Record) {
	replacedSource := old.TrialOf != "" && old.TrialOf == m.failover.deposed &&
		old.TrialOver <= m.failover.deposedBy && m.self.primary()
	if !replacedSource || n.rec.TrialOf == old.TrialOf {
		return
	}
	var theirs, back slots.Set
	for s := range old.Incoming.All() {
		switch {
		case !old.Claims.Has(s) || m.bound[s] != n:
		case n.claims(s):
			theirs.Add(s)
		default:
			back.Add(s)
			m.bind(s, m.self)
		}
	}
	if !theirs.Empty() {
		m.files.redundant.slots.Union(withoutImporting(theirs, m.importing))
		m.dropImported(&theirs) // n may be a source that has taken the slots back
	}
	if !back.Empty() {
		m.bumpEpoch()
	}
}
