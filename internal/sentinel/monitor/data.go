package monitor

import "strings"

// After a failover every other node copies the promoted replica, and so does the old primary when it returns.
// Promoting a replica that has lost its data would therefore erase the copies that still exist.

// hasSynchronized reports whether the server is a replica whose link has been up since it started.
func (r *report) hasSynchronized() bool { return r.role == roleReplica && r.linkDown >= 0 }

// maxCatchUpLag is the lag, in bytes, that Redis' default output buffer limit allows.
const maxCatchUpLag = 256 << 20

// isCatchingUp reports whether a replica lags by more than maxCatchUpLag while its primary keeps writes on disk.
func (m *Machine) isCatchingUp(r *instance) bool {
	primary := &r.group.primary.report
	if !primary.buffersOnDisk || r.report.role != roleReplica || r.report.replID != primary.replID {
		return false
	}
	offset := r.report.offset
	for i, a := range primary.replicas {
		if m.same(a, r.addr) { // either report may be the newer one
			offset = max(offset, primary.acked[i])
		}
	}
	return primary.primaryOffset-offset > maxCatchUpLag
}

// hasStream reports whether an instance is known to have got its data from the replication stream of the primary.
func (m *Machine) hasStream(r *instance) bool {
	p := r.group.primary
	for _, id := range [...]string{p.report.replID, p.report.previousReplID} {
		if strings.Trim(id, "0") != "" && (id == r.report.replID || id == r.report.previousReplID) {
			return true
		}
	}
	return r.report.hasSynchronized() && m.same(r.report.source, p.addr)
}

// missingData says why a replica lacks the primary's data, or returns "" if it may have it.
func (m *Machine) missingData(r *instance) string {
	switch state := &r.report; {
	case r.infoAt == 0, state.loading:
	case !state.hasKeys && (!m.hasStream(r) || state.role == roleReplica && !state.hasSynchronized()):
		// The replication ID may come from the RDB file of its first synchronization, before there were any keys.
		return "it is empty and has not synchronized with the primary"
	case !state.hasKeys && state.role == roleReplica && !state.linkUp && state.offset <= 1 && r.group.primary.report.hasKeys:
		// A replica that discards its data for a full synchronization keeps its replication ID, but not its offset.
		return "it is empty after an incomplete synchronization"
	case !state.aof && offsetOf(r) < r.heldOffset: // An AOF does not restore the offset.
		return "it has restarted with older data"
	case lacksLostWrites(r):
		return "it lacks writes that the primary has lost and another replica has"
	case m.isCatchingUp(r):
		return "it has not caught up after a full resynchronization"
	}
	return ""
}

// wouldLoseData reports whether a replica must not be promoted for lack of data. The operator of a primary that is
// down may accept the loss with SENTINEL FAILOVER.
func (m *Machine) wouldLoseData(r *instance, kind failoverKind) bool {
	return m.missingData(r) != "" && (kind != forced || !r.group.primary.sdown())
}

// explainMissingData logs the replicas that a failover has passed over for lack of data.
func (m *Machine) explainMissingData(g *group) {
	for _, r := range g.replicas {
		if why := m.missingData(r); why != "" && !r.sdown() {
			m.warnOnce("Not promoting replica %s of %s: %s. Restart the primary, or run SENTINEL FAILOVER %s to give up its data",
				m.hostPort(r.addr), g.name, why, g.name)
		}
	}
}
