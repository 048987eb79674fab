package cluster

import "slices"

// A candidate that is a fixed voter casts its own vote last, at the moment when it wins. It then never has an open vote
// for itself, and can still give its vote to a better candidate.

// tally acts on the votes that the candidate has.
func (m *Machine) tally() {
	e := &m.election
	p := m.nodes[e.wants]
	if p == nil {
		return
	}
	switch won := m.hasMajority(p); {
	case won && !p.fail && m.failover.manual.stage == manualVoting:
		m.askPause(p)
	case won && !p.fail && m.failover.manual.stage == manualWaiting: // for the data
	case won:
		m.win()
	case m.defeated(p):
		m.logf(LogNotice, "Failover attempt for epoch %d refused by a majority.", e.epoch)
		m.retry()
	}
}

// hasMajority reports whether the votes suffice. Primaries do not count that may have lost their own places to others.
func (m *Machine) hasMajority(p *node) bool {
	e := &m.election
	var displaced []string
	for _, o := range e.open {
		displaced = append(displaced, o.place)
	}
	own, _ := m.ownVote(p)
	return m.enoughVotes(func(n *node) bool { return e.votes[n.id] || n == m.self && own }, displaced)
}

// enoughVotes is quorate for an election. A primary that stands for its own place has no vote as a primary, as it may have
// lost it. The other primaries that it needs are so many that none of them is missing in any majority.
func (m *Machine) enoughVotes(voted func(*node) bool, displaced []string) bool {
	need := m.quorum()
	switch {
	case !m.self.primary():
	case m.size <= 1 && m.doc.phase == phaseStopping: // every competing candidate has needed the fixed voters too
		need = 0
	default:
		need = m.size - need + 1
	}
	return m.primariesAgree(voted, append(displaced, m.self.id), need) && m.listsAgree(voted)
}

// defeated reports whether the attempt cannot get a majority any more.
func (m *Machine) defeated(p *node) bool {
	e := &m.election
	refused := func(n *node) bool {
		granted, answered := e.votes[n.id]
		if n == m.self {
			_, final := m.ownVote(p)
			return final
		}
		return answered && !granted
	}
	if m.doc.primariesVote() && m.size > 0 && m.primariesAgree(refused, []string{m.self.id}, m.size-m.quorum()+1) {
		return true
	}
	return !m.listsAgree(func(n *node) bool { return e.votes[n.id] || !refused(n) && n.reachable() })
}

// ownVote reports whether this candidate may vote for itself now, by the rules for any vote, and if not, whether that is final.
func (m *Machine) ownVote(p *node) (granted, final bool) {
	if p == nil || !m.doc.votes(m.self.id) || m.self.rec.abstains || m.saving.failing && m.saving.before == nil {
		return false, false
	}
	why, final := m.refusal(m.self, p, m.askFor(p))
	return why == "", final
}

// castOwnVote votes for this candidate if it may, and reports whether that vote ends the old primary's lease.
func (m *Machine) castOwnVote(p *node) (over bool) {
	if granted, _ := m.ownVote(p); !granted {
		return false
	}
	m.epochs.lastVote, m.ballots.votedFor = m.election.epoch, m.self.id
	return p == m.self || m.clearOver(p)
}

// keepsVote reports whether this voter needs its vote of an epoch for itself, and goes before the other candidate.
func (m *Machine) keepsVote(from, p *node, epoch uint64) bool {
	e := &m.election
	switch {
	case from == m.self || !m.doc.votes(m.self.id) || !m.counting() || e.epoch != epoch:
		return false
	case e.wants == p.id:
		order := m.electionOrder(p)
		return p == m.self || order.Rank(m.self.id) < order.Rank(from.id)
	}
	return e.wants < p.id
}

// standBack ends this node's attempt for a place when it has voted for a competing candidate.
func (m *Machine) standBack(p *node) {
	if m.doc.active() && m.election.wants == p.id && p != m.self {
		m.election = election{start: m.now + m.cfg.NodeTimeout/electionTimeout, wants: p.id}
	}
}

// awaitsOtherCandidate reports whether a replica that this one has voted for may be saving its promotion.
func (m *Machine) awaitsOtherCandidate(p *node) bool {
	return p != m.self && m.failover.manual.stage == manualNone && m.doc.votes(m.self.id) && slices.ContainsFunc(m.ballots.open, func(o openVote) bool {
		by := m.nodes[o.by]
		return o.place == p.id && by != nil && by != p && m.connected(by) && m.now-o.at < m.cfg.patience()
	})
}
