package cluster

import (
	"cmp"
	"slices"
	"time"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
)

// A primary that starts again may have less than its replicas: what it had not written
// when it was killed, or everything, if its disk is new. If it served at once, the replicas
// would copy that, and writes that clients were told are safe would be gone. So it first
// hears from its replicas, and if one has more, it lets that one take over. That may
// take long, as when the voters are starting, too: only a replica that does not answer is
// given up. Package successor has the rules, and restart_early.go has the cases in
// which it need not load its data first.

// restartRecovery is the time between a primary's start and its service. The zero value is none.
type restartRecovery struct {
	on        bool
	until     time.Duration // when the wait for replicas that say nothing ends; 0: it has not begun
	successor string        // the replica that was asked to take over; "": none was
	asked     time.Duration // when it was last

	attempts  failoverAttempts
	waitsFor  string        // completes "waiting for"
	warnAt    time.Duration // when that is logged
	undecided string        // the replica whose data cannot be compared with this node's
	blocked   bool          // it waits for a replica that has reported its data, but cannot take over
	givenUp   []string      // see AcceptLoss
	stalled   []string      // see SetStalled
	early     earlyWait
}

// recoveryWait bounds the wait for replicas that say nothing.
func (c *Config) recoveryWait() time.Duration { return min(c.patience()/2, 2*time.Second) }

// returning is the lease of a primary that does not know yet whether it may serve.
const returning = -1

// tickRestartRecovery ends the wait when this node is the one that should serve.
func (m *Machine) tickRestartRecovery() {
	b := &m.recovery
	switch {
	case !b.on:
		return
	case !m.self.owner():
		m.files.successor.noteWinner(m.self.rec.Primary)
		m.recovery, m.dirty.view = restartRecovery{}, true
		return
	}
	b.attempts.tick(m.now, b.successor, m.quorate(m.connected, nil), m.cfg.patience())
	if m.data.Loading {
		m.tickEarlyFailover()
		return
	}
	if b.until == 0 || m.leaseEnds() <= m.now { // without a majority's answers it may be this node that is cut off
		b.until = m.now + m.cfg.recoveryWait()
	}
	shard := m.restartedShard(m.copies().local())
	shard.Patient = m.now < b.until
	choice := shard.Choose()
	var best *node // the replica with the newest data, if that is newer than this node's
	if len(choice.Candidates) > 0 && choice.Candidates[0] != m.self.id {
		best = m.nodes[choice.Candidates[0]]
	}
	if len(choice.Candidates) > 0 && !m.self.rolledBack() {
		if text := m.absentCopy(best); text != "" {
			b.until, b.blocked = 0, false
			m.awaitInRecovery(text, 0)
			return
		}
	}
	m.followChoice(choice, best)
}

// followChoice waits, asks best to take over, or ends restart recovery.
func (m *Machine) followChoice(choice successor.Decision, best *node) {
	b, wait := &m.recovery, choice.Wait
	waitsFor := wait.Describe(m.describe)
	warnAfter := m.cfg.recoveryWait() // most waits are short, as when a cluster starts
	b.blocked = wait.Reason == successor.Unfit || wait.Reason == successor.Unelectable
	asked := m.nodes[b.successor]
	passedOver := m.reportsData(asked) && (asked.impairment() != successor.Fit || b.attempts.failed(b.successor))
	switch {
	case wait.Reason == successor.Undecided:
		b.undecided, warnAfter = wait.Node, 0
	case wait.Reason == successor.SilentReplica:
	case choice.Successor() == "":
		b.until = 0
		if wait.Reason == successor.Rollback {
			b.successor = ""
		}
	case best != nil:
		b.undecided = ""
		m.askSuccessor(best, wait)
		waitsFor = cmp.Or(waitsFor, "replica "+m.describe(best.id)+" to take over")
	case b.successor != "" && m.now-b.asked < manualFailoverTimeout && !passedOver:
		waitsFor = "replica " + m.describe(b.successor) + " to take over"
	default:
		if b.successor != "" {
			m.logf(LogWarning, "No replica was promoted: resuming as primary with the local dataset")
		}
		m.recovery = restartRecovery{}
		m.notePrimaryHistory(&m.data)
		m.dirty.state, m.dirty.view = true, true
		return
	}
	m.awaitInRecovery(waitsFor, warnAfter)
}

// awaitInRecovery publishes what restart recovery waits for, and logs it once that has lasted for a time.
// In a synchronous shard, inSyncSet.tick logs it.
func (m *Machine) awaitInRecovery(waitsFor string, warnAfter time.Duration) {
	b := &m.recovery
	if waitsFor != b.waitsFor {
		b.waitsFor, b.warnAt, m.dirty.view = waitsFor, m.now+warnAfter, true
	}
	if waitsFor != "" && m.now >= b.warnAt && !m.self.rec.sync.on() {
		b.warnAt = forever
		m.logf(LogWarning, "This node has restarted, and is waiting for %s", waitsFor)
	}
}

// askSuccessor asks a replica to take over, again and again: an attempt may fail, and one that is under way is not
// disturbed. wait says what is known to keep it from doing so.
func (m *Machine) askSuccessor(n *node, wait successor.Wait) {
	b, set := &m.recovery, &m.self.rec.sync
	electable := wait.Defect == successor.Sound && (set.members.hasID(n.id) || !m.doc.remote(n, m.self))
	if set.on() && !set.members.has(n.incarnation()) && electable {
		members := withoutID(set.members.all(), n.id) // only a member can be elected
		m.sync.propose(append(members[:min(len(members), maxInSync-1)], n.incarnation()))
		m.files.lineage.doubt(m.self)
	}
	if wait.Reason == successor.Unelectable { // no progress is expected
		b.attempts.since = m.now
	}
	request := manualFailoverMessage{step: stepTake}
	if m.data.Loading {
		request.attempt = takeWhileLoading
	} else if n.impairment() != successor.Fit {
		request.attempt = takeAnyway
	}
	switch offset := n.pulse.offset.Load(); {
	case b.successor == n.id:
		if !m.data.Loading && m.now-b.asked < m.cfg.heartbeatEvery() {
			return
		}
	case set.on():
		m.logf(LogWarning, "This node may have lost acknowledged writes in its restart: requesting a failover to replica %s", n.label())
	case m.data.Loading:
		m.logf(LogWarning, "Replica %s has all data of the files that this node is loading (offset %d, local offset %d): requesting a failover to it",
			n.label(), offset, m.data.File.Offset)
	case n.rec.Diverged:
		m.logf(LogWarning, "Replica %s has newer data (offset %d, local offset %d), but has diverged. Run CLUSTER FAILOVER FORCE on it to keep its data, "+
			"or stop it to serve the local dataset", n.label(), offset, m.data.Offset)
	case m.self.impairment() != successor.Fit && m.copies().compare(n) == recency.Same:
		m.logf(LogWarning, "Replica %s has the same data, and this node is unfit to serve: requesting a failover to it",
			n.label())
	default:
		m.logf(LogWarning, "Replica %s has newer data (offset %d, local offset %d): requesting a failover to it", n.label(), offset, m.data.Offset)
	}
	b.successor, b.asked = n.id, m.now
	m.tellManualFailover(n, request)
}

// failoverAttempts finds the replicas that make no progress when they are asked to take over.
type failoverAttempts struct {
	replica  string
	since    time.Duration
	overdue  []string // the replicas whose time has run out
	doubling uint     // slow voters make every replica seem stuck, so each one gets twice the time of the one before
}

// tick times the replica that is being asked. The time runs only while a majority of the voters is connected.
func (a *failoverAttempts) tick(now time.Duration, replica string, majority bool, limit time.Duration) {
	switch {
	case replica != a.replica:
		a.replica, a.since = replica, now
		if a.failed(replica) { // no other is better, so they take turns again
			a.overdue = nil
		}
	case replica == "" || !majority:
		a.since = now
	case now-a.since >= limit<<a.doubling && !a.failed(replica):
		a.overdue = append(a.overdue, replica)
		a.doubling = min(a.doubling+1, maxDoubling)
	}
}

const maxDoubling = 3

func (a *failoverAttempts) failed(replica string) bool { return slices.Contains(a.overdue, replica) }

// mayFollow reports whether a node may have become a replica of this one since nodes.conf was saved. After a failover,
// the old primary and its other replicas do. A synchronous shard knows them from its in-sync set.
func (m *Machine) mayFollow(n *node) bool {
	return n != m.self && n.rec.Shard == m.self.rec.Shard && n.owned == 0 && !m.self.rec.sync.on()
}

// SetStalled names the members whose bus port accepts connections, although they complete no handshake.
func (m *Machine) SetStalled(ids []string) { m.recovery.stalled = ids }

// reportsData reports whether a node replicates this one, and its current incarnation has said what data it has.
func (m *Machine) reportsData(n *node) bool {
	return n != nil && n.rec.Primary == m.self.id && m.copies().answers(n) && n.dataBoot == n.rec.Version.Boot
}

func (m *Machine) recovering() bool { return m.recovery.on }

// recoveryWaitsFor is what synchronous replication waits for during restart recovery.
func (m *Machine) recoveryWaitsFor() string {
	if !m.self.rec.sync.on() {
		return ""
	}
	return m.recovery.waitsFor
}
