package cluster

import (
	"cmp"
	"slices"
	"time"
)

// A node is rolled back if other nodes know a higher save counter than it has (savecount.go). It then takes its role and
// its slots from their copy of its record, so the topology never goes back. Its data and its votes cannot be repaired
// that way. Until another node serves its shard, it serves no key and no snapshot, deletes nothing, does not vote and
// cannot be elected. A primary hands over to a replica as in restart recovery. Without one, it waits for an operator.

// rollbackState is how far a node has recovered. The values are part of the bus protocol and of nodes.conf.
type rollbackState byte

const (
	rollbackNone       rollbackState = iota
	rollbackRecovering               // it expects to get current data from its shard
	rollbackBlocked                  // it has found no node with current data
	rollbackAccepted                 // after CLUSTER ACCEPTROLLBACK, until restart recovery has chosen the newest copy
)

const errRolledBack = Error("ERR This node was started from an old copy of its directory. " +
	"Wait until it has recovered, or use CLUSTER ACCEPTROLLBACK to continue with the data that is left")

func (d directoryRecord) rolledBack() bool {
	return d.rollback == rollbackRecovering || d.rollback == rollbackBlocked
}

func (n *node) rolledBack() bool { return n.rec.directory.rolledBack() }

// lacksHistories reports whether this node may have forgotten replication IDs, so that it can only compare offsets.
func (c *core) lacksHistories() bool { return c.self.rec.directory.rollback != rollbackNone }

// revealsRollback reports whether a record is this node's own, and from a later save than it knows.
func (m *Machine) revealsRollback(rec *Record) bool {
	return rec.ID == m.self.id && rec.directory.saves > m.nextCount()
}

// mergeOwnRecord looks at what other nodes know about this one.
func (m *Machine) mergeOwnRecord(rec *Record) {
	m.files.lock.noteIncarnation(rec.Version.Boot, m.own.boot)
	switch {
	case m.outcounts(rec):
		if rec.supersedes(&m.self.rec) || m.own.boot.Less(rec.Version.Boot) {
			m.dirty.record, m.dirty.tellAll = true, true
		}
	case !m.revealsRollback(rec):
		m.outlived(rec.Version)
	case rec.Version.Boot != m.own.boot && m.established():
		m.logf(LogWarning, "Another copy of this node's directory has been in use. The cluster continues with this one.")
		m.files.directory.saves = rec.directory.saves
		m.dirty.record, m.dirty.tellAll = true, true
		m.save(true)
	default:
		m.rollBack(rec)
	}
}

// outcounts reports whether every member prefers this node's record to that of another copy, whatever their versions.
func (m *Machine) outcounts(rec *Record) bool {
	older := func(n *node) bool { return n.rec.directory.saves == 0 }
	return rec.directory.saves != 0 && rec.directory.saves < m.nextCount() && m.Verified() && !slices.ContainsFunc(m.order, older)
}

// established reports whether a majority of the voters is working with this incarnation. Its recent writes would then
// be lost if it took its role from another copy, such as one that ran in a restore test.
func (m *Machine) established() bool {
	recent := m.cfg.NodeTimeout
	if m.timers.relaxation.on { // a rotation takes up to two timeouts
		recent *= 3
	}
	inTouch := func(n *node) bool {
		return n == m.self || n.link && m.knowsIncarnation(n) && m.now-n.answered < recent
	}
	return m.Verified() && m.quorate(inTouch, nil)
}

// mergeIfRolledBack takes a delta of a non-member if it shows that this node's list of members is outdated.
func (m *Machine) mergeIfRolledBack(body []byte) error {
	d, err := parseDelta(body)
	if err != nil {
		return err
	}
	for _, e := range d.members {
		if old := m.members[e.id]; old.Forgotten && !e.Forgotten && e.Version > old.Version+membershipLead/2 { // its region was promoted
			return m.merge(d)
		}
	}
	for _, raw := range d.records {
		if rec, err := ParseRecord(raw); err == nil && (m.revealsRollback(rec) || rec.ID == m.self.id && m.self.rolledBack()) {
			return m.merge(d)
		}
	}
	return nil
}

// rollBack is called with the record that has revealed a rollback. Another node may know a still later one.
func (m *Machine) rollBack(last *Record) {
	if !m.self.rolledBack() {
		m.logf(LogWarning, "The directory of this node is an old copy: other nodes know a later state of its cluster configuration. "+
			"It keeps its data, but does not serve it or vote until it has recovered.")
	}
	m.files.directory = directoryState{saves: last.directory.saves, progressAt: m.now, loadedEnd: m.files.directory.loadedEnd}
	if !last.Version.Boot.Less(m.own.boot) {
		m.newLife(last.Version.Boot)
	}
	if m.voters.hasRaft() {
		m.voters.dropRaft()
	}
	m.self.rec.directory.refuses = false
	m.setRollback(rollbackRecovering)
	m.resumeRole(last)
	m.dirty.record, m.dirty.tellAll = true, true // the counter has grown, even if it was rolled back already
	m.save(true)
}

// resumeRole replaces the role from the old nodes.conf with that of the node's last record.
func (m *Machine) resumeRole(last *Record) {
	m.endManualFailover()
	m.trackSlots()
	m.forgetMoves()
	clear(m.importing)
	clear(m.migrating)
	m.election, m.slotRepl.copy = election{}, nil
	m.sync.reset()
	m.unbind(m.self)

	r := &m.self.rec
	r.Primary = last.Primary
	m.recovery = restartRecovery{on: true} // joinShard must not take the old data for that of the new shard
	m.joinShard(last.Shard)
	r.ConfigEpoch, r.fence, r.sync, r.WantsReplica = last.ConfigEpoch, last.fence, last.sync, last.WantsReplica
	r.region.Claims, r.region.Imported = last.region.Claims, last.region.Imported
	r.sync.leaving = false
	m.cfg.announceMode(r)
	m.epochs.current = max(m.epochs.current, r.ConfigEpoch)
	m.lease.mustKnow, m.epochs.pending = m.own.seq+1, pendingEpoch{r.ConfigEpoch, m.own.seq + 1}
	for s := range last.Claims.Without(&last.Incoming) { // as in any restart, it gives up a provisional claim
		m.bind(s, m.self)
	}
	m.recovery.on, m.dirty.claims = m.self.owner(), true
}

func (m *Machine) setRollback(state rollbackState) {
	if m.self.rec.directory.rollback == state {
		return
	}
	m.self.rec.directory.rollback = state
	m.announce()
	m.voters.checkSeat()
	m.dirty.record, m.dirty.state, m.dirty.tellAll = true, true, true
	m.save(true)
}

// catchingUp reports whether this node was rolled back and still has outdated records, which must not decide its role.
func (m *Machine) catchingUp() bool {
	return m.self.rolledBack() && !slices.ContainsFunc(m.order, func(n *node) bool {
		return n != m.self && m.connected(n) && m.knowsIncarnation(n) && n.mismatch == 0
	})
}

// doubts reports whether this rolled-back node ignores the claims of another node of its shard, which may be about to
// withdraw them for the same reason. The two would otherwise become replicas of each other.
func (c *core) doubts(n *node) bool {
	unchecked := n.rec.directory.saves != 0 && !n.rec.verified() && !n.rolledBack()
	return c.self.rolledBack() && unchecked && n.rec.Shard == c.self.rec.Shard
}

// tickRollback ends the state when nothing depends on the old data, and reports when only an operator can help.
func (m *Machine) tickRollback() {
	if m.self.rec.directory.rollback == rollbackAccepted && !m.recovery.on {
		m.setRollback(rollbackNone)
	}
	if !m.self.rolledBack() {
		return
	}
	d := &m.files.directory
	if !m.catchingUp() {
		if m.findPrimary(); m.acceptedByCluster() && m.oldDataReplaced() {
			m.logf(LogNotice, "This node has recovered from the old copy of its directory")
			m.endRollback(rollbackNone)
			return
		}
	}
	loading := slices.ContainsFunc(m.order, func(n *node) bool { return n.rec.Shard == m.self.rec.Shard && n.loading && m.connected(n) })
	if m.data.Loading || loading || m.primaryServes() {
		d.progressAt = m.now
	}
	if m.now-d.progressAt < manualFailoverTimeout+2*m.cfg.NodeTimeout {
		m.setRollback(rollbackRecovering)
	} else if m.self.rec.directory.rollback != rollbackBlocked {
		m.setRollback(rollbackBlocked)
		m.logf(LogWarning, "This node is waiting for %s", m.rollbackWaitsFor())
	}
}

// findPrimary makes a replica follow the changes of its shard that its old slot table could not show.
func (m *Machine) findPrimary() {
	if p := m.shardPrimary(); p == m.self || p != nil && p.owner() {
		return
	}
	if owner := m.nodes[m.ownerOfShard(m.self.rec.Shard)]; owner != nil && !m.doubts(owner) {
		m.becomeReplica(owner)
	} else if m.members[m.self.rec.Primary].Forgotten {
		m.becomePrimary()
	}
	m.foldChain()
}

// primaryServes reports whether this replica's primary has recently said that it has a lease.
func (m *Machine) primaryServes() bool {
	p := m.nodes[m.self.rec.Primary]
	return p != nil && p.owner() && !p.rolledBack() && p.serving != 0 && m.now-p.serving < m.cfg.NodeTimeout
}

// oldDataReplaced reports whether this node has the current data of its shard, or needs none.
func (m *Machine) oldDataReplaced() bool {
	if p := m.shardPrimary(); p != nil && p.primary() && p.owned == 0 {
		return !slices.ContainsFunc(m.order, func(n *node) bool { return n.owner() && n.rolledBack() })
	}
	return m.primaryServes() && m.data.Synced && m.data.FromPrimary && !m.data.Loading
}

func (m *Machine) endRollback(next rollbackState) {
	// It may have voted in any epoch up to now.
	m.epochs.lastVote, m.ballots.votedFor = max(m.epochs.lastVote, m.epochs.current), ""
	m.setRollback(next)
	moved := m.files.slots
	moved.Subtract(&m.self.slots)
	if m.self.primary() && !moved.Empty() {
		m.files.directory.oldKeys = true
		m.loseKeysIfClaimed(&moved)
		if next == rollbackAccepted {
			m.loss.unconfirmed.accepted = moved
		}
	}
}

// rollbackWaitsFor names a member that cannot recover by itself, and the remedy. It is "" if there is none.
func (m *Machine) rollbackWaitsFor() string {
	for _, n := range m.order {
		if n.rec.directory.rollback == rollbackBlocked && m.connected(n) {
			return "a decision about node " + m.describe(n.id) + ", which was started from an old copy of its directory. " +
				"Start any node that is down. To continue with the newest data that is left, run CLUSTER ACCEPTROLLBACK"
		}
	}
	return ""
}

// AcceptRollback is CLUSTER ACCEPTROLLBACK. It lets all connected nodes that were rolled back continue, and replaces
// the voters if a majority of them has lost its state. It returns a *VotersPending until that is done.
func (m *Machine) AcceptRollback(now time.Duration) error {
	m.at(now)
	m.acceptOwnRollback()
	var pending error
	for _, n := range m.order {
		if n.rolledBack() && m.connected(n) {
			m.send(n.id, kindRollback, appendVersion([]byte{byte(kindRollback)}, n.rec.Version))
			pending = &VotersPending{"node " + m.describe(n.id) + " to accept its rollback"}
		}
	}
	if pending != nil || m.listsAgree(anyNode) {
		return pending
	}
	if m.doc.standby(m.self) {
		return Error("ERR This node is a standby, and cannot replace the voters. Run the command on a node of region '" + m.doc.regions.Active + "'")
	}
	// Voters that are only unreachable could still form a majority of their own.
	for _, list := range m.doc.lists() {
		absent := slices.DeleteFunc(list.nodes(), func(id string) bool { return m.nodes[id] != nil && m.connected(m.nodes[id]) })
		if len(absent) > len(list)/2 {
			return Error("ERR A majority of the voters is unreachable. Start them, or give them up with CLUSTER VOTERS FORCE")
		}
	}
	return m.voters.forceVoters(m.doc.pilot.paused)
}

// stepRollback takes the body of kindRollback: the version of the record for which an operator has accepted the rollback.
func (m *Machine) stepRollback(body []byte) error {
	r := reader{b: body}
	if v := r.version(); r.end() == nil && v == m.self.rec.Version {
		m.acceptOwnRollback()
	}
	return r.end()
}

func (m *Machine) acceptOwnRollback() {
	if m.self.rolledBack() {
		m.logf(LogWarning, "CLUSTER ACCEPTROLLBACK: continuing with the newest data that is left. Later writes are lost.")
		m.findPrimary()
		m.endRollback(rollbackAccepted)
	}
}

// dataWaitsFor says what a rollback or a refused resynchronization waits for, or returns "".
func (m *Machine) dataWaitsFor() string { return cmp.Or(m.rollbackWaitsFor(), m.refusalWaitsFor()) }
