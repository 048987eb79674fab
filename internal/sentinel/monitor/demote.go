package monitor

// demote makes a replaced primary a replica of the current one.
func (m *Machine) demote(old *instance) {
	g := old.group
	switch {
	case !m.replicate(old, g.currentPrimary()):
	case old == g.primary:
		g.failover.demoted = true
	default:
		m.event(Notice, "+convert-to-slave", old)
	}
}

// demoteIfReplaced demotes an instance that has just reported that it is still the primary which the last failover
// replaced. A repair first waits, in case the instance was promoted by a failover that this sentinel has not heard
// of. That wait loses writes, and is not needed here: a promotion would have changed the replication ID.
func (m *Machine) demoteIfReplaced(in *instance) {
	g := in.group
	p := g.currentPrimary()
	switch {
	case in == p, in.report.role != rolePrimary, in.report.replID == "", in.report.replID != p.report.previousReplID:
	case m.inTilt(), g.failover.state != noFailover && g.failover.state != reconfiguring, !m.sound(p), !m.configIsCurrent(g):
	case !in.infoIsFresh(), in.reconfSentAt != 0 && m.now-in.reconfSentAt < m.timers.ping:
	case m.now-in.info.sentAt >= m.timers.ping:
		in.info.soon() // The reply was delayed, and so may be the news of another failover.
	default:
		m.demote(in)
	}
}

// configIsCurrent reports whether a majority of the sentinels has just announced this sentinel's configuration, and
// no later failover is known to be under way. Such a failover could select the old primary as it is.
func (m *Machine) configIsCurrent(g *group) bool {
	agreeing := 1
	for _, s := range g.sentinels {
		if s.configEpoch == g.configEpoch && m.now-s.helloAt <= m.timers.publish*3/2 {
			agreeing++
		}
	}
	electing := g.vote.epoch > g.configEpoch && m.now < g.holdUntil
	return g.configEpoch != 0 && agreeing >= g.majority() && !electing
}
