package cluster

import (
	"encoding/binary"
	"slices"
	"time"

	"clusternode/slots"
)

// After SETSLOT NODE on the source alone, the source and the target redirect clients to each other. So, as in
// Valkey, the target finishes the import. The end of the source's claim is not enough for that: the source may
// have named another node, or may still have the keys after DELSLOTS. It therefore tells the node that it has named.

// assignment is the body of kindAssigned: slots that the sender has assigned to the receiver.
//
//	version 24 | slots: 2 each
type assignment struct {
	record Version // of the sender
	slots  []slots.Slot
}

func (a assignment) append(b []byte) []byte {
	b = appendVersion(append(b, byte(kindAssigned)), a.record)
	for _, s := range a.slots {
		b = binary.BigEndian.AppendUint16(b, uint16(s))
	}
	return b
}

func parseAssignment(body []byte) (assignment, error) {
	r := reader{b: body}
	a := assignment{record: r.version()}
	for len(r.b) > 0 && !r.bad {
		s := r.u16()
		if s >= slots.Count {
			return a, ErrWire
		}
		a.slots = append(a.slots, slots.Slot(s))
	}
	return a, r.end()
}

// noteAssigned remembers that SETSLOT NODE has given an empty slot of this node to n.
func (m *Machine) noteAssigned(s slots.Slot, n *node) {
	if m.slotRepl.assigned == nil {
		m.slotRepl.assigned = map[slots.Slot]*node{}
	}
	m.slotRepl.assigned[s] = n
}

// sendAssignments repeats each assignment until a node claims the slot. Older releases ignore the message.
func (m *Machine) sendAssignments() {
	byTarget := map[string][]slots.Slot{}
	for _, s := range sortedKeys(m.slotRepl.assigned) {
		if n := m.slotRepl.assigned[s]; m.claimed(s) {
			delete(m.slotRepl.assigned, s)
		} else {
			byTarget[n.id] = append(byTarget[n.id], s)
		}
	}
	for _, id := range sortedKeys(byTarget) {
		m.send(id, kindAssigned, assignment{m.self.rec.Version, byTarget[id]}.append(nil))
	}
}

func (m *Machine) claimed(s slots.Slot) bool {
	return slices.ContainsFunc(m.order, func(n *node) bool { return n.claims(s) })
}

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

// pruneReleasedImports forgets the released slots that this node must no longer claim.
func (m *Machine) pruneReleasedImports() {
	for s := range m.slotRepl.released {
		from := m.importing[s]
		// In the last case the source went to another node, or the operator has changed this node's table.
		if from == nil || m.claimed(s) || from.rec.Primary != m.self.id && (!from.primary() || m.bound[s] != from) {
			delete(m.slotRepl.released, s)
		}
	}
}

// stepAssigned claims the released slots that their source names, once a majority has answered since the release.
// Nothing is kept of the message, because the source may assign the slot to another node before the next one.
func (m *Machine) stepAssigned(from *node, body []byte) error {
	a, err := parseAssignment(body)
	if err != nil || a.record != from.rec.Version {
		return err
	}
	m.pruneReleasedImports()
	for _, s := range a.slots {
		since, released := m.slotRepl.released[s]
		if !released || m.importing[s] != from || m.now-since < time.Second || !m.majority(func(n *node) bool { return n.cleared > since }) {
			continue
		}
		if m.SetSlotNode(m.now, s, m.self.id, 0) == nil { // fails during an atomic migration, and is retried
			m.logf(LogNotice, "Finished the import of slot %d, which %s has assigned to this node", s, from.label())
		}
	}
	return nil
}
