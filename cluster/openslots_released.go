package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// After SETSLOT NODE on the source alone, the source and the target redirect clients to each other. So, as in
// Valkey, the target finishes an import when the source stops claiming the slot and nobody else claims it.

// noteReleasedImports compares a node's new record with its previous one. Only a claim that ends during the import
// counts: a repair marks slots as importing from a node that has yet to claim them.
func (m *Machine) noteReleasedImports(n *node, old *Record) {
	for s, from := range m.importing {
		if from == n && m.bound[s] == n && old.Claims.Has(s) && !n.claims(s) && !m.hasLeftovers(s) {
			if m.slotRepl.released == nil {
				m.slotRepl.released = map[slots.Slot]time.Duration{}
			}
			m.slotRepl.released[s] = m.now
		}
	}
}

// finishReleasedImports claims the released slots once a majority has answered since.
func (m *Machine) finishReleasedImports() {
	released := m.slotRepl.released
	for _, s := range sortedKeys(released) {
		from, since := m.importing[s], released[s]
		switch {
		case from == nil || slices.ContainsFunc(m.order, func(n *node) bool { return n.claims(s) }):
			delete(released, s)
		case from.rec.Primary != m.self.id && (!from.primary() || m.bound[s] != from):
			// The source went to another node, or the operator has changed this node's table.
			delete(released, s)
		case m.now-since >= time.Second && m.majority(func(n *node) bool { return n.cleared > since }):
			if m.SetSlotNode(m.now, s, m.self.id, 0) == nil { // fails during an atomic migration, and is retried
				m.logf(LogNotice, "Finished the import of slot %d, which %s no longer claims", s, from.label())
			}
		}
	}
}
