package cluster

import (
	"slices"
	"time"
)

// A change of the voters passes through a joint round, in which both the old and the new voters must agree. That alone
// would let the new voters forget what the old ones promised before. So each new voter copies the votes, epochs and
// leases of a majority of the old voters, after they have saved the joint round and can promise nothing more without
// it. The change ends when a majority of the new voters has synced such a copy.
//
// The primaries are no stable group. When the mode starts, the voters therefore copy from every member. When it stops,
// every member copies that has not failed, and every primary with slots.

// copying is a node's progress in the current round.
type copying struct {
	done    bool // saved in nodes.conf
	sources []string
	again   time.Duration
}

func (m *Machine) hasCopied() bool { return m.doc.joint() && m.voting.copy.done }

func (m *Machine) mustCopy() bool {
	return m.doc.phase == phaseStopping || m.doc.joint() && m.doc.voters.has(m.self.id) && !m.self.rec.abstains
}

// oldVoters is the list to copy from, or nil if that is all members.
func (m *Machine) oldVoters() seats {
	if m.doc.phase == phaseStopping {
		return m.doc.voters
	}
	return m.doc.outgoing
}

func (m *Machine) copiedFrom(n *node) bool {
	return n == m.self || slices.Contains(m.voting.copy.sources, n.id)
}

func (m *Machine) tickCopy() {
	c := &m.voting.copy
	if !m.mustCopy() || m.now < c.again {
		return
	}
	c.again = m.now + repeatVoters
	if m.finishCopy(); c.done {
		for _, s := range m.doc.group() { // whichever of them is the leader
			m.tellVoters(m.nodes[s.node], votersMessage{step: votersCopied, number: m.doc.stamp()})
		}
		return
	}
	for _, n := range m.order {
		if old := m.oldVoters(); (old == nil || old.has(n.id)) && !m.copiedFrom(n) {
			m.tellVoters(n, votersMessage{step: votersWantCopy, number: m.doc.stamp()})
		}
	}
}

// giveCopy answers a new voter. Like a vote, the answer leaves only after the document is on the disk.
func (m *Machine) giveCopy(to *node, stamp uint64) {
	if stamp != m.doc.stamp() {
		m.sendDocument(to) // whichever is older gets the newer one
	} else if !m.self.rec.abstains || m.doc.phase == phaseStarting && !m.self.rolledBack() { // the start needs every member
		state := votersState{m.knowledge(), m.currentEpoch, m.lastVoteEpoch, m.leaseGiven(m.now) - m.now, m.open}
		m.tellVoters(to, votersMessage{step: votersCopy, number: stamp, state: state})
	}
}

func (m *Machine) takeCopy(from *node, stamp uint64, s *votersState) {
	c := &m.voting.copy
	if stamp != m.doc.stamp() || !m.mustCopy() || c.done || m.copiedFrom(from) {
		return
	}
	if !m.skipCopy {
		if !m.sameVoters(s.knowledge) {
			m.compareVersions(from)
			return
		}
		if !m.mergeState(s) {
			return
		}
	}
	c.sources = append(c.sources, from.id)
	if m.finishCopy(); c.done {
		c.again = 0
		m.tickCopy()
	}
}

// mergeState binds this node by the promises of another one, and reports whether it could.
func (m *Machine) mergeState(s *votersState) bool {
	if m.leaps(s.currentEpoch) || m.leaps(s.lastVoteEpoch) || len(m.open)+len(s.open) > maxOpenVotes {
		return false
	}
	m.sawEpoch(s.currentEpoch)
	if s.lastVoteEpoch > m.lastVoteEpoch {
		m.lastVoteEpoch, m.votedFor = s.lastVoteEpoch, ""
	}
	m.honours = max(m.honours, m.now+outlast(s.leases))
	for _, o := range s.open {
		known := slices.ContainsFunc(m.open, func(own openVote) bool { return own.place == o.place && own.by == o.by && own.epoch >= o.epoch })
		if !known && o.by != m.self.id { // this node knows how its own elections ended
			m.inheritVote(o)
		}
	}
	m.dirtyState = true
	return true
}

func (m *Machine) finishCopy() {
	c := &m.voting.copy
	covered := func(n *node) bool { return m.copiedFrom(n) || m.lostInFormation(n) }
	if old := m.oldVoters(); c.done || !m.listAgrees(old, m.copiedFrom) || old == nil && !m.allMembers(covered) {
		return
	}
	c.done, m.voting.replan, m.out.Rewrite = true, true, true
	m.save(true)
}

// allMembers reports whether something holds for every member. It does not for one whose record is missing.
func (m *Machine) allMembers(holds func(*node) bool) bool {
	for id, e := range m.members {
		if n := m.nodes[id]; !e.Forgotten && (n == nil || !holds(n)) {
			return false
		}
	}
	return true
}

// copyComplete tells the leader whether the joint round can end.
func (m *Machine) copyComplete() bool {
	stamp := m.doc.stamp()
	copied := func(n *node) bool { return n.copied == stamp || n == m.self && m.hasCopied() }
	if m.doc.phase != phaseStopping {
		return m.listAgrees(m.doc.voters, copied)
	}
	return !slices.ContainsFunc(m.order, func(n *node) bool { return !copied(n) && (n.owner() || !n.fail) })
}
