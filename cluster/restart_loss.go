package cluster

import (
	"slices"
	"strings"
	"time"
)

const errNotAwaited = Error("ERR This node is not a restarted master that waits for another node. " +
	"'clusternode cluster check' shows what a shard waits for")

// AcceptLoss is CLUSTER ACCEPTLOSS. Restart recovery goes on without these nodes, which leave the in-sync set. They
// stay in the cluster and keep their votes.
func (m *Machine) AcceptLoss(now time.Duration, ids []string) error {
	m.at(now)
	b, s := &m.recovery, &m.self.rec.sync
	if !b.on {
		return errNotAwaited
	}
	_, advised, _ := strings.Cut(b.waitsFor, "CLUSTER ACCEPTLOSS ")
	listed := func(id string) bool { return s.on() && (s.members.hasID(id) || s.former.hasID(id)) }
	for _, id := range ids {
		switch named := ValidID(id) && strings.Contains(advised, id); {
		case id == m.self.id || !named && !listed(id):
			return Error("ERR This master does not wait for node " + id + ". INFO health shows what it waits for")
		case m.reportsData(m.nodes[id]) && !(named && b.blocked):
			return Error("ERR Node " + id + " has returned, so nothing was changed")
		}
	}
	for _, id := range ids {
		m.logf(LogWarning, "CLUSTER ACCEPTLOSS gives up node %s, and the writes that only it has", m.describe(id))
		if listed(id) {
			m.noteRemoval(id, "CLUSTER ACCEPTLOSS gave it up.")
		}
	}
	b.givenUp, b.successor = append(b.givenUp, ids...), ""
	if slices.ContainsFunc(ids, listed) {
		// They do not become former members, for which the next restart would wait again. No write needs them
		// meanwhile, because a restarted primary commits nothing until the voters have confirmed a later version.
		s.members, s.former = s.members.without(ids), s.former.without(ids)
		m.sync.propose(s.members.all())
	}
	return nil
}

// ignores reports whether CLUSTER ACCEPTLOSS has given up a node.
func (b *restartRecovery) ignores(n *node) bool { return slices.Contains(b.givenUp, n.id) }

func (l memberList) without(ids []string) memberList {
	return listOf(slices.DeleteFunc(l.all(), func(i incarnation) bool { return slices.Contains(ids, i.id) }))
}
