package monitor

import "fmt"

// postponedFailover is a SENTINEL FAILOVER that waits for a replica's search indexes. It holds no epoch
// meanwhile, so a failure of the primary is handled as usual. The zero value is none.
type postponedFailover struct {
	kind    failoverKind
	primary address
}

func (p postponedFailover) pending() bool { return p.kind != automatic }

func lacksIndexes(r *instance) bool { return r.report.indexes.Behind(r.group.primary.report.indexes) }

// postpone ends a planned failover that has changed nothing yet.
func (m *Machine) postpone(g *group) {
	f := g.failover
	m.publish(Warning, "", fmt.Sprintf("The failover of %s will start when replica %s has built its search indexes", g.name, m.hostPort(f.promoted.addr)))
	g.postponed = postponedFailover{f.kind, g.primary.addr}
	g.failover, g.holdUntil = failover{}, 0
	g.touch()
}

func (m *Machine) resumePostponed(g *group) {
	p := g.postponed
	if !p.pending() {
		return
	}
	switch best := m.bestReplica(g, p.kind); {
	case best == nil || g.primary.sdown() || g.primary.addr != p.primary:
		m.publish(Warning, "", fmt.Sprintf("The failover of %s that was waiting for search indexes is canceled", g.name))
		g.postponed = postponedFailover{}
	case !lacksIndexes(best):
		m.startFailover(g, p.kind)
	}
}
