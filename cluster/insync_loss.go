package cluster

import (
	"slices"
	"time"
)

const errNotAwaited = Error("ERR This node is not a restarted master that waits for its in-sync replicas. " +
	"INFO replication of the shard's master shows what it waits for")

// AcceptLoss is CLUSTER ACCEPTLOSS. It removes absent members from the in-sync set of this restarted primary, so that
// restart recovery goes on without them. They stay in the cluster and keep their votes.
func (m *Machine) AcceptLoss(now time.Duration, ids []string) error {
	m.at(now)
	s := &m.self.rec.sync
	if !m.recovery.on || !s.on() {
		return errNotAwaited
	}
	for _, id := range ids {
		if id == m.self.id || !s.members.hasID(id) && !s.former.hasID(id) {
			return Error("ERR This master does not wait for node " + id + ". INFO replication shows what it waits for")
		}
		if m.reportsData(m.nodes[id]) {
			return Error("ERR Node " + id + " has returned, so nothing was changed")
		}
	}
	for _, id := range ids {
		m.logf(LogWarning, "CLUSTER ACCEPTLOSS gives up in-sync replica %s, and the writes that only it has",
			m.describe(id))
		m.noteRemoval(id, "CLUSTER ACCEPTLOSS gave it up.")
	}
	// They do not become former members, for which the next restart would wait again. No write needs them meanwhile,
	// because a restarted primary commits nothing until the voters have confirmed a later version.
	s.members, s.former = s.members.without(ids), s.former.without(ids)
	m.sync.propose(s.members.all())
	return nil
}

func (l memberList) without(ids []string) memberList {
	return listOf(slices.DeleteFunc(l.all(), func(i incarnation) bool { return slices.Contains(ids, i.id) }))
}
