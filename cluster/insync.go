package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/commit"
)

// In a synchronous shard, the primary's record has an in-sync set. A write is committed when all members have applied
// it, and only members can be elected. This file is the primary's part: it changes the set, one version at a time, and
// has the voters confirm each. docs/internals/durability.md explains why that is safe.

// inSync is what a primary knows about its set besides its record. It is not saved.
type inSync struct {
	progress []commit.Progress
	joining  []incarnation // replicas that writes wait for, and that become members when they have caught up
	starting time.Duration // since when the first members are joining a shard without a set; 0: they are not

	due         time.Duration // since when a change of the set waits for the voters to answer; 0: none does
	fedSince    time.Duration // since when replicas can follow this node, after an election or a restart
	seq         uint64        // the first record with the pending version
	probe       bool          // Ready sends heartbeats to the voters behind that record
	unconfirmed bool          // no version has been confirmed since this node was elected or restarted
	promised    bool          // a version with members has
	keepUntil   time.Duration // until then a former primary may serve reads, so it stays a member

	waitsFor string        // what keeps the shard from serving, or from changing its mode
	warnAt   time.Duration // when that is logged
	rule     commit.Rule   // as it was published
}

// SetProgress tells a primary how far its replicas are. Call it right before Tick, after the last view has taken effect.
func (m *Machine) SetProgress(list []commit.Progress) { m.sync.progress = list }

// SetSaveFailing says whether nodes.conf lacks something that had to be synced.
func (m *Machine) SetSaveFailing(failing bool) { m.saveFailing = failing }

// shardSync is the record with the set of this node's shard.
func (m *Machine) shardSync() *syncRecord {
	if p := m.nodes[m.self.rec.Primary]; p != nil {
		return &p.rec.sync
	}
	return &m.self.rec.sync
}

// wantsSync returns a node of this shard that has cluster-durability sync, or nil. Failed nodes count, so that a
// successor with another configuration does not end the mode.
func (m *Machine) wantsSync() *node {
	for _, n := range m.order {
		if n.rec.sync.wanted && n.rec.Shard == m.self.rec.Shard {
			return n
		}
	}
	return nil
}

func (m *Machine) tickInSync() {
	m.tickLeaving()
	waitsFor := ""
	switch {
	case !m.self.primary():
		m.sync = inSync{rule: m.sync.rule}
	case m.recovery.on:
		waitsFor = m.recovery.waitsFor
	default:
		m.confirmSet()
		waitsFor = m.reviseSet()
	}
	if waitsFor != m.sync.waitsFor {
		m.sync.warnAt = m.now + m.cfg.recoveryWait() // most waits are short, as when a whole cluster starts
	} else if waitsFor != "" && m.now >= m.sync.warnAt {
		m.sync.warnAt = forever
		m.logf(LogWarning, "Synchronous replication is waiting for %s", waitsFor)
	}
	if waitsFor != m.sync.waitsFor || !m.commitRule().Equal(m.sync.rule) {
		m.sync.waitsFor, m.dirtyView = waitsFor, true
	}
}

const (
	waitsForDisk = "this node to save its cluster configuration, so that the in-sync set can change"
	waitsForAOF  = "this node to write its AOF, so that an unresponsive replica can leave the in-sync set"
)

func (m *Machine) waitsForVoters() string {
	return "a majority of the " + m.votersNoun() + " to confirm the in-sync set"
}

// reviseSet proposes the next version of the set if one is due. It returns what the shard waits for, if anything.
func (m *Machine) reviseSet() (waitsFor string) {
	s, wanted := &m.self.rec.sync, m.wantsSync() != nil
	switch {
	case s.on() && !s.members.has(m.incarnation()): // restart recovery has chosen this node
		m.beginTerm(s.term, s.members.all())
	case s.pending:
	case !s.on():
		return m.startSync(wanted)
	case !wanted:
		m.logf(LogWarning, "No node of this shard has cluster-durability sync: replication becomes asynchronous")
		m.sync.joining = nil
		m.propose(nil)
	default:
		m.reviseJoining()
		next := m.nextMembers(s.members.all())
		if listOf(next) == s.members {
			m.sync.due = 0
		} else if m.canConfirm() {
			m.propose(next)
		}
	}
	switch changing := s.pending || m.sync.due != 0; {
	case changing && m.saveFailing:
		return waitsForDisk
	case changing:
		return m.waitsForVoters()
	case m.data.Unsaved && slices.ContainsFunc(withoutID(s.members.all(), m.self.id), m.unresponsive):
		return waitsForAOF
	}
	return m.missingReplicas()
}

// canConfirm reports whether the disk has worked, and a majority of the voters has answered, since a change became due.
// A version that spreads without being confirmed would bar the replicas that it removes from an election.
func (m *Machine) canConfirm() bool {
	if m.sync.due == 0 {
		m.sync.due = m.now
		m.save(true)
	}
	answered := func(n *node) bool {
		return n == m.self || n.cleared >= m.sync.due && m.now-n.cleared < m.cfg.NodeTimeout/4
	}
	for _, n := range m.order {
		if m.votes(n) && !answered(n) && n.since == 0 {
			m.ping(n)
		}
	}
	return m.now > m.sync.due && !m.saveFailing && (m.noVoters() || m.quorate(answered, nil))
}

// startSync makes the first set. It includes the replicas that are current, so that the shard can fail over at all times.
func (m *Machine) startSync(wanted bool) (waitsFor string) {
	if wanted {
		waitsFor = m.syncObstacle()
	}
	if !wanted || waitsFor != "" {
		m.sync.starting, m.sync.joining = 0, nil
		return waitsFor
	}
	m.sync.starting = cmp.Or(m.sync.starting, m.now)
	m.reviseJoining()
	behind := func(n *node) bool {
		return n.rec.Primary == m.self.id && n.link && !m.progressOf(n.incarnation()).CaughtUp
	}
	if !slices.ContainsFunc(m.order, behind) || m.now-m.sync.starting >= startPatience {
		m.self.rec.sync.term, m.sync.starting = max(m.self.rec.sync.term, m.self.rec.fence.replacedAt, m.self.replacedAt), 0
		m.propose(m.nextMembers(nil))
	}
	return ""
}

// startPatience is how long the first set waits for replicas. Asynchronous ones acknowledge once per second.
const startPatience = 3 * time.Second

// syncObstacle is what keeps the mode from starting, or "".
func (m *Machine) syncObstacle() string {
	for _, id := range m.sortedMembers() {
		if !m.members[id].Forgotten && !m.Supports(id, CapSyncReplication) {
			return fmt.Sprintf("node %s to support it: upgrade that node, start it, or remove it with CLUSTER FORGET", m.describe(id))
		}
	}
	if len(m.importing)+len(m.migrating) > 0 || !m.self.rec.Incoming.Empty() || m.outgoing.to != "" {
		return "a slot migration to end"
	}
	return ""
}

// describe names a node for an operator.
func (m *Machine) describe(id string) string {
	if n := m.nodes[id]; n != nil && n.rec.Host != "" {
		return fmt.Sprintf("%s (%s:%d)", id, n.rec.Host, or(n.rec.Port, n.rec.TLSPort))
	}
	return id
}

func (m *Machine) progressOf(i incarnation) commit.Progress {
	name := i.name()
	if at := slices.IndexFunc(m.sync.progress, func(p commit.Progress) bool { return p.Name == name }); at >= 0 {
		return m.sync.progress[at]
	}
	return commit.Progress{}
}

// stalled reports whether a replica has kept writes waiting for too long. The time in which this node was itself stopped,
// cut off or unconfirmed does not count.
func (m *Machine) stalled(i incarnation) bool {
	return !m.sync.unconfirmed && min(m.progressOf(i).Stalled, m.now-max(m.confirm, m.sync.fedSince)) >= m.replicaLimit(i.id)
}

// unresponsive reports whether writes cannot expect an acknowledgement from a replica.
func (m *Machine) unresponsive(i incarnation) bool {
	n := m.nodes[i.id]
	if n == nil || m.stalled(i) || i.boot.Less(n.rec.Version.Boot) || n.rec.Diverged {
		return true
	}
	return !m.progressOf(i).Online && (n.fail || !n.link) // a process that ends closes both connections
}

// reviseJoining lets writes wait for the replicas that are nearly current, and no longer for those that have fallen behind.
func (m *Machine) reviseJoining() {
	members := m.self.rec.sync.members.all()
	eligible := func(n *node) bool {
		return n != nil && n.rec.Primary == m.self.id && !n.rec.sync.leaving && !m.barred(n) && m.progressOf(n.incarnation()).Online && !m.unresponsive(n.incarnation())
	}
	m.sync.joining = slices.DeleteFunc(m.sync.joining, func(i incarnation) bool {
		m.delayRejoin(i)
		return !eligible(m.nodes[i.id]) || m.unresponsive(i)
	})
	for _, n := range m.order {
		i := n.incarnation()
		room := len(members)+len(m.sync.joining) < maxInSync || hasID(members, n.id)
		if room && eligible(n) && m.now >= n.rejoinAt && m.progressOf(i).Stalled <= m.cfg.patience()/10 &&
			!slices.Contains(members, i) && !hasID(m.sync.joining, n.id) {
			m.sync.joining = append(m.sync.joining, i)
		}
	}
}

// delayRejoin keeps a replica that stalls from holding up writes again at once.
func (m *Machine) delayRejoin(i incarnation) {
	if n := m.nodes[i.id]; n != nil && n.incarnation() == i && m.stalled(i) {
		n.rejoinAt = m.now + m.cfg.patience()
	}
}

// nextMembers is the set that should follow one with these members.
func (m *Machine) nextMembers(members []incarnation) []incarnation {
	next := []incarnation{m.incarnation()}
	for _, i := range m.sync.joining {
		if m.progressOf(i).CaughtUp {
			next = append(next, i)
		}
	}
	var leaving, unresponsive []incarnation
	for _, i := range members {
		switch n := m.nodes[i.id]; {
		case hasID(next, i.id): // a later incarnation has taken its place
		case m.members[i.id].Forgotten:
		case n != nil && n.primary() && n.incarnation() == i && m.now < m.sync.keepUntil:
			next = append(next, i)
		case m.unresponsive(i):
			unresponsive = append(unresponsive, i)
		case n.rec.sync.leaving:
			leaving = append(leaving, i)
		default:
			next = append(next, i)
		}
	}
	for _, i := range slices.Concat(leaving, unresponsive) {
		if len(next)-1 < m.cfg.MinInSyncReplicas || m.data.Unsaved { // its files may be the only copy on a disk
			next = append(next, i)
		} else {
			m.delayRejoin(i)
		}
	}
	return next
}

// missingReplicas describes the replicas that cluster-min-in-sync-replicas waits for, or is "".
func (m *Machine) missingReplicas() string {
	missing := m.cfg.MinInSyncReplicas
	var names []string
	for _, i := range withoutID(m.self.rec.sync.members.all(), m.self.id) {
		if m.unresponsive(i) {
			names = append(names, m.describe(i.id))
		} else {
			missing--
		}
	}
	if missing <= 0 || !m.self.rec.sync.on() {
		return ""
	}
	text := fmt.Sprintf("%d more in-sync replicas, as cluster-min-in-sync-replicas is %d", missing, m.cfg.MinInSyncReplicas)
	if missing == 1 {
		text = strings.Replace(text, "replicas,", "replica,", 1)
	}
	if len(names) > 0 {
		text += "; not responding: " + strings.Join(names, " and ")
	}
	return text
}

// beginTerm takes over a set after an election or a restart. Nothing is committed until the voters have confirmed it.
func (m *Machine) beginTerm(term uint64, members []incarnation) {
	m.sync.progress, m.sync.joining, m.sync.starting = nil, nil, 0
	m.self.rec.sync.term, m.self.rec.sync.leaving, m.sync.unconfirmed = term, false, true
	m.propose(m.nextMembers(members))
}

// propose announces a new version of the set. Until it is confirmed, writes wait for the members that it removes too.
func (m *Machine) propose(members []incarnation) {
	m.noteRemovals(members)
	s := &m.self.rec.sync
	former := slices.DeleteFunc(slices.Concat(s.members.all(), s.former.all()), func(i incarnation) bool {
		return i.id == m.self.id || slices.Contains(members, i)
	})
	s.counter, s.members, s.former, s.pending = s.counter+1, listOf(members), listOf(former[:min(len(former), maxInSync)]), true
	m.sync.joining = slices.DeleteFunc(m.sync.joining, func(i incarnation) bool { return slices.Contains(members, i) })
	m.sync.seq, m.sync.probe, m.sync.due = m.seq+1, true, 0
	m.dirtyRecord, m.dirtyDigest, m.dirtyView, m.shout = true, true, true, true
	m.save(true)
}

// probeVoters asks the voters about a version that Ready has just sent to them.
func (m *Machine) probeVoters() {
	m.sync.probe = false
	for _, n := range m.order {
		if n != m.self && m.votes(n) {
			m.ping(n)
		}
	}
}

// confirmSet ends the wait for a version that a majority of the voters has saved, in answers that would give a lease.
func (m *Machine) confirmSet() {
	s := &m.self.rec.sync
	if !s.pending || !m.self.primary() || m.recovery.on || m.seq < m.sync.seq || m.saveFailing || s.on() && !s.members.has(m.incarnation()) {
		return
	}
	// After a promotion, the new replication ID must be on the disk first. Restart recovery would otherwise compare
	// offsets, and prefer a former member's uncommitted writes.
	if m.sync.unconfirmed && (m.data.Synced || m.dirtySync) {
		return
	}
	saved := func(n *node) bool {
		return n == m.self || n.saved >= max(m.sync.seq, m.mustKnow) && m.answered(n) && m.now < m.holds(n.cleared, n.clearFor)
	}
	if !m.noVoters() && !m.quorate(saved, m.displaced()) {
		return
	}
	if m.sync.unconfirmed {
		m.sync.fedSince = m.now
	}
	s.pending, s.former = false, ""
	m.sync.unconfirmed, m.sync.promised = false, s.on()
	if m.sync.waitsFor == m.waitsForVoters() {
		m.sync.waitsFor = ""
	}
	m.dirtyRecord, m.dirtyView, m.shout = true, true, true
	m.save(false)
	m.logSet()
}

func (m *Machine) logSet() {
	var replicas []string
	for _, i := range withoutID(m.self.rec.sync.members.all(), m.self.id) {
		replicas = append(replicas, m.describe(i.id))
	}
	switch {
	case !m.self.rec.sync.on():
		m.logf(LogNotice, "Replication is asynchronous now")
	case m.self.rec.witness:
	case len(replicas) == 0:
		m.logf(LogNotice, "The in-sync set has no replica: acknowledged writes have one copy")
	default:
		m.logf(LogNotice, "In-sync replicas: %s", strings.Join(replicas, ", "))
	}
}

// commitRule is what a write to this node needs now.
func (m *Machine) commitRule() commit.Rule {
	s := &m.self.rec.sync
	r := commit.Rule{Primary: m.self.primary()}
	if r.Synchronous = r.Primary && (s.binds() || m.sync.starting != 0); !r.Synchronous {
		return r
	}
	restarted := s.on() && !s.members.has(m.incarnation())
	r.Unconfirmed = m.sync.unconfirmed || restarted
	r.Refuses = restarted && m.recovery.on || m.missingReplicas() != "" && (m.self.owned > 0 || !m.self.rec.Incoming.Empty())
	for _, i := range withoutID(slices.Concat(s.members.all(), s.former.all(), m.sync.joining), m.self.id) {
		r.Replicas = append(r.Replicas, i.name())
	}
	slices.Sort(r.Replicas)
	r.Replicas = slices.Compact(r.Replicas)
	return r
}
