package cluster

import (
	"slices"
	"time"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
)

// Package successor chooses which copy of the shard serves next. This file collects the facts for it.

// busyAfter is how long a script, or a replica's queue, has to last for the node to count as busy.
const busyAfter = 250 * time.Millisecond

// fitness is what a heartbeat says about the sender's ability to serve, if the receiver has capFitness.
type fitness struct {
	busy          bool
	refusesWrites bool // because of its disk
	differs       bool // Data.Differs
}

// fitnessTracker derives this node's fitness from Data.
type fitnessTracker struct{ unappliedSince time.Duration }

func (f *fitnessTracker) track(now time.Duration, d *Data) fitness {
	if !d.Unapplied {
		f.unappliedSince = 0
	} else if f.unappliedSince == 0 {
		f.unappliedSince = now
	}
	queued := d.Unapplied && now-f.unappliedSince >= busyAfter
	busy := queued || d.ScriptRuns >= busyAfter
	return fitness{busy: busy, refusesWrites: d.DiskError || d.SaveError, differs: d.Differs}
}

// impairment is what heartbeats, or Data for this node, say about a node.
func (n *node) impairment() successor.Impairment {
	switch {
	case n.diskFailedAt != 0:
		return successor.CannotSave
	case n.copy.refusesWrites:
		return successor.RefusesWrites
	case n.copy.busy:
		return successor.Busy
	}
	return successor.Fit
}

// crowding counts the working primaries of other shards in the zone of n.
func (n *node) crowding(nodes []*node) (count int) {
	for _, o := range nodes {
		if n.rec.Zone != "" && o.rec.Zone == n.rec.Zone && o.owner() && o.reachable() && o.id != n.rec.Primary {
			count++
		}
	}
	return count
}

// facts describes a node of this shard, as far as every occasion sees it alike.
func (c shardCopies) facts(n *node) successor.Copy {
	facts := successor.Copy{
		ID: n.id, Data: c.of(n), Mismatch: n.copy.differs || n.copy.drained == drainedDiffers,
		Impairment: n.impairment(), Declines: n.rec.NoFailover || n.copy.ineligible, Standby: c.doc.standby(n),
		Indexes: n.rec.indexes, Crowding: n.crowding(c.order),
	}
	switch {
	case n.rolledBack():
		facts.Defect = successor.RolledBack
	case n.rec.Diverged:
		facts.Defect = successor.Diverged
	}
	if n == c.self { // it makes no choice for itself unless it stands, or is the primary
		facts.Data, facts.Declines, facts.Standby = c.local(), c.saving.hang.refusesWrites(), false
		if c.diskUnusable() {
			facts.Impairment = successor.CannotSave
		}
	}
	return facts
}

// electionOrder ranks the replicas of a failed primary, including this node.
func (m *Machine) electionOrder(p *node) successor.Decision {
	shard := successor.Shard{Occasion: successor.Election, Synchronous: p.rec.sync.on()}
	for _, n := range m.order {
		if n.rec.Primary == p.id && n.reachable() {
			facts := m.copies().facts(n)
			facts.Complete = shard.Synchronous && m.sync.mayElect(n, p)
			shard.Copies = append(shard.Copies, facts)
		}
	}
	return shard.Choose()
}

// nextPrimary returns the replica that should replace this running primary, or nil. current means that it has every
// acknowledged write, or can catch up at once.
func (m *Machine) nextPrimary() (next *node, current bool) {
	c := m.copies()
	shard := successor.Shard{Occasion: successor.Handover, Synchronous: m.self.rec.sync.on()}
	for _, n := range m.order {
		if n.rec.Primary != m.self.id || !m.connected(n) || n.rec.NoFailover {
			continue
		}
		facts := c.facts(n)
		if shard.Synchronous {
			facts.Complete = m.sync.mayReplace(n.incarnation(), m.self)
		} else {
			lag := m.data.Offset - facts.Data.Offset
			near := c.rank(n) == recency.Same || n.history == m.data.History && lag < catchUp
			facts.Complete = near && facts.Data.Running && !facts.Declines && c.answers(n)
		}
		shard.Copies = append(shard.Copies, facts)
	}
	id := shard.Choose().Successor()
	complete := func(c successor.Copy) bool { return c.ID == id && c.Complete }
	return m.nodes[id], slices.ContainsFunc(shard.Copies, complete)
}

// restartedShard describes the shard of this restarted primary, whose own data is own.
func (m *Machine) restartedShard(own recency.Copy) successor.Shard {
	b, set := &m.recovery, &m.self.rec.sync
	self := m.copies().facts(m.self)
	self.Primary, self.Data, self.Proven = true, own, m.self.proven(m.self)
	self.Conclusive = m.self.provenConclusively(m.self)
	if m.data.Loading {
		self.Impairment = successor.Loading
	}
	shard := successor.Shard{Occasion: successor.Restart, Synchronous: set.on(), Copies: []successor.Copy{self}}
	listed := slices.Concat(set.members.all(), set.former.all())
	for _, n := range m.order {
		member := set.on() && hasID(listed, n.id)
		if n == m.self || b.ignores(n) || n.rec.Primary != m.self.id && !member && !m.mayFollow(n) {
			continue
		}
		facts := m.replicaAtRestart(n, own, member)
		if n.id == b.undecided { // it stays the one that is named
			shard.Copies = slices.Insert(shard.Copies, 1, facts)
		} else {
			shard.Copies = append(shard.Copies, facts)
		}
	}
	for _, i := range listed {
		if set.on() && m.nodes[i.id] == nil && !m.members[i.id].Forgotten {
			shard.Copies = append(shard.Copies, successor.Copy{ID: i.id, Member: true, Presence: successor.Silent})
		}
	}
	return shard
}

func (m *Machine) replicaAtRestart(n *node, own recency.Copy, member bool) successor.Copy {
	c, b, set := m.copies(), &m.recovery, &m.self.rec.sync
	facts := c.facts(n)
	facts.Member, facts.Former = member, member && !set.members.hasID(n.id)
	if b.attempts.failed(n.id) {
		facts.Impairment = max(facts.Impairment, successor.NoProgress)
	}
	if m.doc.obsolete(n) && !member { // its data would undo the promotion of a region
		facts.Defect = successor.Obsolete
	}
	follows := n.rec.Primary == m.self.id
	// The process of a stalled replica seems to run, and may still answer in time. Its memory may hold the only copy.
	stalled := n.answered == 0 && (n.link || slices.Contains(b.stalled, n.id))
	// A member that cannot save cannot announce its new primary either.
	unannounced := n.diskFailedAt != 0 && set.members.has(incarnation{n.id, n.dataBoot})
	reported := m.reportsData(n) || c.answers(n) && (follows && !set.on() || unannounced)
	if !reported || stalled && !member && !m.lacksHistories() {
		facts.Presence = successor.Silent
		if follows && !m.silent(n) && (stalled || n.loading && n.link) {
			facts.Presence = successor.Starting
		}
		if end := n.rec.loads; n.loading && n.dataBoot == n.rec.Version.Boot && end != (Position{}) {
			facts.Data = c.copyAt(end.Offset, originMessage{history: end.History}, copyFlags{fromFiles: true})
			facts.Data.Latest, facts.Bounded = false, true
		}
		// A replica stays undecided when it restarts or is cut off, until it reports other data or leaves the shard.
		if n.id == b.undecided && follows && !c.replacedByEmptyNode(n) && !m.cfg.Autopilot.AcceptDataLoss {
			facts.Lead = recency.Undecided
		}
		return facts
	}
	facts.Complete, facts.Proven = set.members.has(n.incarnation()) || unannounced, n.proven(m.self)
	facts.Conclusive = n.provenConclusively(m.self)
	if facts.Complete && facts.Data.Empty {
		facts.Defect = successor.Missing
	}
	// What a rolled-back primary wrote before it learned of the rollback does not count.
	hasOldCopy := facts.Data.Offset >= min(m.data.Offset, m.files.directory.loadedEnd-1)
	keptState := n.rec.directory.rollback == rollbackNone
	switch current := m.nodes[b.successor]; {
	case m.data.Loading:
		facts.Lead = recency.Compare(facts.Data, own)
	case m.self.rolledBack() && !(hasOldCopy && keptState), facts.Data.Empty:
		facts.Lead = recency.Older
	case m.self.rolledBack():
		facts.Lead = recency.Newer
	case m.lacksHistories() && m.reportsData(current):
		// The copy that was current during the rollback has only lacked the votes. An old one may have a later ID by
		// now.
		facts.Lead = recency.Older
		if n.history == current.history && facts.Data.Offset >= current.pulse.offset.Load() {
			facts.Lead = recency.Newer
		}
	default:
		facts.Lead = c.compare(n)
	}
	return facts
}
