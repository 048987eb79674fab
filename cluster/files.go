package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/slots"
)

// An RDB file or an AOF describes the moment at which it was written, and the topology may have changed since.
// nodes.conf is newer, so it decides what a file is worth. This file enforces the invariant:
//
//  1. Shard. Loaded data counts only if it belongs to the node's present shard (AcceptsFile).
//  2. History. Two data sets are compared only by the replication IDs of that shard (noteHistory, copies.go).
//  3. Slots. A primary keeps loaded or inherited keys only for slots that it owns or imports (ReconcileLoaded,
//     ReconcileInherited). It deletes the others only if another node claims their slots (confirmLosses).
//  4. Durability. While a node's AOF lacks data that it has replicated, it lets no other copy go (Data.Unsaved,
//     absentCopy).

const (
	// maxPast bounds the histories of the present shard that a node remembers. Released versions read no more.
	maxPast = 32
	// maxFormerHistories bounds those of the shards that it has left.
	maxFormerHistories = 8 * maxPast
)

// provenance is what a node remembers in order to judge its data files.
type provenance struct {
	former    []formerHistory // the oldest first
	slots     slots.Set       // that its shard has owned or received: a file may have their keys
	unsaved   bool            // this primary was promoted with Data.Unsaved, and its AOF is not complete yet
	origins   historyOrigins
	finalSave finalSave

	loaded loadedFile // not saved
	live   bool       // see shardCopies.running; not saved
	wait   primaryWait

	replicated bool // the stream of a primary has reached this incarnation; not saved
	releasing  bool // this replica was made a spare, and its server has not stopped replicating yet; not saved

	promotion pendingPromotion
	directory directoryState
	redundant redundancy
	lineage   lineageTracker
	lock      directoryLock
	successor successorProof // not saved
}

// formerHistory is a history of a shard that the node has left.
type formerHistory struct{ shard, id uint32 }

// shardTag is short for a shard ID.
func shardTag(id string) uint32 { return uint32(hash64([]byte(id))) }

func (p *provenance) isFormer(id uint32) bool {
	return slices.ContainsFunc(p.former, func(h formerHistory) bool { return h.id == id })
}

// forget takes a history off the list of former ones.
func (p *provenance) forget(id uint32) {
	p.former = slices.DeleteFunc(p.former, func(h formerHistory) bool { return h.id == id })
}

// noteHistory remembers that this node's data has reached a replication ID. Each start of a primary and each failover
// begins one. It is on disk before a write belongs to it after a start, or before one is committed after a failover.
func (c shardCopies) noteHistory(id uint32) {
	if id == 0 || len(c.dataset.histories) > 0 && c.dataset.histories[len(c.dataset.histories)-1] == id {
		return
	}
	c.files.forget(id)
	c.dataset.histories = lastOf(append(slices.DeleteFunc(c.dataset.histories, func(h uint32) bool { return h == id }), id), maxPast)
	c.save(true)
}

func lastOf[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }

// noteReplicaHistory is noteHistory for a replica. An old file that it has loaded must not make its ID the latest, and
// the random ID of a replica without data must not push out one that a file has.
func (c shardCopies) noteReplicaHistory(d *Data) {
	c.files.replicated = c.files.replicated || d.FromPrimary
	switch {
	case c.dataset.foreign || !d.Synced || d.Loading:
	case d.FromPrimary:
		c.noteHistory(d.Next)
		c.noteLoaded()
		c.noteOrigin(c.shardPrimary(), d)
		c.files.live = true
	case c.stage(d.Next) == 0:
		c.noteHistory(d.Next)
	}
}

// notePrimaryHistory is noteHistory for a primary. In a crash loop, unused replication IDs would push out those that
// have data. A new spare still reports the ID of its former shard, whose files must stay invalid.
func (m *Machine) notePrimaryHistory(d *Data) {
	formerShard := m.files.releasing && m.files.isFormer(d.Next)
	if m.recovery.on || formerShard {
		return
	}
	c := m.copies()
	c.noteLoaded()
	c.noteHistory(d.Next)
	if !d.Synced { // otherwise its server still has the ID of its predecessor
		c.noteOrigin(m.self, d)
	}
	m.files.live = m.files.live || m.self.owner() && m.leased() && !d.Loading
	m.endPromotion(d)
}

// stage is how late in the life of this node's data a history came; 0: it is none of those that it remembers.
func (c *core) stage(history uint32) int { return slices.Index(c.dataset.histories, history) + 1 }

// changeShardHistories sets the histories of the node's shard aside, and takes up those that it remembers of the next.
func (m *Machine) changeShardHistories(next string) {
	for _, id := range m.dataset.histories {
		m.files.former = append(m.files.former, formerHistory{shardTag(m.self.rec.Shard), id})
	}
	m.dataset.histories, m.files.former = nil, lastOf(m.files.former, maxFormerHistories)
	m.restoreHistories(shardTag(next))
}

func (m *Machine) restoreHistories(shard uint32) {
	var restored []uint32
	m.files.former = slices.DeleteFunc(m.files.former, func(h formerHistory) bool {
		if h.shard == shard {
			restored = append(restored, h.id)
		}
		return h.shard == shard
	})
	m.dataset.histories = lastOf(append(restored, m.dataset.histories...), maxPast)
}

// adoptShardData is called when the data of a node that has changed its shard begins to count. If that data continues
// what the node had last, as when only the shard ID has changed, its files are still good.
func (m *Machine) adoptShardData(d *Data) {
	m.dataset.foreign = false
	m.dirty.view = true
	m.save(true) // if the primary is gone after a restart, nobody else can say so
	if last := lastOf(m.files.former, 1); len(last) == 1 && slices.Contains([]uint32{d.History, d.Next, d.Previous}, last[0].id) {
		m.restoreHistories(last[0].shard)
	}
}

// trackUnsaved saves whether a restart would leave this primary without the data that it has taken over.
func (m *Machine) trackUnsaved() {
	if unsaved := m.self.primary() && m.data.Unsaved; unsaved != m.files.unsaved && !m.recovery.on {
		m.files.unsaved = unsaved
		m.save(true)
	}
}

// absentCopy describes a node whose files are known to have more, or may be the only intact ones, or returns "".
// Restart recovery waits for it, as this node would overwrite them. best is the replica with the newest data, or nil.
func (m *Machine) absentCopy(best *node) string {
	c := m.copies()
	absent := func(n *node) bool {
		return n != nil && n.rec.Shard == m.self.rec.Shard && !m.reportsData(n) && !m.self.rec.sync.on() &&
			!m.recovery.ignores(n)
	}
	newest := c.local()
	if best != nil {
		newest = c.of(best)
	}
	recentReplica := best != nil && newest.Seen >= max(len(m.dataset.histories)-1, 1) // the ID of this node, or of its predecessor
	oldSnapshot := newest.Offset < m.files.finalSave.offset && (newest.Empty || !newest.Restored)
	predecessor, stopped := m.nodes[m.self.rec.fence.replaced], m.nodes[m.files.finalSave.by]
	mayBeIntact := func(n *node) bool {
		return n.rec.Primary == m.self.id && !m.reportsData(n) && !c.replacedByEmptyNode(n) && !m.recovery.ignores(n)
	}
	var awaited *node
	var why string
	switch {
	case m.files.unsaved && absent(predecessor) && !recentReplica:
		awaited, why = predecessor, "its former master %s, as its own AOF lacks data that it took over"
	case oldSnapshot && absent(stopped) && !m.cfg.Autopilot.AcceptDataLoss && !c.replacedByEmptyNode(stopped):
		awaited, why = stopped, "node %s, which saved a newer RDB file at its shutdown"
	case newest.Edited && !m.cfg.Autopilot.AcceptDataLoss && slices.ContainsFunc(m.order, mayBeIntact):
		awaited = m.order[slices.IndexFunc(m.order, mayBeIntact)]
		why = "replica %s, which may have an intact copy of this node's edited file"
	default:
		return ""
	}
	return fmt.Sprintf(why+": bring it back or, to accept the loss, run CLUSTER ACCEPTLOSS %s on %s",
		m.describe(awaited.id), awaited.id, m.describe(m.self.id))
}

// shardPrimary is this node or its primary; nil if that is unknown.
func (c *core) shardPrimary() *node { return c.nodes[cmp.Or(c.self.rec.Primary, c.self.id)] }

// trackSlots brings provenance.slots up to date, before nodes.conf is written. Keys that were imported key by key may
// be the only copy, also after the import was abandoned, so their slots are left out.
func (m *Machine) trackSlots() {
	p, set := m.shardPrimary(), &m.files.slots
	if p == nil {
		return
	}
	set.Union(&p.slots)
	set.Union(&p.rec.Incoming)
	_, importing := m.shardOpenSlots()
	for s := range importing {
		set.Remove(s)
	}
}

// AcceptsFile reports whether the data that was loaded at the start belongs to this node's shard. If not, the node must
// start without it. history is 0 if the file has no replication ID, and filled are the slots that have keys.
func (m *Machine) AcceptsFile(history uint32, filled *slots.Set) bool {
	switch {
	case m.dataset.foreign: // the data counts for nothing, and may still be the only copy
		return true
	case len(m.order) == 1 && m.self.owned == 0: // as in Redis, a node that was reset takes any file
		m.files.forget(history)
		return true
	case m.files.isFormer(history):
		return false
	}
	// The nodes.conf of an older release does not say which histories were another shard's. The keys do.
	p := m.shardPrimary()
	if m.self.primary() || p == nil || p.owned == 0 || filled.Empty() || history != 0 && m.stage(history) == len(m.dataset.histories) {
		return true
	}
	return overlap(filled, &p.slots)
}

// ReconcileLoaded handles the keys that a primary has loaded for slots that it does not own. history and filled are as
// for AcceptsFile. It deletes keys that it has given away since the file was written. For the others it follows Redis:
// it claims an unassigned slot, and marks the slot of another node as importing.
func (m *Machine) ReconcileLoaded(now time.Duration, history uint32, filled *slots.Set) error {
	m.at(now)
	m.files.loaded = loadedFile{history: history}
	if !filled.Empty() {
		m.files.loaded = loadedFile{history: cmp.Or(history, anonymousHistory), hasKeys: true}
	}
	m.doubtRedundancy(history, filled)
	var outdated, kept slots.Set
	for s := range m.straySlots(filled).All() {
		owner := m.bound[s]
		switch {
		case owner == nil:
			m.logf(LogNotice, "I have keys for unassigned slot %d. Taking responsibility for it.", s)
			if err := m.AddSlots(now, []slots.Range{slots.One(s)}); err != nil {
				return fmt.Errorf("slot %d: %w", s, err)
			}
		case m.files.slots.Has(s):
			outdated.Add(s)
		case m.self.rec.sync.on() && m.stage(history) != 0: // nodes.conf would have an import that is still open
			outdated.Add(s)
		case m.cfg.checkNoArchive() == nil && m.SetSlotImporting(now, s, owner.id, 1) == nil:
			m.logf(LogNotice, "I have keys for slot %d, but the slot is assigned to another node. "+
				"Setting it to importing state.", s)
		default:
			kept.Add(s)
		}
	}
	if !outdated.Empty() {
		m.logf(LogNotice, "The data file has keys of slots that have moved since it was written: %.200s", outdated.String())
		m.loseKeysIfClaimed(&outdated)
	}
	if !kept.Empty() {
		m.logf(LogWarning, "The data file has keys of slots that other nodes own, and they cannot be migrated key by key: %.200s. "+
			"Load them with 'clusternode cluster restore', and delete them here with CLUSTER FLUSHSLOT", kept.String())
	}
	return nil
}

// ReconcileInherited handles the keys that a promoted replica has for slots that it does not own. Call it when the node
// has stopped replicating, after SetData. The old primary may have been importing them without this node's knowledge. In an
// asynchronous shard they may instead be what an abandoned key-by-key migration has left, so they stay, unless they
// come straight from a file that predates the loss of their slots.
func (m *Machine) ReconcileInherited(now time.Duration, filled *slots.Set) {
	m.at(now)
	m.sync.historySaved()
	released := m.files.releasing
	m.files.releasing = false
	if released && !m.self.rec.sync.on() { // Ready.Emptied deletes the keys, and a restart must not keep them
		return
	}
	stray := m.straySlots(filled)
	for s := range stray.All() {
		if m.bound[s] == nil {
			stray.Remove(s)
		}
	}
	outdated := *stray
	if !m.self.rec.sync.on() {
		for s := range stray.All() {
			if m.files.replicated || !m.files.slots.Has(s) {
				outdated.Remove(s)
				m.files.slots.Remove(s) // a restart keeps them too
				m.save(false)
			}
		}
	}
	if !outdated.Empty() {
		m.loseKeysIfClaimed(&outdated)
	}
}

// straySlots are those of filled for which this primary has no use, and whose keys nothing is going to delete.
func (m *Machine) straySlots(filled *slots.Set) *slots.Set {
	stray := new(slots.Set)
	if m.self.rolledBack() { // endRollback decides
		m.files.slots.Union(filled)
		return stray
	}
	if !m.self.primary() {
		return stray
	}
	for s := range filled.Without(&m.self.slots) {
		undecided := m.bound[s] != nil && m.bound[s].claimsProvisionally(s) // see provisionalClaimEnded
		if !undecided && m.importing[s] == nil && !m.self.rec.Incoming.Has(s) && !m.doomed.Has(s) {
			stray.Add(s)
		}
	}
	return stray
}

// appendConfProvenance appends the histories, and the slots that the shard no longer owns.
func (m *Machine) appendConfProvenance(b []byte) []byte {
	sep := " " + varPast + " "
	for _, id := range m.dataset.histories {
		b, sep = fmt.Appendf(b, "%s%d", sep, id), ","
	}
	sep = " " + varFormerHistories + " "
	for _, h := range m.files.former {
		b, sep = fmt.Appendf(b, "%s%d:%d", sep, h.shard, h.id), ","
	}
	if first := m.files.promotion.firstOffset; first != 0 {
		b = fmt.Appendf(b, " %s %d", varPromoted, first)
	}
	if f := m.files.finalSave; f.by != "" {
		b = fmt.Appendf(b, " %s %s:%d", varFinalSave, f.by, f.offset)
	}
	b = m.files.origins.appendConf(b)
	b = m.files.lock.appendConf(b)
	b = m.files.lineage.appendConf(b)
	former := m.files.slots
	if p := m.shardPrimary(); p != nil {
		former.Subtract(&p.slots)
	}
	if !former.Empty() {
		b = fmt.Appendf(b, " %s %s", varFormerSlots, confSlots(&former))
	}
	return m.files.redundant.appendConf(b)
}

// parseFormerHistories reads the value of node-former-ids.
func (s *Saved) parseFormerHistories(text string) error {
	for item := range strings.SplitSeq(text, ",") {
		before, after, _ := strings.Cut(item, ":")
		shard, shardErr := strconv.ParseUint(before, 10, 32)
		id, err := strconv.ParseUint(after, 10, 32)
		if shardErr != nil || err != nil || len(s.files.former) >= maxFormerHistories {
			return fmt.Errorf("bad entry %.100q", item)
		}
		s.files.former = append(s.files.former, formerHistory{uint32(shard), uint32(id)})
	}
	return nil
}
