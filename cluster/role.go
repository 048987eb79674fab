package cluster

import (
	"cmp"
	"slices"

	"clusternode/internal/region"
	"clusternode/slots"
)

// lost is called when mine, the primary of this node's shard, has lost slots. This node either becomes a replica of the
// new owner, or deletes their keys.
func (m *Machine) lost(mine, taker *node, taken, kept *slots.Set) {
	if mine != m.self && m.catchingUp() {
		return
	}
	gone := *taken
	gone.Subtract(kept)
	if successor := m.nodes[m.ownerOfShard(mine.rec.Shard)]; mine.owned == 0 && successor != nil && successor != m.self {
		taker = successor // the news of a migration may arrive after that of the failover
	}
	if mine.owned == 0 && (m.followsTaker(mine, taker) || taken.Len() == taker.rec.Claims.Len() || m.sync.superseded()) && !m.keepsShard(mine, &gone) {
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
	if m.doc.piloted() {
		return taker.rec.Shard == mine.rec.Shard
	}
	return m.cfg.AllowReplicaMigration
}

// followSuccessor makes a replaced primary a replica if its successor's set includes it, and reports whether it did.
// It must keep its data and its shard, also if some of its slots have moved on to other nodes. So does one whose last
// slot went to a provisional claim, which lost does not see. After the promotion of a region, so does every node whose
// primary is from before it.
func (m *Machine) followSuccessor() bool {
	mine := cmp.Or(m.shardPrimary(), m.self)
	at := slices.IndexFunc(m.order, func(n *node) bool {
		if n.rec.region.Claims > mine.rec.region.Claims && n != m.self && n.owner() && n.rec.Shard == m.self.rec.Shard {
			return true
		}
		member := n.rec.sync.members.hasID(m.self.id) || n.rec.sync.former.hasID(m.self.id)
		return m.sync.supersedes(n) && (member || m.self.owned == 0 && n.owner() && !m.keepsShard(m.self, &slots.Set{}))
	})
	if at < 0 {
		return false
	}
	m.logf(LogNotice, "Configuration change detected. Reconfiguring myself as a replica of %s", m.order[at].label())
	m.unbind(m.self)
	m.becomeReplica(m.order[at])
	return true
}

// becomeReplica makes this node a replica in the topology. The server then starts to replicate.
func (m *Machine) becomeReplica(of *node) {
	r := &m.self.rec
	if r.Primary == of.id {
		return
	}
	if of.rec.Shard != r.Shard && m.primaryHasData() {
		m.noteShardRedundant()
	}
	m.files.redundant.primaryRestarted = false
	if !m.doc.votes(m.self.id) { // a fixed voter stays one
		m.endVotes(func(o *openVote) bool { return o.place == m.self.id })
	}
	m.endManualFailover()
	m.files.changePrimary(m.self.primary() && m.failover.yielding.to[of.id] == nil)
	m.election, m.failover.yielding = election{}, yielding{} // they concerned the previous primary
	m.forgetMoves()
	m.followOpenSlots(of)
	m.sync.stayInSet()
	m.setRefusal(false)
	m.files.directory.ordered, m.files.releasing, m.files.promotion = false, false, pendingPromotion{}
	m.sync.reset()
	r.Primary, r.WantsReplica, r.region.Synced = of.id, false, false
	m.joinShard(of.rec.Shard)
	clear(m.importing)
	clear(m.migrating)
	m.dirty.record, m.dirty.claims, m.dirty.state, m.dirty.view = true, true, true, true
	m.dirty.tellAll = true // a manual failover may follow at once
	m.save(true)
}

// becomePrimary turns a replica into a primary without slots, in a shard of its
// own.
func (m *Machine) becomePrimary() {
	m.setRefusal(false)
	m.self.rec.Primary, m.slotRepl.copy = "", nil
	m.self.rec.Shard = randomID(m.rand)
	m.self.rec.sync.forgetSet()
	m.self.rec.region.Imported = region.Mark{}
	m.dirty.record, m.dirty.claims, m.dirty.state, m.dirty.view = true, true, true, true
	m.save(true)
	m.resolveCollisions()
}

// release makes this replica a spare, without data.
func (m *Machine) release() {
	if m.primaryHasData() {
		m.noteShardRedundant()
	}
	m.endManualFailover()
	m.sync.stayInSet()
	m.changeShardHistories("")
	m.files.releasing = true
	m.becomePrimary()
	m.election, m.dataset.foreign = election{}, false
	m.sync.reset()
	m.out.Emptied, m.dirty.tellAll = true, true
}

// foldChain prevents replicas of replicas: if this node's primary has become a replica, this node replicates the same
// primary. It does not follow a longer chain, which means that it has missed an election and could end in another
// shard. It also adopts its primary's shard ID.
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

// joinShard gives this replica the shard ID of its primary, unless that is unknown ("").
func (m *Machine) joinShard(id string) {
	if id != "" && id != m.self.rec.Shard {
		m.changeShardHistories(id)
		m.self.rec.Shard = id
		m.self.rec.sync.forgetSet()
		m.self.rec.region.Imported = region.Mark{}
		m.dataset.foreign, m.dirty.record, m.dirty.view = true, true, true
		m.data.FromPrimary = false
		m.SetData(m.data)
	}
}
