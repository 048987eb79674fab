package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/commit"
)

// In a synchronous shard, the primary's record has an in-sync set. A write is committed when all members have received
// it, and only members can be elected. This file is the primary's part: it changes the set, one version at a time, and
// has the voters confirm each. docs/internals/durability.md explains why that is safe.

// inSyncSet is the part of Machine for synchronous replication.
type inSyncSet struct {
	*core
	inSync
	departure departure
	receipts  bool // Durability.Receipts, as it was published

	host interface {
		ping(n *node)
		hasSaved(n *node, seq uint64) bool
		displaced() []string
		recovering() bool
		candidate() bool
		recoveryWaitsFor() string
		noteRemoval(id, cause string)
		noteRemovals(next []incarnation)
		delaysOpening(id string) time.Duration
		knowsOpenSlots(id string) bool
	}
	migration interface{ offering() bool }

	ignoreMembership bool // only for the test that the simulation detects it
}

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

// shardSync is the record with the set of this node's shard.
func (is *inSyncSet) shardSync() *syncRecord {
	if p := is.nodes[is.self.rec.Primary]; p != nil {
		return &p.rec.sync
	}
	return &is.self.rec.sync
}

func (is *inSyncSet) tick() {
	is.tickLeaving()
	waitsFor := ""
	switch {
	case !is.self.primary():
		is.inSync = inSync{rule: is.rule}
	case is.host.recovering():
		waitsFor = is.host.recoveryWaitsFor()
	default:
		is.confirmSet()
		waitsFor = is.reviseSet()
	}
	if waitsFor != is.waitsFor {
		is.warnAt = is.now + is.cfg.recoveryWait() // most waits are short, as when a whole cluster starts
	} else if waitsFor != "" && is.now >= is.warnAt {
		is.warnAt = forever
		is.logf(LogWarning, "Synchronous replication is waiting for %s", waitsFor)
	}
	if waitsFor != is.waitsFor || !is.commitRule().Equal(is.rule) || is.allowsReceipts() != is.receipts {
		is.waitsFor, is.dirty.view = waitsFor, true
	}
}

const (
	waitsForDisk = "this node to save its cluster configuration, so that the in-sync set can change"
	waitsForAOF  = "this node to write its AOF, so that an unresponsive replica can leave the in-sync set"
)

func (is *inSyncSet) waitsForVoters() string {
	return "a majority of the " + is.doc.votersNoun() + " to confirm the in-sync set"
}

// reviseSet proposes the next version of the set if one is due. It returns what the shard waits for, if anything.
func (is *inSyncSet) reviseSet() (waitsFor string) {
	s, wanted := &is.self.rec.sync, is.wantsSync()
	switch {
	case s.on() && !s.members.has(is.incarnation()): // restart recovery has chosen this node
		is.beginTerm(s.term, s.members.all())
	case s.pending:
	case !s.on():
		return is.startSync(wanted)
	case !wanted:
		if is.self.owner() { // a node without slots may only have left a cluster, and with it the stored mode
			is.logf(LogWarning, "This shard has cluster-durability async: replication becomes asynchronous")
		}
		is.joining = nil
		is.propose(nil)
	default:
		is.reviseJoining()
		next := is.nextMembers(s.members.all())
		if listOf(next) == s.members {
			is.due = 0
		} else if is.canConfirm() {
			is.propose(next)
		}
	}
	switch changing := s.pending || is.due != 0; {
	case changing && is.saving.failing:
		return waitsForDisk
	case changing:
		return is.waitsForVoters()
	case is.data.Unsaved && slices.ContainsFunc(withoutID(s.members.all(), is.self.id), is.unresponsive):
		return waitsForAOF
	}
	return is.missingReplicas()
}

// canConfirm reports whether the disk has worked, and a majority of the voters has answered, since a change became due.
// A version that spreads without being confirmed would bar the replicas that it removes from an election.
func (is *inSyncSet) canConfirm() bool {
	if is.due == 0 {
		is.due = is.now
		is.save(true)
	}
	answered := func(n *node) bool {
		return n == is.self || n.cleared >= is.due && is.now-n.cleared < is.cfg.NodeTimeout/4
	}
	for _, n := range is.order {
		if is.votes(n) && !answered(n) && n.since == 0 {
			is.host.ping(n)
		}
	}
	return is.now > is.due && !is.saving.failing && (is.noVoters() || is.quorate(answered, nil))
}

// startSync makes the first set. It includes the replicas that are current, so that the shard can fail over at all times.
func (is *inSyncSet) startSync(wanted bool) (waitsFor string) {
	if wanted {
		waitsFor = is.syncObstacle()
	}
	if !wanted || waitsFor != "" {
		is.starting, is.joining = 0, nil
		return waitsFor
	}
	is.starting = cmp.Or(is.starting, is.now)
	is.reviseJoining()
	behind := func(n *node) bool {
		return n.rec.Primary == is.self.id && n.link && !is.doc.remote(n, is.self) && !is.progressOf(n.incarnation()).CaughtUp
	}
	if !slices.ContainsFunc(is.order, behind) || is.now-is.starting >= startPatience {
		is.self.rec.sync.term, is.starting = max(is.self.rec.sync.term, is.self.rec.fence.replacedAt, is.self.replacedAt), 0
		is.propose(is.nextMembers(nil))
	}
	return ""
}

// startPatience is how long the first set waits for replicas. Asynchronous ones acknowledge once per second.
const startPatience = 3 * time.Second

// syncObstacle is what keeps the mode from starting, or "".
func (is *inSyncSet) syncObstacle() string {
	for _, id := range is.sortedMembers() {
		if !is.members[id].Forgotten && !is.Supports(id, CapSyncReplication) {
			return fmt.Sprintf("node %s to support it: upgrade that node, start it, or remove it with CLUSTER FORGET", is.describe(id))
		}
	}
	if len(is.importing)+len(is.migrating) > 0 || !is.self.rec.Incoming.Empty() || is.migration.offering() {
		return "a slot migration to end"
	}
	return ""
}

func (is *inSyncSet) progressOf(i incarnation) commit.Progress {
	name := i.name()
	if at := slices.IndexFunc(is.progress, func(p commit.Progress) bool { return p.Name == name }); at >= 0 {
		return is.progress[at]
	}
	return commit.Progress{}
}

// stalled reports whether a replica has kept writes waiting for too long. The time in which this node was itself stopped,
// cut off or unconfirmed does not count.
func (is *inSyncSet) stalled(i incarnation) bool {
	waited := max(is.progressOf(i).Stalled, is.host.delaysOpening(i.id))
	return is.exceeds(waited, is.replicaLimit(i.id)) || waited > 0 && is.fellSilent(i)
}

// fellSilent reports whether a replica seems to be stopped or cut off, as opposed to busy.
func (is *inSyncSet) fellSilent(i incarnation) bool {
	n := is.nodes[i.id]
	keepsAlive := n != nil && n.rec.Capabilities.Has(capKeepAlive)
	return keepsAlive && is.exceeds(is.progressOf(i).Silent, silenceLimit+n.excused)
}

func (is *inSyncSet) exceeds(waited, limit time.Duration) bool {
	return !is.unconfirmed && min(waited, is.now-max(is.confirm, is.fedSince)) >= limit
}

// unresponsive reports whether writes cannot expect an acknowledgement from a replica.
func (is *inSyncSet) unresponsive(i incarnation) bool {
	n := is.nodes[i.id]
	if n == nil || is.stalled(i) || i.boot.Less(n.rec.Version.Boot) || n.rec.Diverged {
		return true
	}
	return !is.progressOf(i).Online && (n.fail || !n.link) // a process that ends closes both connections
}

// reviseJoining lets writes wait for the replicas that are nearly current, and no longer for those that have fallen behind.
func (is *inSyncSet) reviseJoining() {
	members := is.self.rec.sync.members.all()
	eligible := func(n *node) bool {
		if n == nil || is.doc.remote(n, is.self) {
			return false
		}
		return n.rec.Primary == is.self.id && !n.rec.sync.leaving && !is.doc.barred(n) && is.progressOf(n.incarnation()).Online && !is.unresponsive(n.incarnation())
	}
	is.joining = slices.DeleteFunc(is.joining, func(i incarnation) bool {
		is.delayRejoin(i)
		return !eligible(is.nodes[i.id]) || is.unresponsive(i)
	})
	for _, n := range is.order {
		i := n.incarnation()
		room := len(members)+len(is.joining) < maxInSync || hasID(members, n.id)
		nearlyCurrent := func() bool {
			p := is.progressOf(i)
			responds := p.Stalled <= is.cfg.patience()/10 && p.Silent < silenceLimit
			return responds && !p.CatchingUp && p.Backlog <= is.replicaLimit(i.id)
		}
		absent := !slices.Contains(members, i) && !hasID(is.joining, n.id)
		// Without enough replicas there are no writes that it could stall.
		due := func() bool { return is.now >= n.rejoin.at || i.boot != n.rejoin.boot || is.missingReplicas() != "" }
		if room && absent && eligible(n) && due() && nearlyCurrent() {
			is.joining = append(is.joining, i)
		}
	}
}

// rejoinBackoff says when a replica that has stalled may join again. The delay doubles while it keeps stalling.
type rejoinBackoff struct {
	boot      Boot // a restart may have repaired it
	at, delay time.Duration
}

func (r *rejoinBackoff) noteStall(boot Boot, now, patience time.Duration) {
	if boot != r.boot {
		*r = rejoinBackoff{boot: boot}
	}
	switch {
	case now < r.at: // the same stall
	case now < r.at+4*patience:
		r.delay = min(max(2*r.delay, patience), 16*patience)
	default:
		r.delay = patience
	}
	r.at = now + r.delay
}

// delayRejoin keeps a replica that stalls from holding up writes again at once.
func (is *inSyncSet) delayRejoin(i incarnation) {
	if n := is.nodes[i.id]; n != nil && n.incarnation() == i && is.stalled(i) {
		patience := is.cfg.patience()
		if is.fellSilent(i) { // the next silence would cost little, and meanwhile writes have a copy less
			patience = min(patience, 2*silenceLimit)
		}
		n.rejoin.noteStall(i.boot, is.now, patience)
	}
}

// nextMembers is the set that should follow one with these members.
func (is *inSyncSet) nextMembers(members []incarnation) []incarnation {
	next := []incarnation{is.incarnation()}
	for _, i := range is.joining {
		if is.progressOf(i).CaughtUp && is.host.knowsOpenSlots(i.id) {
			next = append(next, i)
		}
	}
	var leaving, restarted, unresponsive []incarnation
	for _, i := range members {
		switch n := is.nodes[i.id]; {
		case hasID(next, i.id): // a later incarnation has taken its place
		case is.members[i.id].Forgotten:
		case n != nil && n.primary() && n.incarnation() == i && is.now < is.keepUntil:
			next = append(next, i)
		case n != nil && n.link && i.boot.Less(n.rec.Version.Boot):
			restarted = append(restarted, i)
		case is.unresponsive(i):
			unresponsive = append(unresponsive, i)
		case n.rec.sync.leaving, is.doc.remote(n, is.self):
			leaving = append(leaving, i)
		default:
			next = append(next, i)
		}
	}
	// A member that has restarted keeps its place rather than one that is gone, as its proof may be needed again.
	for _, i := range slices.Concat(leaving, restarted, unresponsive) {
		if len(next)-1 < is.cfg.MinInSyncReplicas || is.data.Unsaved { // its files may be the only copy on a disk
			next = append(next, i)
		} else {
			is.delayRejoin(i)
		}
	}
	return next
}

// takesWrites reports whether a node owns or imports a slot.
func (n *node) takesWrites() bool { return n.owned > 0 || !n.rec.Incoming.Empty() }

// missingReplicas describes the replicas that cluster-min-in-sync-replicas waits for, or is "".
func (is *inSyncSet) missingReplicas() string {
	missing := is.cfg.MinInSyncReplicas
	var names []string
	for _, i := range withoutID(is.self.rec.sync.members.all(), is.self.id) {
		if is.unresponsive(i) {
			names = append(names, is.describe(i.id))
		} else {
			missing--
		}
	}
	spare := !is.self.takesWrites() && len(names) == 0
	if missing <= 0 || !is.self.rec.sync.on() || spare {
		return ""
	}
	text := fmt.Sprintf("%d more in-sync replicas, as cluster-min-in-sync-replicas is %d", missing, is.cfg.MinInSyncReplicas)
	if missing == 1 {
		text = strings.Replace(text, "replicas,", "replica,", 1)
	}
	if len(names) > 0 {
		text += "; not responding: " + strings.Join(names, " and ")
	}
	return text
}

// beginTerm takes over a set after an election or a restart. Nothing is committed until the voters have confirmed it.
func (is *inSyncSet) beginTerm(term uint64, members []incarnation) {
	is.progress, is.joining, is.starting = nil, nil, 0
	is.self.rec.sync.term, is.self.rec.sync.leaving, is.unconfirmed = term, false, true
	is.propose(is.nextMembers(members))
}

// propose announces a new version of the set. Until it is confirmed, writes wait for the members that it removes too.
func (is *inSyncSet) propose(members []incarnation) {
	is.host.noteRemovals(members)
	s := &is.self.rec.sync
	former := slices.DeleteFunc(slices.Concat(s.members.all(), s.former.all()), func(i incarnation) bool {
		return i.id == is.self.id || slices.Contains(members, i)
	})
	s.hadReplica = len(members) > 0 && (s.hadReplica || len(former) > 0 || len(members) > 1)
	s.counter, s.members, s.former, s.pending = s.counter+1, listOf(members), listOf(former[:min(len(former), maxInSync)]), true
	is.joining = slices.DeleteFunc(is.joining, func(i incarnation) bool { return slices.Contains(members, i) })
	is.seq, is.probe, is.due = is.own.seq+1, true, 0
	is.dirty.record, is.dirty.digest, is.dirty.view, is.dirty.tellAll = true, true, true, true
	is.save(true)
}

// probeVoters asks the voters about a version that Ready has just sent to them, if that is due.
func (is *inSyncSet) probeVoters() {
	if !is.probe {
		return
	}
	is.probe = false
	for _, n := range is.order {
		if n != is.self && is.votes(n) {
			is.host.ping(n)
		}
	}
}

// confirmSet ends the wait for a version that a majority of the voters has saved, in answers that would give a lease.
func (is *inSyncSet) confirmSet() {
	s := &is.self.rec.sync
	unsaved := is.saving.failing && len(is.order) > 1 // without other nodes, no election depends on the file
	if !s.pending || !is.self.primary() || is.host.recovering() || is.own.seq < is.seq || unsaved ||
		s.on() && !s.members.has(is.incarnation()) {
		return
	}
	// After a promotion, the new replication ID must be on the disk first. Restart recovery would otherwise compare
	// offsets, and prefer a former member's uncommitted writes.
	if is.unconfirmed && (is.data.Synced || is.dirty.sync) {
		return
	}
	saved := func(n *node) bool {
		return n == is.self || is.host.hasSaved(n, is.seq)
	}
	if !is.noVoters() && !is.quorate(saved, is.host.displaced()) {
		return
	}
	if is.unconfirmed {
		is.fedSince = is.now
	}
	s.pending, s.former = false, ""
	is.unconfirmed, is.promised = false, s.on()
	if is.waitsFor == is.waitsForVoters() {
		is.waitsFor = ""
	}
	is.dirty.record, is.dirty.view, is.dirty.tellAll = true, true, true
	// A replica that is leaving deletes its data when it hears of this, so a restart must no longer wait for it.
	is.save(slices.ContainsFunc(is.order, func(n *node) bool { return n.leaves(is.self) }))
	is.logSet()
}

func (is *inSyncSet) logSet() {
	var replicas []string
	for _, i := range withoutID(is.self.rec.sync.members.all(), is.self.id) {
		replicas = append(replicas, is.describe(i.id))
	}
	switch {
	case !is.self.rec.sync.on():
		is.logf(LogNotice, "Replication is asynchronous now")
	case is.self.rec.witness:
	case len(replicas) == 0:
		is.logf(LogNotice, "The in-sync set has no replica: acknowledged writes have one copy")
	default:
		is.logf(LogNotice, "In-sync replicas: %s", strings.Join(replicas, ", "))
	}
}

// commitRule is what a write to this node needs now.
func (is *inSyncSet) commitRule() commit.Rule {
	s := &is.self.rec.sync
	r := commit.Rule{Primary: is.self.primary()}
	if r.Synchronous = r.Primary && (s.binds() || is.starting != 0); !r.Synchronous {
		return r
	}
	restarted := s.on() && !s.members.has(is.incarnation())
	r.Unconfirmed = is.unconfirmed || restarted
	r.Refuses = restarted && is.host.recovering() || is.missingReplicas() != "" && is.self.takesWrites()
	for _, i := range withoutID(slices.Concat(s.members.all(), s.former.all(), is.joining), is.self.id) {
		r.Replicas = append(r.Replicas, i.name())
	}
	slices.Sort(r.Replicas)
	r.Replicas = slices.Compact(r.Replicas)
	return r
}

// committers are the replicas that may be elected. Nothing can be committed unless confirmed is true.
func (is *inSyncSet) committers() (replicas []incarnation, confirmed bool) {
	s := &is.self.rec.sync
	return withoutID(slices.Concat(s.members.all(), s.former.all()), is.self.id), !is.commitRule().Unconfirmed
}

// probeSoon makes the next Ready send heartbeats to the voters.
func (is *inSyncSet) probeSoon() { is.probe = true }

// historySaved ends confirmSet's wait for the new replication ID.
func (is *inSyncSet) historySaved() { is.probe = is.probe || is.unconfirmed }

// keepFormerPrimary keeps the replaced primary in the set while it may serve reads.
func (is *inSyncSet) keepFormerPrimary(until time.Duration) { is.keepUntil = until }

// reset is called when this node changes its role.
func (is *inSyncSet) reset() { is.inSync = inSync{} }
