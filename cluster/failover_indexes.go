package cluster

import "clusternode/internal/indexstate"

// A replica that is building search indexes would fail the queries that its primary answers. CLUSTER FAILOVER
// and the autopilot wait for the build. A shutdown and an election only prefer another replica with the same data.

// indexesBehind reports whether this replica may lack a search index that its primary p serves.
func (c *core) indexesBehind(p *node) bool { return c.data.Indexes.Behind(p.rec.indexes) }

// postponesFailover ends a planned failover during which a build has begun, as after a full resynchronization.
// The autopilot and a region switch repeat their requests by themselves.
func (m *Machine) postponesFailover() bool {
	p, cause := m.nodes[m.self.rec.Primary], m.failover.manual.cause
	planned := cause == causeManual || cause == causeAutopilot || cause == causeRegion
	if !planned || p == nil || !m.indexesBehind(p) {
		return false
	}
	m.logf(LogNotice, "The manual failover will start again when the search indexes are built.")
	m.endManualFailover()
	if cause == causeManual {
		m.postponeFailover(p)
	}
	return true
}

func (r *reader) indexState() indexstate.State {
	return min(indexstate.State(r.byte()), indexstate.Restoring)
}
