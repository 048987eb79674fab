package cluster

import (
	"time"

	"clusternode/slots"
)

// outgoingMigration is the source's state once it has sent all keys. The zero value means that there is none.
type outgoingMigration struct {
	to    string
	slots slots.Set

	lapses time.Duration // when the offer of an open slot ends; 0 in an atomic migration

	// Set when the slots are released.
	token uint64          // of the target's Take; 0: they are only offered
	epoch uint64          // that the target got
	at    time.Duration   // the time of the release, or of the last restart
	again time.Duration   // when the voters are asked next
	mine  map[string]bool // voters for whom the slots are still this node's
}

func (g *outgoingMigration) given() bool { return g.token != 0 }

// released reports whether this node has released a slot to the target.
func (g *outgoingMigration) released(s slots.Slot) bool { return g.given() && g.slots.Has(s) }

// offersOpen reports whether an open slot is on offer.
func (g *outgoingMigration) offersOpen(s slots.Slot) bool { return g.lapses != 0 && g.slots.Has(s) }

// offer implements Machine.Offer.
func (mg *migrator) offer(to string, set *slots.Set) error {
	mg.endOutgoing()
	if mg.outgoing.to != "" {
		return ErrMoveBusy
	}
	if err := mg.canGive(to, set); err != nil {
		return err
	}
	mg.outgoing = outgoingMigration{to: to, slots: *set}
	return nil
}

func (mg *migrator) canGive(to string, set *slots.Set) error {
	n := mg.nodes[to]
	switch {
	case mg.self.rolledBack():
		return errRolledBack
	case !mg.self.primary():
		return errMoveReplica
	case n == nil || mg.doc.barred(n):
		return errMoveUnknown
	case n == mg.self:
		return errMoveSelf
	case !n.primary():
		return errTargetReplica
	case n.rec.witness:
		return errWitness
	case len(mg.migrating) > 0:
		return errMoveMigrating
	case len(mg.importing) > 0:
		return errMoveImporting
	}
	for s := range set.All() {
		switch mg.bound[s] {
		case mg.self:
		case nil:
			return slotError(int(s), "has no node served")
		default:
			return errMoveNotMine
		}
	}
	if err := mg.sync.checkSyncTarget(mg.self, n); err != nil {
		return err
	}
	if err := mg.regionState().CheckMigration(mg.self.id, to); err != nil {
		return err
	}
	return mg.checkDatabases(mg.self, n)
}

// retract implements Machine.Retract.
func (mg *migrator) retract() bool {
	mg.endOutgoing()
	if mg.outgoing.given() {
		return false
	}
	mg.outgoing = outgoingMigration{}
	return true
}

// endOutgoing ends the outgoing migration once none of its slots is bound to this node.
func (mg *migrator) endOutgoing() {
	if !mg.outgoing.given() {
		return
	}
	for s := range mg.outgoing.slots.All() {
		if mg.bound[s] == mg.self {
			return
		}
	}
	mg.outgoing = outgoingMigration{}
	mg.dirty.view = true
	mg.save(true)
	if mg.incoming.from != "" && mg.incoming.seq == 0 { // stepGiven waited for this
		mg.askForSlots()
	}
}

// stepWant gives the slots away if they are on offer.
func (mg *migrator) stepWant(from *node, o *moveMessage) {
	g := &mg.outgoing
	if g.to != from.id || g.slots != o.slots || g.given() && g.token != o.token || o.token == 0 {
		mg.tellMove(from.id, moveMessage{step: moveNo, token: o.token})
		return
	}
	if !g.given() {
		if mg.takesFirst(from) || !mg.host.leased() || mg.host.awaitsOpening(&g.slots) || mg.canGiveOffered() != nil {
			return // it asks again
		}
		mg.sawEpoch(o.epoch)
		mg.epochs.current = min(mg.epochs.current+1, maxEpoch)
		g.token, g.epoch, g.at, g.mine = o.token, mg.epochs.current, mg.now, map[string]bool{}
		mg.dirty.view = true
		mg.save(true)
		mg.logf(LogNotice, "Transferring ownership of %d slots to node %s", g.slots.Len(), from.label())
	}
	mg.tellMove(from.id, moveMessage{step: moveGiven, token: g.token, epoch: g.epoch, over: mg.self.epoch()})
}

// takesFirst reports whether this node gives nothing before it has got slots itself. Who wants them from one with a smaller id gets
// them first: so nodes that give each other slots in a circle do not wait for each other.
func (mg *migrator) takesFirst(from *node) bool {
	return mg.incoming.from != "" && (mg.incoming.seq != 0 || mg.self.id > from.id)
}

// tickOutgoing asks whose the slots are when that should be known.
func (mg *migrator) tickOutgoing() {
	mg.endOutgoing()
	g := &mg.outgoing
	if g.lapses != 0 && mg.now >= g.lapses {
		mg.retract()
	}
	if !g.given() || mg.incoming.back || mg.now-g.at <= outlast(mg.cfg.movePatience()) || mg.now < g.again {
		return
	}
	g.again = mg.now + mg.cfg.NodeTimeout/askEvery
	mg.passEpoch(g.epoch)
	question := moveMessage{step: moveWhose, token: g.token, epoch: mg.doc.stamp(), over: g.epoch, slots: g.slots}
	for _, n := range mg.order {
		if n != mg.self && mg.votes(n) && !g.mine[n.id] {
			mg.tellMove(n.id, question)
		}
	}
	mg.takeBack()
}

// stepYours takes a voter's word that the slots are still this node's.
func (mg *migrator) stepYours(from *node, o *moveMessage) {
	if g := &mg.outgoing; g.given() && g.token == o.token && o.epoch == mg.doc.stamp() && mg.now-g.at > outlast(mg.cfg.movePatience()) {
		g.mine[from.id] = true
		mg.takeBack()
	}
}

// takeBack reclaims released slots if a majority does not know the target's claim.
func (mg *migrator) takeBack() {
	g := &mg.outgoing
	undisputed := !claimsAny(mg.nodes[g.to], &g.slots) && !mg.host.contested(mg.self.id)
	mine := func(n *node) bool { return g.mine[n.id] || n == mg.self && undisputed }
	if !mg.quorate(mine, nil) || mg.incoming.from != "" {
		return
	}
	mg.logf(LogWarning, "Node %s did not take ownership of the migrated slots: this node keeps them", g.to)
	mg.incoming = incomingMigration{from: g.to, slots: g.slots, token: g.token, began: mg.now, back: true}
	mg.epochs.current = min(mg.epochs.current+1, maxEpoch)
	mg.makeProvisionalClaim(g.epoch, mg.epochs.current)
}

func claimsAny(n *node, set *slots.Set) bool {
	return n != nil && n.primary() && overlap(set, &n.rec.Claims)
}

func (mg *migrator) restoreOutgoing(g *SavedGift) {
	if g.To != "" {
		mg.outgoing = outgoingMigration{to: g.To, slots: g.Slots, token: g.Token, epoch: g.Epoch, at: mg.now, mine: map[string]bool{}}
	}
}

// offering reports whether this node has offered or released slots.
func (mg *migrator) offering() bool { return mg.outgoing.to != "" }

// claimsReleased reports whether a node's claim to a slot is at least as new as this node's release of it.
func (mg *migrator) claimsReleased(n *node, s slots.Slot) bool {
	return mg.outgoing.released(s) && n.epoch() >= mg.outgoing.epoch
}

// keepReleased ends an outgoing migration after this node was re-elected with all its slots.
func (mg *migrator) keepReleased() {
	if mg.incoming.back {
		mg.finishIncoming()
	}
	mg.outgoing = outgoingMigration{}
}

// discardAnswers forgets which voters have said that the released slots are still this node's.
func (mg *migrator) discardAnswers() { clear(mg.outgoing.mine) }
