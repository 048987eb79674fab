package cluster

import (
	"fmt"
	"time"
)

// tickFailures marks nodes PFAIL that have not answered for T, which is cluster-node-timeout, and reports them to the
// other nodes. PFAIL becomes FAIL when a majority of the voters agrees.
func (m *Machine) tickFailures() {
	changed := false
	for _, n := range m.order {
		if n == m.self || n.pfail || n.fail || !m.silent(n) || m.now-n.serving <= m.cfg.NodeTimeout+n.excused {
			continue
		}
		n.pfail, changed = true, true
		m.dirty.state, m.dirty.view = true, true
		m.logf(LogVerbose, "*** NODE %s possibly failing", n.label())
	}
	for _, n := range m.order {
		m.judge(n)
	}
	if changed { // a starved node collects its suspicions for a while
		m.timers.nextReports = min(m.timers.nextReports, m.now+m.timers.starvation.pause(&m.cfg))
	}
	if m.now >= m.timers.nextReports {
		m.timers.nextReports = m.now + m.cfg.NodeTimeout/2
		m.sendReports()
	}
}

// sendReports sends this voter's list of unreachable nodes to all connected nodes. It also sends a list that has just
// become empty, because omitting a node withdraws the report.
func (m *Machine) sendReports() {
	if !m.votes(m.self) {
		return
	}
	var ids []string
	for _, n := range m.order {
		if (n.pfail || n.fail) && len(ids) < maxIDs {
			ids = append(ids, n.id)
		}
	}
	body := appendIDs(nil, kindReports, ids)
	for _, n := range m.order {
		if n != m.self && n.link && (len(ids) > 0 || n.reported) {
			n.reported = len(ids) > 0
			m.send(n.id, kindReports, body)
		}
	}
}

// stepReports handles another node's complete list of unreachable nodes.
func (m *Machine) stepReports(from *node, ids []string) {
	if !from.primary() && !m.votes(from) {
		return
	}
	listed := make(map[string]bool, len(ids))
	for _, id := range ids {
		listed[id] = true
	}
	for _, n := range m.order {
		if n == m.self || n == from {
			continue
		}
		if !listed[n.id] {
			delete(n.reports, from.id)
			continue
		}
		if n.reports == nil {
			n.reports = make(map[string]time.Duration)
		}
		if m.inRotation(n) {
			n.nextPing = m.now
		}
		if n.reports[from.id] == 0 {
			m.logf(LogVerbose, "Node %s reported node %s as not reachable.", from.label(), n.label())
		}
		n.reports[from.id] = m.now
		m.judge(n)
	}
}

// freshReports deletes the expired failure reports about n. It counts the rest, and those of them that come from
// voters.
func (m *Machine) freshReports(n *node) (all, voters int) {
	for id, at := range n.reports {
		by := m.nodes[id]
		if by == nil || m.now-at > 2*m.cfg.NodeTimeout {
			delete(n.reports, id)
			continue
		}
		all++
		if m.votes(by) {
			voters++
		}
	}
	return all, voters
}

// FailureReports is CLUSTER COUNT-FAILURE-REPORTS.
func (m *Machine) FailureReports(now time.Duration, id string) (int, error) {
	m.at(now)
	n, err := m.known(id)
	if err != nil {
		return 0, err
	}
	all, _ := m.freshReports(n)
	return all, nil
}

// judge turns PFAIL into FAIL if a majority of the voters agrees. It waits for T/2 after this node was in a minority:
// when a partition heals, the first nodes to reconnect would agree that all others have failed.
func (m *Machine) judge(n *node) {
	if !n.pfail || n.fail || m.now < m.timers.healing {
		return
	}
	m.freshReports(n)
	agrees := func(o *node) bool { return o == m.self || n.reports[o.id] != 0 }
	if !m.quorate(agrees, nil) {
		return
	}
	votes, voters := m.countVoters(agrees)
	m.logf(LogNotice, "Marking node %s as failing (quorum reached).", n.label())
	m.emitFailure(n, fmt.Sprintf("as confirmed by %d of %d %s", votes, voters, m.doc.votersNoun()))
	m.markFailed(n)
	if large(m.order) && !m.votes(m.self) { // the voters have the same reports
		return
	}
	f := failure{n.id, n.rec.Version.Boot}
	body := f.append(nil)
	for _, o := range m.order {
		if o != m.self && o != n && o.link {
			m.send(o.id, kindFail, body)
		}
	}
}

func (m *Machine) markFailed(n *node) {
	if m.inRotation(n) {
		n.nextPing = m.now
	}
	n.pfail, n.fail, n.failAt = false, true, m.now
	m.dirty.state, m.dirty.view = true, true
	m.save(false)
	if n.id == m.self.rec.Primary {
		m.tickElection()
	}
}

// stepFail handles a FAIL message, which says that a majority agrees.
func (m *Machine) stepFail(from *node, f failure) {
	n := m.nodes[f.id]
	if n == nil || n == m.self || n.fail || n.rec.Version.Boot != f.boot {
		return
	}
	if m.doc.standby(from) && m.doc.obsolete(from) { // its majority may be that of a region which was given up
		return
	}
	m.logf(LogNotice, "FAIL message received from %s about %s", from.label(), n.label())
	m.emitFailure(n, "as confirmed by a majority of the "+m.doc.votersNoun())
	m.markFailed(n)
}

// alive is called when a node has answered. It clears PFAIL, and FAIL of a node without slots. A primary with slots
// stays FAIL for 2T, so that a replica can be elected. Unlike in Redis, one without replicas is cleared at once.
func (m *Machine) alive(n *node) {
	switch {
	case n.pfail:
		n.pfail = false
	case n.fail && !n.owner():
		role := "replica"
		if n.primary() {
			role = "master without slots"
		}
		m.logf(LogNotice, "Clear FAIL state for node %s:%s is reachable again.", n.label(), role)
		m.recovered(n)
	case n.fail && !m.hasReplica(n):
		m.logf(LogNotice, "Clear FAIL state for node %s: is reachable again and has no replica that could be elected.", n.label())
		m.recovered(n)
	case n.fail && m.now-n.failAt > 2*m.cfg.NodeTimeout:
		m.logf(LogNotice, "Clear FAIL state for node %s: is reachable again and nobody is serving its slots after some time.", n.label())
		m.recovered(n)
	default:
		return
	}
	m.dirty.state, m.dirty.view = true, true
	m.save(false)
}

// serves is called when a primary reports that it has a lease. No replica can have replaced it, or can until the lease
// expires. So it has not failed, even if its replies are still missing after a partition.
func (m *Machine) serves(n *node) {
	n.serving = m.now
	if !n.pfail && !n.fail {
		return
	}
	if n.fail {
		m.logf(LogNotice, "Clear FAIL state for node %s: is reachable again and a majority of the masters agrees that it serves its slots.", n.label())
		m.recovered(n)
		m.save(false)
	}
	n.pfail = false
	m.dirty.state, m.dirty.view = true, true
}

// recovered clears FAIL, and restores the claims that DelSlots has removed meanwhile.
func (m *Machine) recovered(n *node) {
	m.emitRecovery(n)
	n.fail = false
	if rec, err := ParseRecord(n.raw); err == nil { // a node that is known only from nodes.conf has no raw record
		n.rec.Claims, n.observed.claims.current = rec.Claims, false
		m.dirty.claims = true
	}
}
