package monitor

import "clusternode/resp"

// In a coordinated failover the primary runs FAILOVER: it pauses writes, waits until the replica has all of them,
// becomes its replica and promotes it. The election keeps other sentinels from reacting to the pause.

// handoverTimeout is how long the primary may pause writes while the replica catches up. Redis replicas
// acknowledge only once a second.
func handoverTimeout(g *group) Millis { return min(max(g.downAfter, 3000), 10_000) }

func (m *Machine) requestHandover(g *group) {
	target, epoch := g.failover.promoted, g.failover.epoch
	m.event(Notice, "+failover-state-send-slaveof-noone", target)
	if g.primary.link.commands.up() {
		host := target.listedHost
		if host == "" {
			host = target.addr.host
		}
		m.send(g.primary, func(v resp.Value) {
			if v.IsError() && g.failover.epoch == epoch {
				m.warnOnError(g.primary, "FAILOVER")(v)
			}
		}, "FAILOVER", "TO", host, formatInt(target.addr.port), "TIMEOUT", formatInt(handoverTimeout(g)))
	}
	g.primary.refreshInfo()
	target.refreshInfo()
}

func (m *Machine) stepHandover(g *group) {
	f, old := &g.failover, g.primary
	settled := old.infoIsFresh() && old.report.failoverState == "no-failover"
	switch {
	case settled && old.report.role == roleReplica && m.same(old.report.source, f.promoted.addr),
		// After FAILOVER ABORT, only the old primary knows whether it accepts writes again.
		!f.abortSent && !f.targetRestarted() && f.promoted.infoIsFresh() && f.promoted.report.role == rolePrimary:
		// Both save their new roles and disconnect their clients, which then ask a sentinel again.
		for _, in := range []*instance{f.promoted, old} {
			if in.link.commands.up() {
				m.reconfigure(in)
			}
		}
		m.announcePromotion(g)
	case settled, old.sdown(), m.due(f.stateSince + 2*handoverTimeout(g) + g.failoverTimeout):
		m.abort(g, "-failover-abort-master-timeout")
	case old.infoIsFresh() && old.link.commands.up() && m.due(max(f.stateSince+2*handoverTimeout(g), old.reconfSentAt+m.timers.ping)):
		// TIMEOUT does not cover the wait for a replica that has caught up and then fails.
		f.abortSent, old.reconfSentAt = true, m.now
		m.send(old, nil, "FAILOVER", "ABORT")
		old.refreshInfo()
	}
}
