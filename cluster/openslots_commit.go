package cluster

import (
	"time"

	"clusternode/slots"
)

// In a synchronous shard, a slot that has been opened is not served until every member of the in-sync set has synced
// that. Any successor then knows that some of its keys may be on the other side. The same holds for the end of an
// import, or a successor could keep the slot's keys as imported ones after they have moved on.

// opening is such a change of a slot, or an inherited open slot, that some members may not know yet.
type opening struct {
	seq uint64 // of the first state that has it
	at  time.Duration
}

// noteOpenings is called when the replicated state changes from before to slotReplication.sent.
func (m *Machine) noteOpenings(before openSlots) {
	r := &m.slotRepl
	if !m.self.rec.sync.binds() {
		r.uncommitted = nil
		return
	}
	for _, s := range r.sent.openingsSince(before) {
		if r.uncommitted == nil {
			r.uncommitted = map[slots.Slot]opening{}
		}
		r.uncommitted[s], r.lastOpening = opening{r.seq, m.now}, r.seq
		m.dirty.view = true
		m.save(true)
	}
}

// commitOpenings ends the wait of the slots that all members know.
func (m *Machine) commitOpenings() {
	r := &m.slotRepl
	if len(r.uncommitted) == 0 {
		return
	}
	members, confirmed := m.sync.committers()
	if !confirmed {
		return
	}
	known := r.seq
	for _, i := range members {
		known = min(known, m.acknowledgedChanges(i.id))
	}
	for s, o := range r.uncommitted {
		if o.seq <= known {
			delete(r.uncommitted, s)
			m.dirty.view = true
		}
	}
}

// acknowledgedChanges is how many of SlotChanges a replica has acknowledged.
func (m *Machine) acknowledgedChanges(id string) uint64 {
	if n := m.nodes[id]; n != nil && n.openSlots.ack.version.Boot == m.own.boot {
		return n.openSlots.ack.version.Seq
	}
	return 0
}

// delaysOpening is for how long a slot has been waiting for a replica.
func (m *Machine) delaysOpening(id string) (longest time.Duration) {
	for _, o := range m.slotRepl.uncommitted {
		if m.acknowledgedChanges(id) < o.seq {
			longest = max(longest, m.now-o.at)
		}
	}
	return longest
}

// knowsOpenSlots reports whether a replica may become a member, as far as open slots are concerned.
func (m *Machine) knowsOpenSlots(id string) bool {
	n, last := m.nodes[id], m.slotRepl.lastOpening
	return last == 0 || n != nil && n.hasOpenSlots(m.own.boot, last)
}

// heldSlots are the slots whose commands must wait now; nil: none.
func (m *Machine) heldSlots() *slots.Set {
	held := m.migration.heldSlots()
	for s := range m.slotRepl.uncommitted {
		if held == nil {
			held = new(slots.Set)
		}
		held.Add(s)
	}
	return held
}

// awaitsOpening reports whether one of the slots has a change that is not committed.
func (m *Machine) awaitsOpening(set *slots.Set) bool {
	for s := range m.slotRepl.uncommitted {
		if set.Has(s) {
			return true
		}
	}
	return false
}

// openingsSince lists the slots whose change from an earlier state must be committed, in any order.
func (open openSlots) openingsSince(before openSlots) (changed []slots.Slot) {
	for s, state := range open {
		if state != before[s] {
			changed = append(changed, s)
		}
	}
	for s, state := range before {
		if _, still := open[s]; state.importing && !still {
			changed = append(changed, s)
		}
	}
	return changed
}
