package cluster

import (
	"maps"
	"slices"
	"time"

	"clusternode/internal/region"
	"clusternode/slots"
)

// incomingMigration is the target's state once it has all keys. The zero value means that there is none.
type incomingMigration struct {
	from  string
	slots slots.Set
	token uint64
	began time.Duration // when it asked for the slots first
	again time.Duration // when it asks once more
	end   region.Mark   // of the imported keys in this node's stream
	asked bool          // the standbys have these keys, so it has asked

	// Set when the slots are claimed provisionally.
	seq    uint64        // of the record that says so; 0: they are not
	epoch  uint64        // the configEpoch that this node gets at the end
	at     time.Duration // when it was written
	voters []string      // the primaries with slots, of whom a majority has to know if they vote
	back   bool          // they were this node's before: see takeBack
}

// unsavedClaim is a final claim that nodes.conf may still have as provisional. A restart would give it up, so the
// slots are not served yet.
type unsavedClaim struct {
	exists bool
	slots  slots.Set
}

// endIfSaved ends the wait unless a synced save is due, under way or has failed. It reports whether it has ended it.
func (u *unsavedClaim) endIfSaved(unsynced bool) bool {
	if !u.exists || unsynced {
		return false
	}
	*u = unsavedClaim{}
	return true
}

// beginImport implements Machine.Import.
func (mg *migrator) beginImport(from string, set *slots.Set) error {
	n := mg.nodes[from]
	switch {
	case !mg.self.primary():
		return errMoveReplica
	case mg.self.rolledBack():
		return errRolledBack
	case n == nil:
		return unknownNode(from)
	case mg.self.rec.witness:
		return errWitness
	}
	if err := mg.sync.checkSyncTarget(n, mg.self); err != nil {
		return err
	}
	if err := mg.checkPinning(n, mg.self); err != nil {
		return err
	}
	regions := mg.regionState()
	if err := regions.CheckMigration(from, mg.self.id); err != nil {
		return err
	}
	if len(regions.GuardedRegions(from, mg.self.id)) > 0 && overlap(set, &mg.doomed) { // the import would delete their keys at once
		return region.ErrKeysKept
	}
	for s := range set.All() {
		if mg.bound[s] != n || n == mg.self {
			return slotError(int(s), "is not served by the source node")
		}
		if mg.importing[s] != nil || mg.self.rec.Incoming.Has(s) {
			return slotError(int(s), "is being imported already")
		}
	}
	for _, r := range mg.returned {
		r.slots.Subtract(set)
	}
	mg.self.rec.Incoming.Union(set)
	mg.doomed.Subtract(set)
	mg.dirty.record, mg.dirty.view = true, true
	mg.dirty.tellAll = true // a replica that takes over must know what the keys in its stream are
	mg.save(true)           // keys that are found after a restart are known for what they are
	return nil
}

// endImport implements Machine.EndImport.
func (mg *migrator) endImport(set *slots.Set) {
	if mg.incoming.seq == 0 && overlap(&mg.incoming.slots, set) {
		mg.incoming = incomingMigration{}
	}
	var gone slots.Set
	for s := range set.All() {
		if mg.self.rec.Incoming.Has(s) && !(mg.incoming.seq != 0 && mg.incoming.slots.Has(s)) {
			gone.Add(s)
		}
	}
	mg.dropIncoming(&gone)
}

func (mg *migrator) dropIncoming(set *slots.Set) {
	if set.Empty() {
		return
	}
	mg.self.rec.Incoming.Subtract(set)
	mg.dirty.record, mg.dirty.view = true, true
	mg.host.dropImported(set)
	mg.save(true)
}

// take implements Machine.Take.
func (mg *migrator) take(from string, set *slots.Set) error {
	mg.endOutgoing()
	if mg.incoming.from != "" || mg.outgoing.given() { // the epoch that comes would lift the claim to slots that are given away
		return ErrMoveBusy
	}
	if n := mg.nodes[from]; n != nil && mg.sync.checkSyncTarget(n, mg.self) != nil {
		return ErrTargetAsync
	}
	for s := range set.All() {
		if !mg.self.rec.Incoming.Has(s) {
			return slotError(int(s), "is not being imported")
		}
	}
	mg.beginTaking(from, set)
	return nil
}

func (mg *migrator) beginTaking(from string, set *slots.Set) {
	mg.incoming = incomingMigration{from: from, slots: *set, token: mg.rand.Uint64() | 1, began: mg.now}
	if mg.doc.regions.On() {
		data := mg.standbys.ownCopy().Data
		mg.incoming.end = region.Mark{History: mg.data.History, Generation: data.Generation, Offset: mg.data.Offset}
		for _, n := range mg.order {
			if acrossRegions(n, mg.self) {
				mg.host.ping(n)
			}
		}
	}
	mg.askForSlots()
}

func (mg *migrator) askForSlots() {
	t := &mg.incoming
	t.asked = t.asked || mg.standbys.haveImport(t.from, t.end)
	if !t.asked {
		return
	}
	t.again = mg.now + mg.cfg.NodeTimeout/askEvery
	mg.tellMove(t.from, moveMessage{step: moveWant, token: t.token, epoch: mg.epochs.current, slots: t.slots})
}

func (mg *migrator) tickIncoming() {
	t := &mg.incoming
	switch {
	case t.from == "":
	case t.seq != 0 && mg.settled():
		mg.finishIncoming()
	case !t.back && !t.asked && mg.now-t.began >= mg.cfg.movePatience():
		mg.abortIncoming("timed out waiting for a standby to receive the keys")
	case !t.back && mg.now-t.began >= mg.cfg.movePatience():
		mg.abortIncoming("timed out waiting for confirmation from a majority of the " + mg.doc.votersNoun())
	case t.seq == 0 && mg.now >= t.again:
		mg.askForSlots()
	}
}

// stepGiven handles the source's release of the slots.
func (mg *migrator) stepGiven(from *node, o *moveMessage) {
	t := &mg.incoming
	if t.from != from.id || t.token != o.token || t.seq != 0 || mg.now-t.began >= mg.cfg.movePatience() {
		return // the source finds out
	}
	if mg.endOutgoing(); mg.outgoing.given() {
		return // it says so again
	}
	if o.epoch <= mg.self.epoch() || mg.leaps(o.epoch) {
		mg.abortIncoming("the epoch of the request is stale")
		return
	}
	// A claim keeps the promotion of its source, so that no migration carries old data into a later one.
	own, its := &mg.self.rec.region, from.rec.region.Claims
	if its < mg.doc.regions.Promotion || mg.self.owner() && own.Claims != its {
		mg.abortIncoming("a region was promoted")
		return
	}
	own.Claims, own.Imported = its, t.end
	mg.makeProvisionalClaim(o.over, o.epoch)
}

// makeProvisionalClaim claims the incoming slots, and asks the voters to confirm that.
func (mg *migrator) makeProvisionalClaim(over, epoch uint64) {
	t := &mg.incoming
	t.voters = t.voters[:0]
	for _, n := range mg.order { // as they are without this claim
		if n.owner() {
			t.voters = append(t.voters, n.id)
		}
	}
	r := &mg.self.rec
	r.Incoming.Union(&t.slots)
	r.TrialOf, r.TrialOver = t.from, over
	for s := range t.slots.All() {
		mg.host.bind(s, mg.self)
	}
	t.epoch = epoch // not before the end, see migration.go
	mg.epochs.current = min(max(mg.epochs.current, epoch+1), maxEpoch)
	t.seq, t.at = mg.own.seq+1, mg.now // the record that Ready is about to write
	mg.dirty.record, mg.dirty.claims, mg.dirty.view, mg.dirty.state, mg.dirty.tellAll = true, true, true, true, true
	mg.save(true)
	for _, n := range mg.order {
		if n != mg.self && (mg.votes(n) || mg.doc.primariesVote() && slices.Contains(t.voters, n.id)) { // the source may have no slots left
			mg.host.ping(n)
		}
	}
}

// noteClaimAnswer is called when a node has answered a heartbeat. It may be a standby that has the imported keys, or a
// voter. If the heartbeat to a voter was sent before the provisional claim, it sends another at once.
func (mg *migrator) noteClaimAnswer(n *node, sent time.Duration) {
	t := &mg.incoming
	switch {
	case t.from != "" && t.seq == 0 && !t.asked && n.rec.Primary == mg.self.id:
		mg.askForSlots()
	case t.seq == 0 || !mg.doc.primariesVote() && !mg.votes(n):
	case !t.knownTo(n) && sent <= t.at:
		mg.host.ping(n)
	case mg.settled():
		mg.finishIncoming()
	case !t.knownTo(n) && !n.owner() && n.id == t.from: // its next heartbeat would be half a node timeout away
		n.nextPing = min(n.nextPing, mg.now+mg.soon(n))
	}
}

// knownTo reports whether a voter knows the provisional claim, and votes only for later epochs.
func (t *incomingMigration) knownTo(n *node) bool { return n.knows >= t.seq && n.reached > t.epoch }

// settled reports whether a majority of the voters from before the provisional claim knows it.
func (mg *migrator) settled() bool {
	knows := func(n *node) bool {
		return n == mg.self && !mg.host.promised(n) && !(n.rec.sync.on() && mg.host.contested(n.id)) || n != nil && n != mg.self && mg.incoming.knownTo(n)
	}
	know := 0
	for _, id := range mg.incoming.voters {
		if knows(mg.nodes[id]) {
			know++
		}
	}
	late := !mg.incoming.back && mg.now-mg.incoming.began >= mg.cfg.movePatience()
	return !late && (!mg.doc.primariesVote() || know > len(mg.incoming.voters)/2) && mg.listsAgree(knows)
}

// finishIncoming makes the provisional claim final.
func (mg *migrator) finishIncoming() {
	t := mg.incoming
	mg.endProvisionalClaim()
	mg.setConfigEpoch(t.epoch)
	mg.self.rec.Incoming.Subtract(&t.slots)
	if t.back {
		mg.outgoing = outgoingMigration{}
	} else {
		mg.unsaved.slots.Union(&t.slots)
		mg.unsaved.exists = true
		maps.DeleteFunc(mg.importing, func(s slots.Slot, _ *node) bool { return t.slots.Has(s) })
		if source := mg.nodes[t.from]; source != nil {
			mg.host.ping(source) // the answer comes after the save, and before the clients that it redirects
		}
	}
	mg.logf(LogNotice, "Took ownership of %d slots from node %s", t.slots.Len(), t.from)
}

// beingReplaced reports whether this node has just heard that a replica was elected for its slots. A node names
// the primary that it replaced long after that failover, so the source and the primaries of other shards do not count.
func (mg *migrator) beingReplaced() bool {
	return slices.ContainsFunc(mg.order, func(n *node) bool {
		successor := n.rec.fence.replaced == mg.self.id && n.rec.Shard == mg.self.rec.Shard && n.id != mg.incoming.from
		return successor && n.finalRank().beats(mg.self.finalRank()) && claimsAny(n, &mg.self.slots)
	})
}

// abortIncoming leaves the slots to the source.
func (mg *migrator) abortIncoming(why string) {
	t := mg.incoming
	mg.logf(LogWarning, "Failed to take ownership of %d slots from node %s: %s", t.slots.Len(), t.from, why)
	giver := mg.nodes[t.from]
	for s := range t.slots.All() {
		if mg.bound[s] == mg.self {
			mg.host.bind(s, giver)
		}
	}
	if t.claimsNewSlots() {
		mg.beginReturn(giver, &t.slots)
	}
	mg.endProvisionalClaim()
	mg.dropIncoming(&t.slots)
}

func (mg *migrator) endProvisionalClaim() {
	mg.incoming = incomingMigration{}
	mg.self.rec.TrialOf, mg.self.rec.TrialOver = "", 0
	mg.dirty.record, mg.dirty.claims, mg.dirty.state, mg.dirty.view, mg.dirty.tellAll = true, true, true, true, true
	mg.save(true)
}

func overlap(a, b *slots.Set) bool {
	for s := range a.All() {
		if b.Has(s) {
			return true
		}
	}
	return false
}

func (mg *migrator) reset() {
	mg.incoming, mg.outgoing, mg.unsaved = incomingMigration{}, outgoingMigration{}, unsavedClaim{}
	mg.returned = nil
	r := &mg.self.rec
	r.Incoming, r.TrialOf, r.TrialOver = slots.Set{}, "", 0
}

// claimsNewSlots reports whether this node has a provisional claim to slots of another node.
func (t *incomingMigration) claimsNewSlots() bool { return t.seq != 0 && !t.back }

// reclaiming reports whether this node is taking back slots that it has released.
func (mg *migrator) reclaiming() bool { return mg.incoming.back }

// abortIfReplaced ends an incoming migration if a replica has been elected in place of this node.
func (mg *migrator) abortIfReplaced() {
	if mg.incoming.from != "" && (mg.sync.superseded() || !mg.incoming.back && mg.beingReplaced()) {
		mg.abortIncoming("a replica has replaced this node")
	}
}
