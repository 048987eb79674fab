package cluster

import "cmp"

// CLUSTER FAILOVER waits until the replica has its search indexes, and is in the in-sync set. A new replica joins that
// set a moment after it reports that its link is up, which is all that scripts for Redis wait for.

// failoverAwaits says what must happen before this replica may replace p, or returns "".
func (m *Machine) failoverAwaits(p *node) string {
	switch {
	case m.indexesBehind(p):
		return "the search indexes are built"
	case !m.sync.electable(p):
		return "this replica is in the in-sync set"
	}
	return ""
}

func (m *Machine) postponeFailover(p *node) {
	m.failover.postponedFor, m.failover.postponedBoot = p.id, p.rec.Version.Boot
	m.failover.postponedUntil = m.now + cmp.Or(m.cfg.ManualFailoverTimeout, manualFailoverTimeout)
}

// tickPostponedFailover begins a manual failover that has waited, unless the shard has changed since.
func (m *Machine) tickPostponedFailover() {
	p := m.nodes[m.failover.postponedFor]
	switch {
	case m.failover.postponedFor == "":
	case p == nil || p.id != m.self.rec.Primary || p.fail, p.rec.Version.Boot != m.failover.postponedBoot,
		m.data.Diverged:
		m.logf(LogWarning, "The manual failover that was waiting is canceled.")
		m.failover.postponedFor = ""
	case m.indexesBehind(p):
		m.postponeFailover(p) // a build has no time limit
	case !m.sync.electable(p):
		if m.now >= m.failover.postponedUntil {
			m.logf(LogWarning, "Manual failover timed out: this replica has not joined the in-sync set.")
			m.failover.postponedFor = ""
		}
	case !m.failingOver():
		m.failover.postponedFor = ""
		if err := m.Failover(m.now, FailoverAgreed); err != nil {
			m.logf(LogWarning, "The manual failover that was waiting cannot start: %v", err)
		}
	}
}
