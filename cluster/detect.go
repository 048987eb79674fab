package cluster

import (
	"fmt"
	"time"
)

// tickFailures marks who did not answer for T (PFAIL), tells everybody, and
// turns it into FAIL where a majority of voters agrees.
func (m *Machine) tickFailures() {
	changed := false
	for _, n := range m.order {
		if n == m.self || n.pfail || n.fail || n.since == 0 || m.now-max(n.since, n.serving) <= m.cfg.NodeTimeout {
			continue
		}
		n.pfail, changed = true, true
		m.dirty.state, m.dirty.view = true, true
		m.logf(LogVerbose, "*** NODE %s possibly failing", n.label())
	}
	for _, n := range m.order {
		m.judge(n)
	}
	if changed || m.now >= m.timers.nextReports {
		m.timers.nextReports = m.now + m.cfg.NodeTimeout/2
		m.sendReports()
	}
}

// sendReports sends a voter's list of unreachable nodes to everybody who can be
// reached, also when it has just become empty: absence takes a report back.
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

// stepReports takes a node's whole list of nodes that it cannot reach.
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
		n.reports[from.id] = m.now
		m.judge(n)
	}
}

// freshReports counts the reports about n that still hold, and how many of them
// come from voters; old ones go.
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

// judge turns PFAIL into FAIL if a majority of the voters agrees. Not in the first T/2 after this node was in a minority: when
// a network heals, the first two who meet agree that they have not heard of anybody else.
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
	m.emitFailure(n, fmt.Sprintf("as confirmed by %d of %d %s", votes, voters, m.votersNoun()))
	m.markFailed(n)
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

// stepFail takes another node's finding that a majority agrees.
func (m *Machine) stepFail(from *node, f failure) {
	n := m.nodes[f.id]
	if n == nil || n == m.self || n.fail || n.rec.Version.Boot != f.boot {
		return
	}
	m.logf(LogNotice, "FAIL message received from %s about %s", from.label(), n.label())
	m.emitFailure(n, "as confirmed by a majority of the "+m.votersNoun())
	m.markFailed(n)
}

// alive is called when a node has answered. PFAIL ends at once. FAIL ends at
// once for a node without slots; a primary with slots stays FAIL for 2T, in
// which a replica of it could be elected. Redis waits for that even if the
// primary has no replicas; here it is back at once then.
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

// serves is called when a primary says that it has a lease. Then no replica of it can have
// been elected, or be while that lasts: it has not failed, even if its answers are missing
// still, as they may be for a while after a path was cut.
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

// recovered ends FAIL. All that the node claims counts again: see DelSlots.
func (m *Machine) recovered(n *node) {
	m.emitRecovery(n)
	n.fail = false
	if rec, err := ParseRecord(n.raw); err == nil { // else it is known from nodes.conf only
		n.rec.Claims = rec.Claims
		m.dirty.claims = true
	}
}
