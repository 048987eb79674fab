package cluster

import (
	"cmp"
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
		m.dirty.digest = m.dirty.digest || old.owned == 0 // it votes no more
		old.slots.Remove(s)
		old.ranges = nil
		m.assigned--
	}
	if n != nil {
		n.owned++
		m.dirty.digest = m.dirty.digest || n.owned == 1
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
		m.dirty.record = true
	}
	m.dirty.state, m.dirty.view, m.out.Rebound = true, true, true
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

// rebinding collects the consequences of one pass over the claims.
type rebinding struct {
	primary *node     // of this node's shard
	winner  *node     // the last node that took slots from it
	taken   slots.Set // all slots that it has lost
	kept    slots.Set // those of taken that still have keys to migrate, see leftovers.go

	lostProvisional bool // another claim has beaten a provisional one of this node
	outbid          bool // this node needs a new configEpoch to beat an outdated claim
}

// bindClaims compares all claims with the slot table, and applies the rules above.
func (m *Machine) bindClaims() {
	m.findReplaced()
	m.migration.abortIfReplaced()
	claimed := m.findBest()
	r := rebinding{primary: cmp.Or(m.nodes[m.self.rec.Primary], m.self)}
	for s := range claimed.All() {
		if n := m.best[s]; m.followImportSource(s, n) && m.acceptsClaim(&r, s, n) {
			m.applyClaim(&r, s, n)
		}
	}
	if r.outbid && !m.migration.moving() {
		m.newConfigEpoch()
		m.dirty.tellAll = true
	}
	m.markBadClaims()
	if r.lostProvisional {
		m.migration.abortIncoming("another node owns them")
	}
	if !m.followSuccessor() && r.winner != nil {
		// Voters renew no lease while this node's record claims a slot of another. In a
		// reshard, gossip alone would keep them behind until the lease expires.
		m.dirty.tellPrimaries = m.dirty.tellPrimaries || r.primary == m.self
		m.lost(r.primary, r.winner, &r.taken, &r.kept)
	}
}

// followImportSource makes n the source of an importing slot if it has replaced the source. It returns false if the slot
// is being imported from another node, so that n's claim must be ignored.
func (m *Machine) followImportSource(s slots.Slot, n *node) bool {
	from := m.importing[s]
	if from == nil {
		return true
	}
	replaced := tookPlace(n, from) || n.rec.Shard == from.rec.Shard && n.rank(s) > from.rank(s)
	if m.bound[s] != from || !replaced {
		return false
	}
	m.importing[s] = n
	return true
}

// acceptsClaim reports whether n takes a slot from its present owner.
func (m *Machine) acceptsClaim(r *rebinding, s slots.Slot, n *node) bool {
	switch owner := m.bound[s]; {
	case owner != nil && m.claimsNow(owner, s) && n.rank(s) <= owner.rank(s):
		return false
	case owner != m.self:
		return true
	case n.claimsProvisionally(s):
		return !m.migration.released(s)
	case !owner.fenced() && m.oldNews(n, s):
		r.outbid = true
		return false
	}
	return true
}

// applyClaim binds a slot to n, and notes what this node's shard loses by that.
func (m *Machine) applyClaim(r *rebinding, s slots.Slot, n *node) {
	switch owner := m.bound[s]; {
	case owner == m.self && owner.claimsProvisionally(s) && !m.migration.reclaiming():
		r.lostProvisional = true
	case owner == r.primary && !n.claimsProvisionally(s):
		r.winner = n
		r.taken.Add(s)
		if m.leavesKeysBehind(r.primary, s) {
			r.kept.Add(s)
		}
	}
	delete(m.migrating, s)
	m.bind(s, n)
	if r.primary == m.self && r.kept.Has(s) {
		m.keepLeftovers(s)
	}
	// Other nodes rely on what a primary or a voter knows. Any other replica only has to sync the slots that it would inherit.
	m.dirty.sync = m.dirty.sync || m.self.primary() || m.votes(m.self) || n == r.primary || n.rec.Shard == m.self.rec.Shard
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
	return !m.migration.claimsReleased(n, s) // the slot may have migrated back since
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

func slotOf(i int) slots.Slot { return slots.Slot(i) }
