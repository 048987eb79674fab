package monitor

import (
	"fmt"

	"clusternode/resp"
)

// In a handover the primary runs FAILOVER: it pauses writes, waits until the replica has all of them, becomes its
// replica and promotes it. A coordinated failover ends if that fails, and its election keeps other sentinels from
// reacting to the pause. A forced failover goes on without the primary.

// handoverTimeout is how long the primary may pause writes while the replica catches up. Redis replicas
// acknowledge only once a second.
func handoverTimeout(g *group) Millis { return min(max(g.downAfter, 3000), 10_000) }

// timeoutPoll is how often the primary is asked once handoverTimeout has passed.
const timeoutPoll Millis = 100

// handoverObstacle says why the primary cannot hand over to the selected replica, or is "".
func (m *Machine) handoverObstacle(g *group) string {
	switch p := g.primary; {
	case p.sdown() || !m.responsive(p):
		return "the primary does not respond"
	case p.report.role != rolePrimary || p.report.failoverState != "no-failover":
		return "the primary cannot run FAILOVER"
	case !m.replicatesPrimary(g.failover.promoted):
		return "the replica is not connected to the primary"
	}
	return ""
}

// promoteWithoutHandover continues a forced failover as Redis does.
func (m *Machine) promoteWithoutHandover(g *group, why string) {
	f := &g.failover
	m.publish(Warning, "", fmt.Sprintf("Promoting replica %s of %s without a pause of writes, because %s. "+
		"Writes that it has not received will be lost", m.hostPort(f.promoted.addr), g.name, why))
	f.handover = false
	m.enter(g, promoting)
	m.requestPromotion(g)
}

func (m *Machine) requestHandover(g *group) {
	f := &g.failover
	target, epoch := f.promoted, f.epoch
	f.handover = true
	if g.primary.link.commands.up() {
		host := target.listedHost
		if host == "" {
			host = target.addr.host
		}
		m.send(g.primary, func(v resp.Value) {
			if !v.IsError() || f.epoch != epoch {
				return
			}
			m.warnOnError(g.primary, "FAILOVER")(v)
			if f.kind == forced && f.handover && f.state == promoting {
				m.promoteWithoutHandover(g, "the primary has refused FAILOVER")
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
		if f.kind == forced {
			m.promoteWithoutHandover(g, "the handover did not finish in time")
		} else {
			m.abort(g, "-failover-abort-master-timeout")
		}
	case old.infoIsFresh() && old.link.commands.up() && m.due(max(f.stateSince+2*handoverTimeout(g), old.reconfSentAt+m.timers.ping)):
		// TIMEOUT does not cover the wait for a replica that has caught up and then fails.
		f.abortSent, old.reconfSentAt = true, m.now
		m.send(old, nil, "FAILOVER", "ABORT")
		old.refreshInfo()
	case old.infoIsFresh() && m.due(max(f.stateSince+handoverTimeout(g), old.infoAt)+timeoutPoll):
		old.refreshInfo() // The primary may have given up, and accepts writes again.
	}
}
