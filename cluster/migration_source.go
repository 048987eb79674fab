package cluster

import (
	"time"

	"clusternode/slots"
)

// gift is the source's part in a move, from the moment in which everything is sent. The zero
// value is none.
type outgoingMigration struct {
	to    string
	slots slots.Set

	// Since the slots are given away.
	token uint64          // of the target's Take; 0: they are only offered
	epoch uint64          // that the target got
	at    time.Duration   // when that was, or this life began
	again time.Duration   // when the voters are asked next
	mine  map[string]bool // voters for whom the slots are still this node's
}

func (g *outgoingMigration) given() bool { return g.token != 0 }

// Offer lets another primary take slots: it has all of their keys, and writes to them wait.
func (m *Machine) Offer(now time.Duration, to string, set *slots.Set) error {
	m.at(now)
	m.endOutgoing()
	if m.outgoing.to != "" {
		return ErrMoveBusy
	}
	if err := m.canGive(to, set); err != nil {
		return err
	}
	m.outgoing = outgoingMigration{to: to, slots: *set}
	return nil
}

// CanGive reports the error that keeps slots of this node from being moved to another one.
func (m *Machine) CanGive(now time.Duration, to string, set *slots.Set) error {
	m.at(now)
	return m.canGive(to, set)
}

func (m *Machine) canGive(to string, set *slots.Set) error {
	n := m.nodes[to]
	switch {
	case m.self.rolledBack():
		return errRolledBack
	case !m.self.primary():
		return errMoveReplica
	case n == nil || m.barred(n):
		return errMoveUnknown
	case n == m.self:
		return errMoveSelf
	case !n.primary():
		return errTargetReplica
	case n.rec.witness:
		return errWitness
	case len(m.migrating) > 0:
		return errMoveMigrating
	case len(m.importing) > 0:
		return errMoveImporting
	}
	for s := range set.All() {
		switch m.bound[s] {
		case m.self:
		case nil:
			return slotError(int(s), "has no node served")
		default:
			return errMoveNotMine
		}
	}
	if err := m.checkSyncTarget(m.self, n); err != nil {
		return err
	}
	return m.checkDatabases(m.self, n)
}

// Retract takes an offer back. It reports false if it is too late: then the end of the move
// shows in the slot table.
func (m *Machine) Retract(now time.Duration) bool {
	m.at(now)
	m.endOutgoing()
	if m.outgoing.given() {
		return false
	}
	m.outgoing = outgoingMigration{}
	return true
}

// endOutgoing forgets a gift of which nothing is this node's any more.
func (m *Machine) endOutgoing() {
	if !m.outgoing.given() {
		return
	}
	for s := range m.outgoing.slots.All() {
		if m.bound[s] == m.self {
			return
		}
	}
	m.outgoing = outgoingMigration{}
	m.dirtyView = true
	m.save(true)
	if m.incoming.from != "" && m.incoming.seq == 0 { // stepGiven waited for this
		m.askForSlots()
	}
}

// stepWant gives the slots away if they are on offer.
func (m *Machine) stepWant(from *node, o *moveMessage) {
	g := &m.outgoing
	if g.to != from.id || g.slots != o.slots || g.given() && g.token != o.token || o.token == 0 {
		m.tellMove(from.id, moveMessage{step: moveNo, token: o.token})
		return
	}
	if !g.given() {
		if m.takesFirst(from) || !m.leased() || m.canGive(g.to, &g.slots) != nil {
			return // it asks again
		}
		m.sawEpoch(o.epoch)
		m.currentEpoch = min(m.currentEpoch+1, maxEpoch)
		g.token, g.epoch, g.at, g.mine = o.token, m.currentEpoch, m.now, map[string]bool{}
		m.dirtyView = true
		m.save(true)
		m.logf(LogNotice, "Transferring ownership of %d slots to node %s", g.slots.Len(), from.label())
	}
	m.tellMove(from.id, moveMessage{step: moveGiven, token: g.token, epoch: g.epoch, over: m.self.epoch()})
}

// takesFirst reports whether this node gives nothing before it has got slots itself. Who wants them from one with a smaller id gets
// them first: so nodes that give each other slots in a circle do not wait for each other.
func (m *Machine) takesFirst(from *node) bool {
	return m.incoming.from != "" && (m.incoming.seq != 0 || m.self.id > from.id)
}

// tickOutgoing asks whose the slots are when that should be known.
func (m *Machine) tickOutgoing() {
	m.endOutgoing()
	g := &m.outgoing
	if !g.given() || m.incoming.back || m.now-g.at <= outlast(m.cfg.movePatience()) || m.now < g.again {
		return
	}
	g.again = m.now + m.cfg.NodeTimeout/askEvery
	for _, n := range m.order {
		if n != m.self && m.votes(n) && !g.mine[n.id] {
			m.tellMove(n.id, moveMessage{step: moveWhose, token: g.token, epoch: m.doc.stamp(), slots: g.slots})
		}
	}
	m.takeBack()
}

// stepYours takes a voter's word that the slots are still this node's.
func (m *Machine) stepYours(from *node, o *moveMessage) {
	if g := &m.outgoing; g.given() && g.token == o.token && o.epoch == m.doc.stamp() && m.now-g.at > outlast(m.cfg.movePatience()) {
		g.mine[from.id] = true
		m.takeBack()
	}
}

// takeBack ends a gift that a majority knows nothing of.
func (m *Machine) takeBack() {
	g := &m.outgoing
	mine := func(n *node) bool { return g.mine[n.id] || n == m.self && !claimsAny(m.nodes[g.to], &g.slots) }
	if !m.quorate(mine, nil) || m.incoming.from != "" {
		return
	}
	m.logf(LogWarning, "Node %s did not take ownership of the migrated slots: this node keeps them", g.to)
	m.incoming = incomingMigration{from: g.to, slots: g.slots, token: g.token, began: m.now, back: true}
	m.currentEpoch = min(m.currentEpoch+1, maxEpoch)
	m.makeProvisionalClaim(g.epoch, m.currentEpoch)
}

func claimsAny(n *node, set *slots.Set) bool {
	return n != nil && n.primary() && overlap(set, &n.rec.Claims)
}
