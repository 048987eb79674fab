package cluster

import (
	"slices"
	"time"
)

// A voter's promises are its failover votes and the leases that it has renewed. They must outlive a change of the voters.

// promises returns what a new voter has to copy from this node.
func (m *Machine) promises() votersState {
	return votersState{m.knowledge(), m.epochs.current, m.epochs.lastVote, m.leaseGiven(m.now) - m.now, m.ballots.open}
}

// honorUnknownLeases makes this voter assume that every primary has just got a lease.
func (m *Machine) honorUnknownLeases() { m.ballots.honorUntil = m.leaseGiven(m.now) }

// discardVotes makes elections, migrations and the in-sync set ask the voters again.
func (m *Machine) discardVotes() {
	m.election = election{}
	m.migration.discardAnswers()
	m.sync.probeSoon()
}

// mergeState binds this node by the promises of another one, and reports whether it could.
func (m *Machine) mergeState(s *votersState) bool {
	if m.leaps(s.currentEpoch) || m.leaps(s.lastVoteEpoch) || len(m.ballots.open)+len(s.open) > maxOpenVotes {
		return false
	}
	m.sawEpoch(s.currentEpoch)
	if s.lastVoteEpoch > m.epochs.lastVote {
		m.epochs.lastVote, m.ballots.votedFor = s.lastVoteEpoch, ""
	}
	m.ballots.honorUntil = max(m.ballots.honorUntil, m.now+outlast(s.leases))
	for _, o := range s.open {
		known := slices.ContainsFunc(m.ballots.open, func(own openVote) bool { return own.place == o.place && own.by == o.by && own.epoch >= o.epoch })
		if !known && o.by != m.self.id { // this node knows how its own elections ended
			m.inheritVote(o)
		}
	}
	m.dirty.state = true
	return true
}

// carryLease keeps what the voters of the round that ends have promised. The next voters honour it: see takeCopy.
func (m *Machine) carryLease() {
	if m.self.owner() {
		m.lease.carried, m.lease.carriedAt = min(m.leaseEnds(), m.now+m.cfg.lease()), m.now
		m.lease.expectLateRenewal(m.now, &m.cfg)
	}
}

// carriedLease is the end of that lease, by the rules for answers.
func (m *Machine) carriedLease() time.Duration {
	if m.lease.carriedAt >= m.confirm {
		return m.holds(m.lease.carried-m.cfg.lease(), m.cfg.lease())
	}
	return 0
}
