package monitor

import (
	"cmp"
	"slices"
	"strings"
)

// freshInfoWait is how long a leader waits for the current offset of a replica that is up.
const freshInfoWait Millis = 1000

// eligible reports whether a replica may be promoted.
func (m *Machine) eligible(r *instance, kind failoverKind) bool {
	g := r.group
	maxLinkDown := 10 * g.downAfter
	infoValidity := 3 * m.timers.info
	if g.primary.sdown() {
		// TILT may have delayed SDOWN, but not the loss of the replicas' links.
		maxLinkDown += max(m.age(g.primary.sdownSince), m.age(g.primary.link.silentSince)-g.downAfter)
		infoValidity = 5 * m.timers.ping
	}
	switch {
	case r.sdown(), !r.link.commands.up(), m.now-r.link.lastOK > 5*m.timers.ping,
		r.infoAt == 0, m.now-r.infoAt > infoValidity,
		r.report.priority == 0, m.wouldLoseData(r, kind):
		return false
	case r.report.linkDown > maxLinkDown && !hasLostWrites(r): // The primary may have been loading for long.
		return false
	case sameServer(r, g.primary) && !g.primary.sdown():
		return false
	case kind == coordinated:
		return m.replicatesPrimary(r)
	}
	return true
}

func (m *Machine) replicatesPrimary(r *instance) bool {
	return r.report.role == roleReplica && r.report.linkUp && m.same(r.report.source, r.group.primary.addr)
}

// offsetOf is how much of the primary's replication stream an instance has.
func offsetOf(r *instance) int64 {
	// A primary has part of the stream only if an interrupted failover promoted it. After a coordinated one,
	// the old primary replicates it and has its replication ID.
	id := r.group.primary.report.replID
	if r.report.role == rolePrimary && id != "" && (r.report.previousReplID == id || r.report.replID == id) {
		return r.report.primaryOffset
	}
	return r.report.offset
}

// bestReplica prefers a replica that has the primary's stream, and then chooses by the lowest priority, the highest
// offset, the state of its search indexes and the lowest run ID. Of two addresses of one server, it takes the one that the primary listed last.
// It may return nil.
func (m *Machine) bestReplica(g *group, kind failoverKind) *instance {
	candidates := slices.DeleteFunc(slices.Clone(g.replicas), func(r *instance) bool { return !m.eligible(r, kind) })
	if len(candidates) == 0 {
		return nil
	}
	if slices.ContainsFunc(candidates, m.hasStream) {
		candidates = slices.DeleteFunc(candidates, func(r *instance) bool { return !m.hasStream(r) })
	}
	best := slices.MinFunc(candidates, func(a, b *instance) int {
		return cmp.Or(cmp.Compare(a.report.priority, b.report.priority), cmp.Compare(offsetOf(b), offsetOf(a)),
			cmp.Compare(a.report.indexes, b.report.indexes), strings.Compare(a.id, b.id))
	})
	for _, r := range candidates {
		if sameServer(r, best) && r.listedAt > best.listedAt {
			best = r
		}
	}
	return best
}

// stepSelection chooses the replica once the offsets are newer than the start of the failover.
func (m *Machine) stepSelection(g *group) {
	f := &g.failover
	for _, r := range g.replicas {
		if !r.sdown() && r.link.commands.up() && !r.infoIsFresh() && !m.due(f.startedAt+freshInfoWait) {
			return
		}
	}
	if f.promoted = m.bestReplica(g, f.kind); f.promoted == nil {
		// A FAILOVER whose target and leader have both failed never ends by itself.
		if p := g.primary; f.kind == automatic && p.report.pausesWrites() && p.report.role == roleReplica && m.responsive(p) {
			m.send(p, m.warnOnError(p, "FAILOVER ABORT"), "FAILOVER", "ABORT")
			p.refreshInfo()
		}
		m.explainMissingData(g)
		m.abort(g, "-failover-abort-no-good-slave")
		return
	}
	if f.kind != automatic && !g.primary.sdown() && m.responsive(g.primary) && lacksIndexes(f.promoted) {
		m.postpone(g)
		return
	}
	f.selected = f.promoted.report
	m.event(Warning, "+selected-slave", f.promoted)
	m.enter(g, promoting)
	m.event(Notice, "+failover-state-send-slaveof-noone", f.promoted)
	switch obstacle := m.handoverObstacle(g); {
	case f.kind == automatic:
		m.requestPromotion(g)
	case f.kind == coordinated || obstacle == "":
		m.requestHandover(g)
	default:
		m.promoteWithoutHandover(g, obstacle)
	}
	m.event(Notice, "+failover-state-wait-promotion", f.promoted)
}

// requestPromotion leaves a replica that is loading or disconnected to stepPromotion.
func (m *Machine) requestPromotion(g *group) {
	if f := &g.failover; !f.promoted.report.loading && f.promoted.link.commands.up() && !f.targetRestarted() {
		m.reconfigure(f.promoted, "SLAVEOF", "NO", "ONE")
	}
}
