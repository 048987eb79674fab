package cluster

// exceedsValidity reports whether this replica has been without its primary's stream for longer than
// cluster-replica-validity-factor allows. As in Redis, the node timeout that it takes to detect the failure does not count.
func (m *Machine) exceedsValidity() bool {
	c := &m.cfg
	limit := float64(c.ReplicaPing) + (float64(c.ValidityFactor)+1)*float64(c.NodeTimeout) // may overflow a Duration
	return c.ValidityFactor > 0 && float64(m.data.Silence) > limit
}

// trackValidity records in nodes.conf that the replica's data is too old, so that a restart does not make it electable.
func (m *Machine) trackValidity() {
	stale := m.dataset.stale
	switch {
	case m.self.primary():
		stale = false
	case m.data.Synced && m.exceedsValidity(), m.dataset.catchUp.behind(m.data.Offset) && !m.cfg.Autopilot.AcceptDataLoss:
		stale = true
	case m.data.FromPrimary:
		stale = false
	}
	if stale != m.dataset.stale {
		m.dataset.stale = stale
		m.save(false)
	}
}

// tooStale reports whether the age of this replica's data rules out an automatic failover.
func (m *Machine) tooStale() bool {
	return m.exceedsValidity() || m.dataset.stale && m.cfg.ValidityFactor > 0
}
