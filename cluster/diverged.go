package cluster

// A replica that could not apply a command of its primary has diverged. Only CLUSTER FAILOVER FORCE
// or TAKEOVER promotes it. Its record says so, and also has NoFailover, which older releases know.
//
// It still reports its offset. A primary that restarts with less data must not overwrite what may
// be the only copy, so it stays in restart recovery until an operator decides.

const errFailoverDiverged = Error("ERR This replica could not apply a command of its master. " +
	"Start a full resynchronization with CLIENT KILL TYPE master, or use CLUSTER FAILOVER FORCE")

// divergenceChanged announces a change of Data.Diverged, and ends a failover that began before it.
func (m *Machine) divergenceChanged() {
	m.announce()
	m.dirty.tellAll = true
	if m.data.Diverged && !m.self.primary() {
		m.endManualFailover()
		m.election = election{}
	}
}
