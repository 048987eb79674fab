package cluster

import "time"

// Migration decides which replica moves to an orphan, a primary that has lost its replicas.
// Package migration does it; without one replicas stay where they are.
type Migration interface {
	// Next returns the replica that moves now, and the primary that it moves to; "" if none
	// does. replicas has the ids of each working primary's working replicas, orphans how
	// long each of them has been one.
	Next(replicas map[string][]string, orphans map[string]time.Duration, barrier int, nodeTimeout time.Duration) (replica, to string)
}

// ZoneMigration is a Migration that takes availability zones into account.
type ZoneMigration interface {
	Migration
	// NextInZones is called in place of Next. zones has the zone of each node that is known to have one.
	NextInZones(replicas map[string][]string, orphans map[string]time.Duration, zones map[string]string, barrier int, nodeTimeout time.Duration) (replica, to string)
}

func (c *Config) nextReplicaMigration(nodes []*node, replicas map[string][]string, orphans map[string]time.Duration) (replica, to string) {
	zoned, ok := c.Migration.(ZoneMigration)
	if !ok {
		return c.Migration.Next(replicas, orphans, c.MigrationBarrier, c.NodeTimeout)
	}
	zones := make(map[string]string)
	for _, n := range nodes {
		if n.rec.Zone != "" {
			zones[n.id] = n.rec.Zone
		}
	}
	return zoned.NextInZones(replicas, orphans, zones, c.MigrationBarrier, c.NodeTimeout)
}

// tickReplicaMigration moves this replica to an orphan if it is the one that can be spared. Every
// replica asks for itself; what it does the others hear at once, so that only one goes.
func (m *Machine) tickReplicaMigration() {
	p := m.nodes[m.self.rec.Primary]
	if p == nil {
		return
	}
	// While something is wrong nobody moves, and afterwards those who were away have time
	// to come back.
	calm := m.status.ok && !p.fail && !p.pfail && m.failover.manual.stage == manualNone && !m.doc.regions.Switching()
	replicas := m.workingReplicas()
	orphans := make(map[string]time.Duration)
	for _, n := range m.order {
		if !calm || !n.owner() || !n.rec.WantsReplica || n.fail || n.pfail || len(replicas[n.id]) > 0 {
			n.orphaned = 0
			continue
		}
		if n.orphaned == 0 {
			n.orphaned = m.now
		}
		orphans[n.id] = m.now - n.orphaned
	}
	replica, to := "", ""
	if len(orphans) > 0 && m.cfg.Migration != nil && m.cfg.AllowReplicaMigration && !m.doc.piloted() {
		replica, to = m.cfg.nextReplicaMigration(m.order, replicas, orphans)
	}
	switch {
	case replica != m.self.id:
		m.timers.leaving = 0
	case m.timers.leaving == 0:
		m.timers.leaving = m.now
	case m.spared(p, replicas[p.id]) && m.sync.mayLeave():
		m.timers.leaving = 0
		m.logf(LogNotice, "Migrating to orphaned master %s", m.nodes[to].label())
		m.emitFollow(m.nodes[to], causeOrphan)
		m.becomeReplica(m.nodes[to])
		m.dirty.tellAll = true
	}
}

// spared reports whether the primary can do without this replica: it and those that stay have answered since this one is to leave. Who has
// died a moment ago counts as working still, and this may be the last one that has the data.
func (m *Machine) spared(p *node, replicas []string) bool {
	stay := 0
	for _, id := range replicas {
		if n := m.nodes[id]; n != m.self && n.answered > m.timers.leaving && (m.doc.standby(n) || m.sync.mayReplace(n.incarnation(), p)) && !n.rec.sync.leaving {
			stay++
		}
	}
	return p.answered > m.timers.leaving && stay >= max(m.cfg.MigrationBarrier, 1)
}

// workingReplicas lists by primary who could take its place. With regions, only the replicas in this node's region count.
func (m *Machine) workingReplicas() map[string][]string {
	replicas := make(map[string][]string)
	for _, n := range m.order {
		elsewhere := m.doc.regions.On() && n.rec.region.Name != m.self.rec.region.Name
		if p := m.nodes[n.rec.Primary]; p != nil && !p.fail && !p.pfail && !n.fail && !n.rec.NoFailover && !elsewhere {
			replicas[p.id] = append(replicas[p.id], n.id)
		}
	}
	return replicas
}

// A primary says in its record whether it wants a replica: it had one, or it has slots in a
// cluster whose primaries have some. One that an admin left without stays alone.

// replicaMoved looks at a node that came to this primary or left it. primary is whom it
// followed before.
func (m *Machine) replicaMoved(n *node, primary string) {
	switch {
	case !m.self.primary():
	case n.rec.Primary == m.self.id:
		m.wantReplica(true)
	case primary == m.self.id:
		m.replicaLeft()
	}
}

// replicaLeft is called when a replica was taken away that had not failed.
func (m *Machine) replicaLeft() {
	if !m.hasReplica(m.self) {
		m.wantReplica(false)
	}
}

// firstSlot is called when this node, which had no slots, gets one.
func (m *Machine) firstSlot() {
	for _, n := range m.order {
		if !n.primary() && n != m.self {
			m.wantReplica(true)
			return
		}
	}
}

func (m *Machine) wantReplica(yes bool) {
	if m.self.rec.WantsReplica != yes {
		m.self.rec.WantsReplica = yes
		m.dirty.record = true
	}
}
