package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// A replica that replaces the source during the target's provisional claim does not claim those slots. It takes them
// back when it sees the target give up (provisionalClaimEnded), but not if it has restarted or been replaced by then.
// Only the target knows for certain that it has never served them. So it tells the source's shard, until they have an
// owner again.

// returnedSlots are those of a provisional claim that this node has given up.
type returnedSlots struct {
	slots slots.Set
	shard string        // of the source
	seq   uint64        // of the first record without the claim
	again time.Duration // when the shard is told next
}

func (mg *migrator) beginReturn(source *node, set *slots.Set) {
	if source != nil {
		r := &returnedSlots{*set, source.rec.Shard, mg.own.seq + 1, mg.now + mg.cfg.movePatience()}
		mg.returned = append(mg.returned, r)
	}
}

func (mg *migrator) tickReturned() {
	for _, r := range mg.returned {
		if mg.now >= r.again {
			r.again = mg.now + mg.cfg.movePatience()
			mg.tellReturned(r)
		}
	}
	over := func(r *returnedSlots) bool { return r.slots.Empty() || !mg.self.primary() }
	mg.returned = slices.DeleteFunc(mg.returned, over)
}

// tellReturned tells the source's shard once a majority knows that the claim has ended. Before that, a replica of this
// node could be elected for the slots.
func (mg *migrator) tellReturned(r *returnedSlots) {
	for s := range r.slots.All() {
		if mg.bound[s] == mg.self || mg.self.rec.Incoming.Has(s) || mg.claimedByOther(s, mg.replacedInShard) {
			r.slots.Remove(s)
		}
	}
	knows := func(n *node) bool { return n == mg.self || n.knows >= r.seq }
	if r.slots.Empty() || !mg.self.primary() || !mg.host.leased() || !mg.quorate(knows, nil) {
		return
	}
	var latest *node // a former primary of that shard may not have the keys any more
	for _, n := range mg.order {
		if n.primary() && n.rec.Shard == r.shard && (latest == nil || electedAt(n) > electedAt(latest)) {
			latest = n
		}
	}
	if latest != nil {
		mg.tellMove(latest.id, moveMessage{step: moveReturned, slots: r.slots})
	}
}

func electedAt(n *node) uint64 { return n.rec.fence.replacedAt }

// replacedInShard reports whether another primary of a node's shard was elected after that node's claims.
func (mg *migrator) replacedInShard(n *node) bool {
	return slices.ContainsFunc(mg.order, func(o *node) bool {
		return o != n && o.primary() && o.rec.Shard == n.rec.Shard && electedAt(o) > n.epoch()
	})
}

// claimedByOther reports whether another primary claims a slot, apart from those whose claims are outdated.
func (mg *migrator) claimedByOther(s slots.Slot, outdated func(*node) bool) bool {
	return slices.ContainsFunc(mg.order, func(n *node) bool {
		return n != mg.self && n.primary() && n.claims(s) && !outdated(n)
	})
}

// takeReturned claims the slots that a target has given up, if no node does and this one still has their keys.
func (m *Machine) takeReturned(target *node, set *slots.Set) {
	serves := m.self.owner() && m.leased() && !m.recovery.on && !m.migration.moving()
	if !serves || target.rec.region.Claims != m.self.rec.region.Claims {
		return
	}
	// A replaced source that still runs takes the slots back by itself, or gives up its claim.
	gone := func(n *node) bool { return n.fail && m.migration.replacedInShard(n) }
	var back slots.Set
	for s := range set.All() {
		owner := m.bound[s]
		orphaned := owner == nil || owner == target || owner != m.self && owner.rec.Shard == m.self.rec.Shard
		deleting := m.doomed.Has(s) && !m.loss.unconfirmed.slots.Has(s)
		if orphaned && !deleting && !m.migration.claimedByOther(s, gone) {
			back.Add(s)
			m.bind(s, m.self)
		}
	}
	if !back.Empty() {
		m.logf(LogWarning, "Node %s did not take ownership of %d migrated slots: this node keeps them",
			target.label(), back.Len())
		m.bumpEpoch()
		m.slotsChanged(true)
	}
}
