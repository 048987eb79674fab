package cluster

import (
	"slices"
	"time"

	"clusternode/internal/datasafety/recency"
)

// A primary that starts again may have less than its replicas: what it had not written
// when it was killed, or everything, if its disk is new. If it served at once, the replicas
// would copy that, and writes that clients were told are safe would be gone. So it first
// hears from its replicas, and if one has more, it lets that one take over. That may
// take long, as when the voters are starting, too: only a replica that does not answer is
// given up. restart_early.go has the cases in which it need not load its data first.

// restartRecovery is the time between a primary's start and its service. The zero value is none.
type restartRecovery struct {
	on    bool
	until time.Duration // when the wait for replicas that say nothing ends; 0: it has not begun
	heir  string        // the replica that was asked to take over; "": none was
	asked time.Duration // when it was last

	waitsFor string   // see inSync
	warned   bool     // see awaitsAbsentCopy
	rival    string   // an ID, see awaitsDecision
	stalled  []string // see SetStalled
	early    earlyWait
}

// recoveryWait bounds the wait for replicas that say nothing.
func (c *Config) recoveryWait() time.Duration { return min(c.patience()/2, 2*time.Second) }

// returning is the lease of a primary that does not know yet whether it may serve.
const returning = -1

// tickRestartRecovery ends the wait when nobody has more.
func (m *Machine) tickRestartRecovery() {
	b := &m.recovery
	switch {
	case !b.on:
		return
	case !m.self.owner():
		m.files.heir.noteWinner(m.self.rec.Primary)
		m.recovery = restartRecovery{}
		return
	case m.data.Loading:
		m.tickEarlyFailover()
		return
	case m.awaitsMembers():
		return
	case m.self.rolledBack():
		if n := m.currentCopy(); n != nil {
			m.askHeir(n)
		} else {
			b.heir = ""
		}
		return
	case m.lacksHistories() && m.reportsData(m.nodes[b.heir]): // the current copy only lacked the votes
		m.askHeir(m.nodes[b.heir])
		return
	}
	best, unknown, loading := m.richest()
	if m.self.rec.sync.on() {
		best = m.newestCopy()
	}
	if m.awaitsAbsentCopy(best) {
		b.until = 0
		return
	}
	if b.until == 0 || loading || m.leaseEnds() <= m.now { // without a majority's answers it may be this node that is cut off
		b.until = m.now + m.cfg.recoveryWait()
	}
	switch {
	case unknown && m.now < b.until:
		return
	case best != nil:
		m.askHeir(best)
		return
	case m.awaitsDecision():
		return
	case b.heir != "" && m.now-b.asked < manualFailoverTimeout:
		return
	case b.heir != "":
		m.logf(LogWarning, "No replica was promoted: resuming as primary with the local dataset")
	}
	m.recovery = restartRecovery{}
	m.notePrimaryHistory(&m.data)
	m.dirty.state = true
}

// askHeir asks a replica to take over, again and again: an attempt may fail, and one that is under way is not disturbed.
func (m *Machine) askHeir(n *node) {
	b := &m.recovery
	m.nominate(n)
	request := manualFailoverMessage{step: stepTake}
	if m.data.Loading {
		request.attempt = takeWhileLoading
	}
	switch offset := n.pulse.offset.Load(); {
	case b.heir == n.id:
		if !m.data.Loading && m.now-b.asked < m.cfg.heartbeatEvery() {
			return
		}
	case m.self.rec.sync.on():
		m.logf(LogWarning, "This node may have lost acknowledged writes in its restart: requesting a failover to replica %s", n.label())
	case m.data.Loading:
		m.logf(LogWarning, "Replica %s has all data of the files that this node is loading (offset %d, local offset %d): requesting a failover to it",
			n.label(), offset, m.data.File.Offset)
	case n.rec.Diverged:
		m.logf(LogWarning, "Replica %s has newer data (offset %d, local offset %d), but has diverged. Run CLUSTER FAILOVER FORCE on it to keep its data, "+
			"or stop it to serve the local dataset", n.label(), offset, m.data.Offset)
	default:
		m.logf(LogWarning, "Replica %s has newer data (offset %d, local offset %d): requesting a failover to it", n.label(), offset, m.data.Offset)
	}
	b.heir, b.asked = n.id, m.now
	m.tellManualFailover(n, request)
}

// richest finds the replica with the newest data among those that answer, if that is newer than the own. unknown: there are some
// that have not said yet what they have. loading: one of these will when it has read its file.
func (m *Machine) richest() (best *node, unknown, loading bool) {
	c := m.copies()
	hasLatest := func(n *node) bool {
		return !m.doc.standby(n) && !n.copy.ineligible && c.of(n).Latest && n.pulse.offset.Load() > 0
	}
	awaitsStandbys := !m.doc.regions.On() || !c.anyReplica(m.self, hasLatest) // an election would not wait for them either
	for _, n := range m.order {
		absentStandby := m.doc.standby(n) && (!m.reportsData(n) || n.pulse.offset.Load() == 0)
		if m.doc.obsolete(n) || absentStandby && !awaitsStandbys { // obsolete data would undo the promotion of a region
			continue
		}
		if n.rec.Primary != m.self.id {
			unknown = unknown || m.mayFollow(n)
			continue
		}
		// The process of a stalled replica seems to run, and may still answer in time. Its memory may hold the only copy.
		stalled := n.answered == 0 && !m.silent(n) && (n.link || slices.Contains(m.recovery.stalled, n.id))
		switch offset, answers := n.pulse.offset.Load(), n.link && !m.silent(n); {
		case n.loading && answers, stalled:
			unknown, loading = true, true
		case offset == 0: // whoever had failed before this life may be starting, too
			unknown = true
		case !m.copies().answers(n): // a new link may be replacing the one on which it has reported
			unknown = true
		case m.hasMore(n) && m.betterHeir(n, best):
			best = n
		}
	}
	return best, unknown, loading
}

// mayFollow reports whether a node may have become a replica of this one since nodes.conf was saved. After a failover,
// the old primary and its other replicas do. A synchronous shard knows them from its in-sync set.
func (m *Machine) mayFollow(n *node) bool {
	return n != m.self && n.rec.Shard == m.self.rec.Shard && n.owned == 0 && !m.self.rec.sync.on()
}

// SetStalled names the members whose bus port accepts connections, although they complete no handshake.
func (m *Machine) SetStalled(ids []string) { m.recovery.stalled = ids }

// hasMore reports whether a replica has newer data than this node.
func (m *Machine) hasMore(n *node) bool { return m.copies().compare(n) == recency.Newer }

// awaitsDecision reports whether a replica has data that cannot be compared with this node's. Both then keep theirs.
// A rival that restarts or is cut off remains one until it reports other data, or leaves the shard.
func (m *Machine) awaitsDecision() bool {
	c, rival := m.copies(), ""
	for _, n := range m.order {
		undecided := n.id == m.recovery.rival && n.rec.Primary == m.self.id && !c.replacedByEmptyNode(n)
		if m.reportsData(n) {
			undecided = c.compare(n) == recency.Undecided && !m.doc.obsolete(n)
		}
		if undecided && !m.cfg.Autopilot.AcceptDataLoss && (rival == "" || n.id == m.recovery.rival) {
			rival = n.id
		}
	}
	if rival != m.recovery.rival && rival != "" {
		m.logf(LogWarning, "Cannot tell whether this node or replica %s has the newer data. Both keep their data, and neither serves it. "+
			"Run 'clusternode cluster check' for the remedy.", m.describe(rival))
	}
	m.dirty.view = m.dirty.view || rival != m.recovery.rival
	m.recovery.rival = rival
	return rival != ""
}

func (m *Machine) recovering() bool { return m.recovery.on }

func (m *Machine) recoveryWaitsFor() string { return m.recovery.waitsFor }
