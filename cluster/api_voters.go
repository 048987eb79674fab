package cluster

import "time"

// ForceVoters is CLUSTER VOTERS FORCE. It makes this node the only voter of a new generation, which then grows to the
// wanted size. Like CLUSTER FAILOVER TAKEOVER, it gives up the guarantees of the leases and of synchronous replication.
func (m *Machine) ForceVoters(now time.Duration) error {
	m.at(now)
	if m.doc.standby(m.self) {
		return errForceStandby
	}
	return m.voters.forceVoters("CLUSTER VOTERS FORCE may have lost changes of the goal. Check it, then resume.")
}

// SetVoters is CLUSTER VOTERS SET. It returns nil when the cluster has that many fixed voters.
func (m *Machine) SetVoters(now time.Duration, n int) error {
	m.at(now)
	return m.voters.setVoters(n)
}

// RemoveVoter is CLUSTER VOTERS REMOVE. It returns nil when the node has no vote.
func (m *Machine) RemoveVoter(now time.Duration, id string) error {
	m.at(now)
	return m.voters.removeVoter(id)
}
