package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// The slot table is state of its own, not a function of the records:
//
//	bound to nobody              -> the best claimant
//	owner claims it              -> a claimant with a strictly greater configEpoch
//	owner does not claim it      -> the best claimant
//	nobody claims it             -> stays as it is
//	this node is importing it    -> stays as it is, SETSLOT decides; but the source's place may go to a replica
//	SETSLOT NODE brought it here -> stays as it is while its source claims it still: that is old news, and outbid
//	this node has given it away  -> stays as it is while the claim is on trial
//
// The best claimant has the greatest configEpoch (more exactly, rank: see migration.go);
// of equals (a collision that will be resolved), the smallest id. CLUSTER commands edit bindings directly;
// for this node binding and claim are one.

// bind gives a slot to a node, or to nobody.
func (m *Machine) bind(s slots.Slot, n *node) {
	old := m.bound[s]
	if old == n {
		return
	}
	if old != nil {
		old.owned--
		m.dirtyDigest = m.dirtyDigest || old.owned == 0 // it votes no more
		old.slots.Remove(s)
		old.ranges = nil
		m.assigned--
	}
	if n != nil {
		n.owned++
		m.dirtyDigest = m.dirtyDigest || n.owned == 1
		n.slots.Add(s)
		n.ranges = nil
		m.assigned++
		if n == m.self {
			m.doomed.Remove(s)
			if n.owned == 1 {
				m.firstSlot()
			}
		}
	}
	m.bound[s] = n
	delete(m.slotRepl.assigned, s)
	if old == m.self {
		delete(m.came, s)
	}
	if old == m.self || n == m.self {
		m.dirtyRecord = true
	}
	m.dirtyState, m.dirtyView, m.out.Rebound = true, true, true
	m.save(false)
}

// unbind leaves all slots of a node without owner.
func (m *Machine) unbind(n *node) {
	for s := range n.slots.All() {
		m.bind(s, nil)
	}
}

// findRanges brings place and ranges of all nodes up to date.
func (m *Machine) findRanges() {
	for i, n := range m.order {
		n.place = i
		if n.ranges == nil && n.owned > 0 {
			n.ranges = slices.Collect(n.slots.Ranges())
		}
	}
}

// claimsNow reports whether a slot's owner says so itself.
func (m *Machine) claimsNow(n *node, s slots.Slot) bool { return n == m.self || n.claims(s) }

// bindClaims compares all claims with the table and binds by the rules above.
func (m *Machine) bindClaims() {
	m.findReplaced()
	if m.incoming.from != "" && (m.superseded() || !m.incoming.back && m.beingReplaced()) {
		m.abortIncoming("a replica has replaced this node")
	}
	claimed := m.findBest()
	mine := m.self // whose loss of all slots makes this node a replica
	if p := m.nodes[m.self.rec.Primary]; p != nil {
		mine = p
	}
	var taker *node           // the last one to take slots from mine
	var taken, kept slots.Set // kept are those with leftovers
	lostProvisional, outbid := false, false
	for s := range claimed.All() {
		n, o := m.best[s], m.bound[s]
		if from := m.importing[s]; from != nil {
			if o != from || !tookPlace(n, from) && (n.rec.Shard != from.rec.Shard || n.rank(s) <= from.rank(s)) {
				continue
			}
			m.importing[s] = n
		}
		if o != nil && m.claimsNow(o, s) && n.rank(s) <= o.rank(s) {
			continue
		}
		provisional := n.claimsProvisionally(s)
		if o == m.self && !provisional && !o.fenced() && m.oldNews(n, s) {
			outbid = true
			continue
		}
		if provisional && o == m.self && m.outgoing.given() && m.outgoing.slots.Has(s) {
			continue
		}
		switch {
		case o == m.self && o.claimsProvisionally(s) && !m.incoming.back:
			lostProvisional = true
		case o == mine && !provisional:
			taker = n
			taken.Add(s)
			if m.leavesKeysBehind(mine, s) {
				kept.Add(s)
			}
		}
		delete(m.migrating, s)
		m.bind(s, n)
		if mine == m.self && kept.Has(s) {
			m.keepLeftovers(s)
		}
		// Others count on what a primary or a voter knows. Of another replica, only the slots that it would inherit must be on its disk.
		m.dirtySync = m.dirtySync || m.self.primary() || m.votes(m.self) || n == mine || n.rec.Shard == m.self.rec.Shard
	}
	if outbid && !m.moving() {
		m.newConfigEpoch()
		m.shout = true
	}
	m.markBadClaims()
	if lostProvisional {
		m.abortIncoming("another node owns them")
	}
	if !m.followSuccessor() && taker != nil {
		// Voters renew no lease while this node's record claims a slot of another. In a
		// reshard, gossip alone would keep them behind until the lease expires.
		m.shoutPrimaries = m.shoutPrimaries || mine == m.self
		m.lost(mine, taker, &taken, &kept)
	}
}

// arrival is a slot that SETSLOT NODE brought here a moment ago. Older news of its source may still be on their way, in which that claims
// it, perhaps with a greater configEpoch than this node knew of.
type arrival struct {
	from  *node
	until time.Duration // then there are no more such news
}

// oldNews reports whether another node's claim to a slot of this one is from before the slot came here.
func (m *Machine) oldNews(n *node, s slots.Slot) bool {
	a, came := m.came[s]
	if !came || m.now >= a.until || !a.isOf(n) {
		return false
	}
	g := &m.outgoing // who got the slot back claims it with a later epoch
	return !(g.given() && g.slots.Has(s) && n.epoch() >= g.epoch)
}

func (a arrival) isOf(n *node) bool { return n == a.from || tookPlace(n, a.from) }

// tookPlace reports whether a primary was elected in the place of another one.
func tookPlace(n, of *node) bool { return n.heirOf == of.id || of.rec.Primary == n.id }

// unbindReplicas takes slots off nodes that became replicas, if nobody claimed
// them within the second or so since.
func (m *Machine) unbindReplicas() {
	for _, n := range m.order {
		if n.owned > 0 && !n.primary() {
			m.unbind(n)
		}
	}
}

// findBest finds the best claimant of each slot that is claimed by others than its owner, and
// returns those slots.
func (m *Machine) findBest() *slots.Set {
	claimed := &slots.Set{}
	for _, n := range m.order { // ascending ids: of equal epochs the first one stays
		if n == m.self || !n.primary() || m.doubts(n) {
			continue
		}
		if n.rec.Claims == n.slots { // often so
			continue
		}
		chances := m.chances(n)
		for s := range chances.All() {
			if !claimed.Has(s) || n.rank(s) > m.best[s].rank(s) {
				m.best[s] = n
			}
			claimed.Add(s)
		}
	}
	return claimed
}

// chances are slots that a node wants, without most of those that it cannot get: somebody has and claims them with a
// configEpoch that is not smaller. A primary that has missed an election wants thousands of them.
func (m *Machine) chances(n *node) slots.Set {
	chances := n.rec.Claims
	chances.Subtract(&n.slots)
	if n.rec.TrialOf != "" {
		return chances
	}
	for _, o := range m.order {
		switch {
		case o.owned == 0 || o.rec.TrialOf != "" || o.claimEpoch() < n.claimEpoch():
		case o == m.self:
			chances.Subtract(&o.slots)
		case o.primary():
			chances.SubtractCommon(&o.slots, &o.rec.Claims)
		}
	}
	return chances
}

// markBadClaims finds the primaries whose claims are outdated: they do not know
// yet that somebody took a slot over.
func (m *Machine) markBadClaims() {
	for _, n := range m.order {
		n.badClaim = false
		if n == m.self || !n.primary() {
			continue
		}
		for s := range n.wants() {
			if m.outranked(n, s) {
				n.badClaim = true
				break
			}
		}
	}
}

// outranked reports whether a slot that a node wants belongs to one with a better claim.
// Who has given it away may go on claiming it while the other one has it on trial.
func (m *Machine) outranked(n *node, s slots.Slot) bool {
	o := m.bound[s]
	return o != nil && o.rank(s) > n.rank(s) && !o.claimsProvisionally(s)
}

// sendWinners tells a primary with an outdated claim who owns its slots now.
func (m *Machine) sendWinners(n *node) {
	var ids []string
	seen := map[*node]bool{}
	for s := range n.wants() {
		if o := m.bound[s]; m.outranked(n, s) && !seen[o] {
			seen[o] = true
			ids = append(ids, o.id)
		}
	}
	m.sendRecords(n.id, ids)
}

// lost goes on after slots of this node, or of its primary, went to others.
func (m *Machine) lost(mine, taker *node, taken, kept *slots.Set) {
	if mine != m.self && m.catchingUp() {
		return
	}
	gone := *taken
	gone.Subtract(kept)
	if successor := m.nodes[m.ownerOfShard(mine.rec.Shard)]; mine.owned == 0 && successor != nil && successor != m.self {
		taker = successor // the news of a migration may arrive after that of the failover
	}
	if mine.owned == 0 && (m.followsTaker(mine, taker) || taken.Len() == taker.rec.Claims.Len() || m.superseded()) && !m.keepsShard(mine, &gone) {
		m.logf(LogNotice, "Configuration change detected. Reconfiguring myself as a replica of %s", taker.label())
		m.emitFollow(taker, causeLastSlots)
		m.becomeReplica(taker)
		return
	}
	if mine == m.self && !gone.Empty() {
		m.loseKeys(&gone)
	}
}

// followsTaker reports whether a node follows the one that got its shard's last slots. The autopilot has its own plans
// for a drained shard.
func (m *Machine) followsTaker(mine, taker *node) bool {
	if m.piloted() {
		return taker.rec.Shard == mine.rec.Shard
	}
	return m.cfg.AllowReplicaMigration
}

// loss is slots whose keys are to be deleted, as they belong to another node now. That waits until a majority of the voters knows: before
// that a replica of this node could be elected for them, and would have deleted the keys, too.
type loss struct {
	slots slots.Set
	seq   uint64    // of the record that a majority has to know
	next  slots.Set // for the next record
	open  bool      // there are any in slots or next

	unconfirmed unconfirmedLoss
}

// loseKeys has the keys of slots deleted. If the node ends before that is done, it goes on after its next start.
func (m *Machine) loseKeys(taken *slots.Set) {
	m.loss.next.Union(taken)
	m.loss.open = true
	m.doomed.Union(taken)
	m.dirtyRecord, m.dirtyView = true, true
	m.save(false)
	m.logf(LogNotice, "%d slots are now owned by other nodes: deleting their keys from this node", taken.Len())
}

// deleteLost is called by Ready when the own record is up to date.
func (m *Machine) deleteLost() {
	l := &m.loss
	if !l.open || m.lacksHistories() {
		return
	}
	if l.slots.Empty() {
		l.slots, l.seq, l.next = l.next, m.seq, slots.Set{}
		if m.piloted() { // the next step waits for the deletion
			m.shoutPrimaries, m.sync.probe = true, true
		}
	}
	if !m.noVoters() && !m.quorate(func(n *node) bool { return n == m.self || n.knows >= l.seq }, nil) {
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
	gone.Subtract(&m.loss.slots) // these came, and were lost, once more since
	gone.Subtract(&m.loss.next)
	m.doomed.Subtract(&gone)
	m.files.directory.oldKeys = m.files.directory.oldKeys && !m.doomed.Empty()
	m.dirtyRecord, m.dirtyView, m.shoutPrimaries = true, true, m.shoutPrimaries || m.piloted()
	m.save(false)
}

// becomeReplica gives this node its role in the topology.
func (m *Machine) becomeReplica(of *node) {
	r := &m.self.rec
	if r.Primary == of.id {
		return
	}
	if !m.doc.votes(m.self.id) { // a fixed voter stays one
		m.endVotes(func(o *openVote) bool { return o.place == m.self.id })
	}
	m.endManualFailover()
	m.election, m.yielding = election{}, yielding{} // for the place of another one
	m.forgetMoves()
	m.followOpenSlots(of)
	m.stayInSet()
	m.setRefusal(false)
	m.files.directory.ordered = false
	m.sync = inSync{}
	r.Primary, r.WantsReplica = of.id, false
	m.joinShard(of.rec.Shard)
	clear(m.importing)
	clear(m.migrating)
	m.dirtyRecord, m.dirtyClaims, m.dirtyState, m.dirtyView = true, true, true, true
	m.shout = true // the primary may be asked to hand over in a moment
	m.save(true)
}

// becomePrimary turns a replica into a primary without slots, in a shard of its
// own.
func (m *Machine) becomePrimary() {
	m.setRefusal(false)
	m.self.rec.Primary, m.slotRepl.copy = "", nil
	m.self.rec.Shard = randomID(m.rand)
	m.self.rec.sync.forgetSet()
	m.dirtyRecord, m.dirtyClaims, m.dirtyState, m.dirtyView = true, true, true, true
	m.save(true)
	m.resolveCollisions()
}

// foldChain keeps replicas of replicas out of the topology: when this node's
// primary became a replica, this node follows the same primary. A replica in its
// place is one whose election this node has not heard of yet; whom it followed
// before may be of another shard. It also keeps the shard id of its primary.
func (m *Machine) foldChain() {
	p := m.nodes[m.self.rec.Primary]
	if p == nil || m.self.rec.directory.refuses || m.catchingUp() {
		return
	}
	if pp := m.nodes[p.rec.Primary]; pp != nil && pp != m.self && pp.primary() {
		m.logf(LogNotice, "I'm a sub-replica! Reconfiguring myself as a replica of grandmaster %s", pp.label())
		m.emitFollow(pp, causeChain)
		m.becomeReplica(pp)
		return
	}
	m.joinShard(p.rec.Shard)
}

// joinShard gives this replica the shard id of its primary, "" if that is not known.
func (m *Machine) joinShard(id string) {
	if id != "" && id != m.self.rec.Shard {
		m.changeShardHistories(id)
		m.self.rec.Shard = id
		m.self.rec.sync.forgetSet()
		m.foreign, m.dirtyRecord = true, true
		m.data.FromPrimary = false
		m.SetData(m.data)
	}
}

func slotOf(i int) slots.Slot { return slots.Slot(i) }
