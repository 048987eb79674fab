package cluster

import (
	"maps"
	"time"

	"clusternode/slots"
)

// A primary replicates its importing and migrating slots over the bus, so that
// a key-by-key migration survives a failover on either side. It sends the whole
// state until each replica has acknowledged it, which also covers replicas that
// attach or restart later. The replication stream and the AOF carry none of it.

// slotReplication is this node's side of that exchange.
type slotReplication struct {
	// On a primary: the state as it is sent.
	sent   openSlots
	claims slots.Set
	seq    uint64
	due    bool          // a tick has passed: look for replicas that need it again
	acked  chan struct{} // see NextSlotsAck; nil while nobody waits

	postponed bool // sent is out of date: see onlyArrivalsEnded
	probe     bool // see ProbeReplicas

	// On a synchronous primary: see openslots_commit.go and openslots_unsettled.go.
	uncommitted map[slots.Slot]opening
	lastOpening uint64 // a value of seq
	unsettled   slots.Set
	promotions  uint64 // see View.Promotions

	// On a replica: the state of its primary.
	copy       openSlots
	received   Version
	replacedBy *node // the replica that took over from this node, or nil

	// After a promotion: the inherited imports, and since when no other shard claims each (0: one does).
	inherited map[slots.Slot]time.Duration
	// The imports that their source has stopped claiming, and since when.
	released map[slots.Slot]time.Duration
	// The slots that SETSLOT NODE has taken from this node, and their new owners, which have yet to claim them.
	assigned map[slots.Slot]*node
}

// replicaSlots is what a primary knows about one replica's copy.
type replicaSlots struct {
	ack    openSlotsAck
	resend time.Duration
}

const errSetSlotDemoted = Error("ERR This node became a replica before the slot change was replicated. Repeat the command on the new master.")

// ownOpenSlots returns the state that a successor of this primary needs.
func (m *Machine) ownOpenSlots() openSlots {
	open := openSlots{}
	for s, a := range m.came {
		if m.now < a.until && a.from.claims(s) { // that claim may still outrank this node's
			open[s] = openSlot{a.from.id, true}
		}
	}
	for s, n := range m.importing {
		open[s] = openSlot{n.id, true}
	}
	for s, n := range m.migrating {
		if m.bound[s] == m.self || m.mayReturn(s) {
			open[s] = openSlot{n.id, false}
		}
	}
	return open
}

// lacksOpenSlots reports whether n is a connected replica that has yet to acknowledge change seq.
func (m *Machine) lacksOpenSlots(n *node, seq uint64) bool {
	if n.rec.Primary != m.self.id || !n.link || !m.Supports(n.id, CapOpenSlots) {
		return false
	}
	return !n.hasOpenSlots(m.own.boot, seq)
}

// hasOpenSlots reports whether a replica has acknowledged change seq of a primary's incarnation, and still has it.
func (n *node) hasOpenSlots(primary Boot, seq uint64) bool {
	ack := n.openSlots.ack
	return ack.version.Boot == primary && ack.version.Seq >= seq && !ack.replica.Less(n.rec.Version)
}

// replicateOpenSlots sends the state to the replicas that lack it. The own record must be up to date.
func (m *Machine) replicateOpenSlots() {
	r, changed := &m.slotRepl, false
	if !m.self.primary() || !r.due && !m.dirty.view {
		return
	}
	if m.dirty.view || len(m.came) > 0 || r.postponed {
		open := m.ownOpenSlots()
		changed = r.claims != m.self.slots || !maps.Equal(open, r.sent)
		r.postponed = changed && !r.due && r.claims == m.self.slots && m.onlyArrivalsEnded(open)
		if changed = changed && !r.postponed; changed {
			before := r.sent
			r.sent, r.claims = open, m.self.slots
			r.seq++
			m.noteOpenings(before)
		}
	}
	if r.probe && !changed {
		changed = true
		r.seq++
	}
	urgent := changed || r.due && len(r.uncommitted) > 0
	r.due, r.probe = false, false
	for _, n := range m.order {
		if !m.lacksOpenSlots(n, r.seq) || !urgent && m.now < n.openSlots.resend {
			continue
		}
		n.openSlots.resend = m.now + m.cfg.NodeTimeout/askEvery
		o := openSlotsMessage{Version{m.own.boot, r.seq}, m.own.encoded, r.sent}
		if body := o.append(nil); len(body) <= MaxMessage {
			m.send(n.id, kindOpenSlots, body)
		} else if changed {
			m.logf(LogWarning, "Cannot replicate the state of migrating and importing slots to %s: too many nodes are involved", n.label())
		}
	}
}

// onlyArrivalsEnded reports whether open differs from the sent state only by imports of slots that this node
// owns. Replicas ignore such entries while it does, so their removal can wait for the next change or tick.
func (m *Machine) onlyArrivalsEnded(open openSlots) bool {
	rest := maps.Clone(m.slotRepl.sent)
	maps.DeleteFunc(rest, func(s slots.Slot, state openSlot) bool {
		_, still := open[s]
		return !still && state.importing && m.bound[s] == m.self
	})
	return maps.Equal(rest, open)
}

// SlotChanges counts the changes of this primary's own, importing and migrating slots up to the last Ready.
func (m *Machine) SlotChanges() uint64 { return m.slotRepl.seq }

// ProbeReplicas adds one to SlotChanges without a change, so that SlotsReplicated shows whether the replicas respond.
func (m *Machine) ProbeReplicas() { m.slotRepl.probe, m.slotRepl.due = true, true }

// SlotsReplicated reports whether all reachable replicas with CapOpenSlots have
// acknowledged that many SlotChanges. It fails if one has replaced this node instead.
func (m *Machine) SlotsReplicated(changes uint64) (bool, error) {
	if p := m.nodes[m.self.rec.Primary]; p != nil {
		if ack := p.openSlots.ack.version; m.slotRepl.replacedBy == p && m.Supports(p.id, CapOpenSlots) && ack.Seq < changes {
			return false, errSetSlotDemoted
		}
		return true, nil
	}
	for _, n := range m.order {
		if !n.pfail && !n.fail && m.lacksOpenSlots(n, changes) {
			return false, nil
		}
	}
	return true, nil
}

// NextSlotsAck returns a channel that is closed when a replica next acknowledges SlotChanges.
// SlotsReplicated can also change without that, for example when a replica fails.
func (m *Machine) NextSlotsAck() <-chan struct{} {
	if m.slotRepl.acked == nil {
		m.slotRepl.acked = make(chan struct{})
	}
	return m.slotRepl.acked
}

// stepOpenSlots takes the state of this replica's primary.
func (m *Machine) stepOpenSlots(from *node, body []byte) error {
	o, err := parseOpenSlots(body)
	if err == nil {
		err = m.merge(delta{records: [][]byte{o.record}})
	}
	r := &m.slotRepl
	if err != nil || from.id != m.self.rec.Primary || o.version.Less(r.received) {
		return err
	}
	for s, state := range r.copy {
		// The primary has given the slot away, but the target's claim has not arrived.
		if !state.importing && m.bound[s] == from && !from.claims(s) {
			o.open[s] = state
		}
	}
	r.received = o.version
	m.setOpenSlotsCopy(o.open)
	m.send(from.id, kindOpenSlotsAck, openSlotsAck{o.version, m.self.rec.Version}.append(nil))
	return nil
}

func (m *Machine) stepOpenSlotsAck(from *node, body []byte) error {
	a, err := parseOpenSlotsAck(body)
	if err == nil && a.version.Boot == m.own.boot && !a.version.Less(from.openSlots.ack.version) {
		from.openSlots.ack = a
		if r := &m.slotRepl; r.acked != nil {
			close(r.acked)
			r.acked = nil
		}
	}
	return err
}

func (m *Machine) setOpenSlotsCopy(open openSlots) {
	if !maps.Equal(open, m.slotRepl.copy) {
		m.save(m.sync.shardSync().binds() && len(open.openingsSince(m.slotRepl.copy)) > 0)
		m.slotRepl.copy, m.dirty.view = open, true
	}
}

// shardOpenSlots returns the open slots of this node or, on a replica, of its primary.
func (m *Machine) shardOpenSlots() (migrating, importing map[slots.Slot]*node) {
	p := m.nodes[m.self.rec.Primary]
	if p == nil {
		return m.migrating, m.importing
	}
	migrating, importing = map[slots.Slot]*node{}, map[slots.Slot]*node{}
	for s, state := range m.slotRepl.copy {
		switch peer := m.nodes[state.peer]; {
		case peer == nil || peer == m.self:
		case state.importing && (m.bound[s] != p || m.mayReturn(s)):
			importing[s] = peer
		case !state.importing && (m.bound[s] == p || m.mayReturn(s)):
			migrating[s] = peer
		}
	}
	return migrating, importing
}
