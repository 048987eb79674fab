package cluster

import (
	"fmt"
	"slices"
)

// A restarted primary of a synchronous shard may have lost committed writes. It hands over to a member that has not
// restarted. If there is none, any member may be the one that kept its data, so it waits for all of them, however long
// that takes, and chooses the node with the most data. See restart.go for the rest of restart recovery.

// surveyMembers returns a member that still has its data, or else the ID of one that has not said what it has.
func (m *Machine) surveyMembers() (intact *node, missing string) {
	s := &m.self.rec.sync
	for _, i := range withoutID(slices.Concat(s.members.all(), s.former.all()), m.self.id) {
		switch n := m.nodes[i.id]; {
		case m.members[i.id].Forgotten:
		case !m.reportsData(n):
			missing = i.id
		case n.incarnation() == i && s.members.has(i) && (!n.rec.Diverged || n.pulse.offset.Load() == 0): // 0: it cannot be compared
			if m.copies().newer(n, intact) {
				intact = n
			}
		}
	}
	return intact, missing
}

// reportsData reports whether a node replicates this one, and its current incarnation has said what data it has.
func (m *Machine) reportsData(n *node) bool {
	return n != nil && n.rec.Primary == m.self.id && m.copies().answers(n) && n.dataBoot == n.rec.Version.Boot
}

// awaitsMembers reports whether restart recovery has to go on because of the in-sync set.
func (m *Machine) awaitsMembers() bool {
	if m.recovery.waitsFor = ""; !m.self.rec.sync.on() {
		return false
	}
	intact, missing := m.surveyMembers()
	switch {
	case intact != nil:
		m.askHeir(intact)
	case missing != "":
		m.recovery.waitsFor = fmt.Sprintf("in-sync replica %s, which may have the only copy of acknowledged writes: "+
			"bring it back, or accept their loss with CLUSTER FORGET", m.describe(missing))
	}
	return intact != nil || missing != ""
}

// newestCopy is the replica with the most data, if it has more than this node. A node outside the set may have a later
// replication ID without the committed writes of the one before, so it also needs a greater offset.
func (m *Machine) newestCopy() (best *node) {
	s, offset := &m.self.rec.sync, m.data.Offset
	for _, members := range []bool{true, false} {
		for _, n := range m.order {
			its := n.pulse.offset.Load()
			if members != (s.members.hasID(n.id) || s.former.hasID(n.id)) || !m.reportsData(n) || its == 0 || !members && its <= offset {
				continue
			}
			if !members && (best != nil && m.stage(n.history) == 0 || m.doc.obsolete(n)) {
				continue
			}
			if m.hasMore(n) && m.betterHeir(n, best) {
				best, offset = n, its
			}
		}
	}
	return best
}

// nominate makes the replica that restart recovery has chosen a member, so that it can be elected.
func (m *Machine) nominate(n *node) {
	s := &m.self.rec.sync
	if !s.on() {
		return
	}
	m.recovery.waitsFor = fmt.Sprintf("replica %s to take over, as this node has restarted", m.describe(n.id))
	if n.rec.Diverged || n.pulse.offset.Load() == 0 {
		m.recovery.waitsFor = fmt.Sprintf("a decision about replica %s, which may have newer data but has diverged: "+
			"keep its data with CLUSTER FAILOVER TAKEOVER, or discard it with CLUSTER FORGET", m.describe(n.id))
	} else if m.doc.remote(n, m.self) && !s.members.hasID(n.id) {
		m.recovery.waitsFor = fmt.Sprintf("a decision about standby %s, which has newer data than any node of the in-sync set: "+
			"keep its data with CLUSTER FAILOVER TAKEOVER, or discard it with CLUSTER FORGET", m.describe(n.id))
	} else if members := withoutID(s.members.all(), n.id); !s.members.has(n.incarnation()) {
		m.sync.propose(append(members[:min(len(members), maxInSync-1)], n.incarnation()))
	}
}
