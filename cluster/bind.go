package cluster

import (
	"cmp"
	"slices"
	"time"

	"clusternode/slots"
)

// The slot table is separate state, not a function of the records. Claims change a slot's binding as follows:
//
//   - If it has no owner, or the owner does not claim it, it goes to the best claimant.
//   - If the owner claims it, it goes only to a claimant with a greater configEpoch.
//   - If no node claims it, it is unchanged.
//   - If this node is importing it, only SETSLOT, or a claim of the source or its successor, changes it.
//   - If SETSLOT NODE has just assigned it to this node, the source's claim is outdated. This
//     node keeps the slot, and takes a greater configEpoch.
//   - If this node has released it in a migration, it is unchanged while the target's claim is provisional.
//
// The best claimant has the greatest configEpoch or, more exactly, node.rank, in which the promotion of a region counts
// first. Until an epoch collision is resolved, the smallest ID wins. CLUSTER commands edit bindings directly. This node claims exactly the slots that are bound to it.

// bind sets the owner of a slot. n may be nil.
func (m *Machine) bind(s slots.Slot, n *node) {
	old := m.bound[s]
	if old == n {
		return
	}
	if old != nil {
		old.owned--
		m.dirty.digest = m.dirty.digest || old.owned == 0 // it is no longer a voter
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
		if m.assigned == 1 && old == nil {
			endIdleRotation(m.order, m.now)
		}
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

// unbind leaves all slots of a node without an owner.
func (m *Machine) unbind(n *node) {
	for s := range n.slots.All() {
		m.bind(s, nil)
	}
}

// findRanges updates node.place and node.ranges of all nodes.
func (m *Machine) findRanges() {
	for i, n := range m.order {
		n.place = i
		if n.ranges == nil && n.owned > 0 {
			n.ranges = slices.Collect(n.slots.Ranges())
		}
	}
}

// rebinding collects the consequences of one pass over the claims.
type rebinding struct {
	primary *node     // of this node's shard
	winner  *node     // the last node that took slots from it
	taken   slots.Set // all slots that it has lost
	kept    slots.Set // those of taken that still have keys to migrate, see openslots_databases.go

	lostProvisional bool // another claim has beaten a provisional one of this node
	outbid          bool // this node needs a new configEpoch to beat an outdated claim
}

// bindClaims compares all claims with the slot table, and applies the rules above.
func (m *Machine) bindClaims() {
	m.findReplaced()
	m.migration.abortIfReplaced()
	var claimed slots.Set
	m.findBest(&claimed)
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
	if from == nil || from == n && m.bound[s] != m.self {
		return true
	}
	replaced := tookPlace(n, from) || n.rec.Shard == from.rec.Shard && n.rank(s).beats(from.rank(s))
	if m.bound[s] != from && m.bound[s] != nil || !replaced {
		return false
	}
	m.importing[s] = n
	return true
}

// acceptsClaim reports whether n takes a slot from its present owner.
func (m *Machine) acceptsClaim(r *rebinding, s slots.Slot, n *node) bool {
	switch owner := m.bound[s]; {
	case owner != nil && (owner == m.self || owner.claims(s)) && !n.rank(s).beats(owner.rank(s)):
		return false
	case owner != m.self, n.rec.region.Claims > owner.rec.region.Claims:
		return true
	case n.claimsProvisionally(s):
		return !m.migration.outgoing.released(s)
	case !owner.fenced() && m.oldNews(n, s):
		r.outbid = true
		return false
	}
	return true
}

// applyClaim binds a slot to n, and notes what this node's shard loses by that.
func (m *Machine) applyClaim(r *rebinding, s slots.Slot, n *node) {
	if m.bound[s] == r.primary && m.migration.tookByMigration(n, r.primary, s) {
		m.files.redundant.slots.Add(s)
	}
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
	if !n.claimsProvisionally(s) {
		delete(m.migrating, s)
	}
	m.bind(s, n)
	if r.primary == m.self && r.kept.Has(s) {
		m.keepLeftovers(s)
	}
	// Other nodes rely on what a primary or a voter knows. Any other replica only has to sync the slots that it would inherit.
	m.dirty.sync = m.dirty.sync || m.self.primary() || m.votes(m.self) || n == r.primary || n.rec.Shard == m.self.rec.Shard
}

// arrival describes a slot that SETSLOT NODE has just assigned to this node. Older records in which the source claims
// it may still arrive, perhaps with a greater configEpoch than this node knew of.
type arrival struct {
	from  *node
	until time.Duration // no such record is expected afterwards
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
func tookPlace(n, of *node) bool { return n.successorOf == of.id || of.rec.Primary == n.id }

// unbindReplicas unbinds the slots of nodes that have become replicas. It runs once per second, so a new owner usually
// claims them first.
func (m *Machine) unbindReplicas() {
	for _, n := range m.order {
		if n.owned > 0 && !n.primary() {
			m.unbind(n)
		}
	}
}

// findBest adds the slots to claimed that a node other than the owner claims, and stores the best claimant of each in m.best.
func (m *Machine) findBest(claimed *slots.Set) {
	for _, n := range m.order { // by ascending ID, so the smallest wins a tie
		if n == m.self || !n.primary() || m.doubts(n) {
			continue
		}
		if n.rec.Claims == n.slots { // the usual case
			continue
		}
		chances := m.chances(n)
		for s := range chances.All() {
			if !claimed.Has(s) || n.rank(s).beats(m.best[s].rank(s)) {
				m.best[s] = n
			}
			claimed.Add(s)
		}
	}
}

// chances returns the slots that a node claims but does not own. It leaves out most of those whose owner claims them
// with at least the same configEpoch, because a primary that has missed an election has thousands of these.
func (m *Machine) chances(n *node) slots.Set {
	chances := n.rec.Claims
	chances.Subtract(&n.slots)
	if n.rec.TrialOf != "" {
		return chances
	}
	for _, o := range m.order {
		switch {
		case o.owned == 0 || o.rec.TrialOf != "" || n.finalRank().beats(o.finalRank()):
		case o == m.self:
			chances.Subtract(&o.slots)
		case o.primary():
			chances.SubtractCommon(&o.slots, &o.rec.Claims)
		}
	}
	return chances
}

// markBadClaims marks the primaries that still claim a slot that another node has taken over.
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

// outranked reports whether a slot that a node claims has an owner with a better claim. The source of a migration may
// keep claiming it while the target's claim is provisional.
func (m *Machine) outranked(n *node, s slots.Slot) bool {
	o := m.bound[s]
	return o != nil && o.rank(s).beats(n.rank(s)) && !o.claimsProvisionally(s)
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
