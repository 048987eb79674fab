package cluster

import (
	"slices"
	"time"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
	"clusternode/slots"
)

// CLUSTER FORGET of a failed primary ends the wait of its replicas (copies_eligible.go). There can be no election, because
// the slots then have no owner. The replica with the newest data claims them instead, and the others replicate it.

// failedShard is the shard of a failed primary, as a waiting replica last saw it.
type failedShard struct {
	primary  string
	slots    slots.Set
	siblings []string // the other replicas
	newer    []string // those of them that have newer data
	rank     int      // how many of them go before this replica
	seenAt   time.Duration
}

// first reports whether this replica waits, and has the best data. v may be nil.
func (v *failedShard) first() bool { return v != nil && v.rank == 0 }

func (c shardCopies) failedShardOf(p *node) *failedShard {
	v := &failedShard{primary: p.id, slots: p.slots, seenAt: c.now}
	if last := c.files.wait.failedShard; last != nil { // a sibling may learn of the FORGET first, and leave the shard
		v.siblings = last.siblings
	}
	shard := successor.Shard{Occasion: successor.Takeover}
	for _, n := range c.order {
		if n != c.self && n.rec.Primary == p.id && !slices.Contains(v.siblings, n.id) {
			v.siblings = append(v.siblings, n.id)
		}
		if n != c.self && (!slices.Contains(v.siblings, n.id) || !c.answers(n)) {
			continue
		}
		shard.Copies = append(shard.Copies, c.facts(n))
		if n != c.self && c.rank(n) == recency.Newer {
			v.newer = append(v.newer, n.id)
		}
	}
	v.rank = max(shard.Choose().Rank(c.self.id), len(v.newer))
	return v
}

// waitsWithFiles reports whether p is unreachable, and this replica does not replace it because it has only loaded files.
// Their age does not matter, and neither does a majority that marks p as failed: an operator decides what follows.
func (m *Machine) waitsWithFiles(p *node) bool {
	if p.reachable() || p.owned == 0 || m.self.rolledBack() || m.copies().running() {
		return false
	}
	why := m.whyIneligible(p)
	return why == dataTooOld || why == notCaughtUp || why == "" && m.copies().awaitsPrimary(p)
}

// tickFailedShard watches the shard while this replica waits for its primary, and acts once that primary is forgotten.
func (m *Machine) tickFailedShard() {
	wait := &m.files.wait
	wasFirst := wait.failedShard.first()
	defer func() { m.dirty.view = m.dirty.view || wait.failedShard.first() != wasFirst }()
	if p := m.nodes[m.self.rec.Primary]; p != nil && m.waitsWithFiles(p) {
		wait.failedShard = m.copies().failedShardOf(p)
		return
	}
	v := wait.failedShard
	if v == nil || !m.members[v.primary].Forgotten || !m.self.primary() || m.self.owned > 0 {
		wait.failedShard = nil
		return
	}
	for s := range v.slots.All() {
		if owner := m.bound[s]; owner != nil {
			wait.failedShard = nil
			if slices.Contains(v.siblings, owner.id) {
				m.becomeReplica(owner)
			}
			return
		}
	}
	// A sibling with newer data may be unable to claim the slots by itself. An operator can still assign them to it.
	if slices.ContainsFunc(v.newer, func(id string) bool { return m.nodes[id] != nil && m.connected(m.nodes[id]) }) {
		return
	}
	// A majority has the same records, so it knows of no other claim either.
	agrees := func(n *node) bool { return n == m.self || n.answered > v.seenAt && n.mismatch == 0 }
	if m.now-v.seenAt < time.Duration(v.rank)*2*m.cfg.patience() || !m.noVoters() && !m.quorate(agrees, nil) {
		return
	}
	if m.AddSlots(m.now, slices.Collect(v.slots.Ranges())) == nil {
		m.logf(LogWarning, "Taking over the slots of the forgotten master %s with the data that this node has loaded", v.primary)
		m.dirty.tellAll = true
	}
}
