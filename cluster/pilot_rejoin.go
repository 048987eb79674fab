package cluster

import "time"

// The autopilot forgets only nodes that have failed. One that returns starts over with a new ID. A node that is forgotten
// while it is in touch with the voters, or is reset, was removed by an operator: it is dismissed, and stays out of the
// cluster until it restarts or is met. That is not saved, because starting a node with the autopilot means that it shall join.

const waitsForReadmission = "a restart of this node or CLUSTER MEET, as an operator has removed it from the cluster"

// noteForgotten is called when this node learns that it is no longer a member.
func (m *Machine) noteForgotten() {
	inTouch := func(n *node) bool { return n == m.self || n.answered != 0 && m.now-n.answered < m.cfg.NodeTimeout }
	if m.cfg.Autopilot.Mode != AutopilotOff && m.doc.active() && !m.barred(m.self) && m.listsAgree(inTouch) {
		m.pilot.dismissed = true
	}
	m.dirtyView = true
}

func (m *Machine) endDismissal() {
	if m.pilot.dismissed && len(m.order) > 1 && !m.members[m.self.id].Forgotten {
		m.pilot.dismissed, m.dirtyView = false, true
	}
}

// startsOver reports whether this node was forgotten in its absence. It may have missed changes of the shared state.
func (m *Machine) startsOver() bool {
	return m.cfg.Autopilot.Mode != AutopilotOff && m.members[m.self.id].Forgotten && !m.pilot.dismissed
}

// ForgottenConf returns the content of nodes.conf if this node was forgotten and is to start over, and else nil.
// The server first has to stop accepting the shared users, or it would keep them as its own.
func (m *Machine) ForgottenConf() []byte {
	if !m.members[m.self.id].Forgotten || m.pilot.dismissed {
		return nil
	}
	if !m.describeShared().Confirmed && !m.pilot.suspended {
		return nil
	}
	return m.conf()
}

// StartOver makes a forgotten node a new one, which looks for its cluster. The server has set its data aside.
// Nothing depends on a forgotten node, so it needs no release from an in-sync set.
func (m *Machine) StartOver(now time.Duration) {
	m.at(now)
	m.endManualFailover()
	m.self.rec.sync.forgetSet()
	m.election, m.sync, m.foreign = election{}, inSync{}, false
	m.changeShardHistories("")
	m.reset(true)
}
