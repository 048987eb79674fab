package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/overview"
	"clusternode/internal/timeline"
)

// emitFailure reports that n is about to be marked as failed. confirmation says who agrees.
func (m *Machine) emitFailure(n *node, confirmation string) {
	o, timeout := &n.observed, m.cfg.NodeTimeout
	// A node can fail again only after another node timeout. This is a late message about the same failure.
	if o.failedAt != 0 && o.failedBoot == m.bootOf(n) && m.now-o.failedAt < timeout {
		return
	}
	text := "Primary %s failed."
	if !n.primary() {
		text = "Replica %s failed."
	} else if n.rec.witness {
		text = "Witness %s failed."
	} else if n.owner() && !m.hasReplica(n) {
		text = "Primary %s failed and has no replica."
	}
	id := m.nextEventID(n, "failure")
	m.emit(overview.EventFailure, n, id, timeline.Observed, fmt.Sprintf(text, m.eventName(n.id)),
		fmt.Sprintf("It did not reply for the node timeout of %d ms, %s.", timeout.Milliseconds(), confirmation))
	o.failedAt, o.failedBoot, o.failure = m.now, m.bootOf(n), id
	if n.answered != 0 && m.now-n.answered < timeout*3/4 { // its next reply to this node will not mean that it has recovered
		o.failure = ""
	}
}

// emitRecovery reports the end of a failure that this node has seen.
func (m *Machine) emitRecovery(n *node) {
	o := &n.observed
	if o.failure == "" {
		return
	}
	cause := "It replies again, and has not restarted."
	if link := m.ends[n.id]; m.bootOf(n) != o.failedBoot || link.up && link.boot != o.failedBoot {
		cause = "It has restarted."
	}
	m.emit(overview.EventRecovery, n, eventID("recovery %s", o.failure), timeline.Observed, m.eventName(n.id)+" is reachable again.", cause)
	o.failure = ""
}

// observeMajority reports when most primaries are unreachable, because none of them can be marked as failed then.
func (m *Machine) observeMajority() {
	var missing []string
	for _, n := range m.order {
		if m.votes(n) && (n.pfail || n.fail) {
			missing = append(missing, n.id)
		}
	}
	e, me := &m.events, m.self.id
	e.hadMajority = e.hadMajority || m.status.ok
	switch lost := len(missing) > 0 && !m.quorate((*node).reachable, nil); {
	case lost && e.hadMajority && e.noMajority == "":
		// All nodes on this side of a partition count the event for the same node.
		e.noMajority = m.nextEventID(m.nodes[missing[0]], "majority")
		names := make([]string, min(len(missing), 3))
		for i := range names {
			names[i] = m.eventName(missing[i])
		}
		slices.Sort(names)
		if more := len(missing) - len(names); more > 0 {
			names = append(names, fmt.Sprintf("%d more", more))
		}
		m.emit(overview.EventFailure, m.self, e.noMajority, timeline.Observed, m.eventName(me)+" cannot reach a majority of the "+m.doc.votersNoun()+".",
			fmt.Sprintf("%s did not reply for the node timeout of %d ms.", joinWords(names), m.cfg.NodeTimeout.Milliseconds()))
	case !lost && e.noMajority != "":
		reachable, voters := m.countVoters((*node).reachable)
		m.emit(overview.EventRecovery, m.self, eventID("recovery %s", e.noMajority), timeline.Observed,
			m.eventName(me)+" reaches a majority of the "+m.doc.votersNoun()+" again.", fmt.Sprintf("%d of %d %s are reachable.", reachable, voters, m.doc.votersNoun()))
		e.noMajority = ""
	}
}

// joinWords returns "a, b and c". The list is not empty.
func joinWords(list []string) string {
	last := len(list) - 1
	if last == 0 {
		return list[0]
	}
	return strings.Join(list[:last], ", ") + " and " + list[last]
}

// noteRemovals remembers why the next in-sync set lacks members of the current one.
func (m *Machine) noteRemovals(next []incarnation) {
	for _, i := range m.self.rec.sync.members.all() {
		if hasID(next, i.id) {
			delete(m.events.removals, i.id)
		} else {
			m.noteRemoval(i.id, m.removalCause(i))
		}
	}
}

func (m *Machine) noteRemoval(id, cause string) {
	if m.events.removals == nil {
		m.events.removals = map[string]string{}
	}
	m.events.removals[id] = cause
}

func (m *Machine) removalCause(i incarnation) string {
	switch n := m.nodes[i.id]; {
	case n == nil:
		return "It is no longer a member of the cluster."
	case i.boot.Less(n.rec.Version.Boot):
		return "It has restarted, and may have lost data."
	case n.rec.Diverged:
		return "It could not apply a command of its primary."
	case n.rec.sync.leaving:
		return "It is shutting down, or leaving the shard."
	case n.fail:
		return "It has failed."
	case m.sync.stalled(i):
		return "It did not acknowledge writes for half the node timeout."
	case !n.link:
		return "Its connections to the primary were closed."
	}
	return ""
}

// observeInSync reports the members that have left the confirmed in-sync set of a primary, and their return.
func (m *Machine) observeInSync(p *node) {
	o, set := &p.observed, &p.rec.sync
	if !p.primary() || set.pending || set.members == o.inSync {
		return
	}
	before := o.inSync
	if o.inSync = set.members; !o.live || !set.on() {
		o.removed = nil
		return
	}
	for _, i := range before.all() {
		n := m.nodes[i.id]
		if n == nil || n == p || set.members.hasID(i.id) {
			continue
		}
		cause := fmt.Sprintf("The cause is not known to %s.", m.eventName(m.self.id))
		if p == m.self {
			cause = cmp.Or(m.events.removals[i.id], "The primary began a new set without it.")
		} else if n.fail {
			cause = "It has failed."
		}
		if o.removed == nil {
			o.removed = map[string]bool{}
		}
		o.removed[i.id] = true
		m.emit(overview.EventFailure, n, m.nextEventID(p, "out of sync "+i.id), m.rankAbout(p),
			fmt.Sprintf("%s was removed from the in-sync set of %s.", m.eventName(i.id), m.eventName(p.id)), cause)
	}
	for _, i := range set.members.all() {
		if n := m.nodes[i.id]; n != nil && o.removed[i.id] {
			delete(o.removed, i.id)
			m.emit(overview.EventRecovery, n, m.nextEventID(p, "in sync "+i.id), m.rankAbout(p),
				fmt.Sprintf("%s was added to the in-sync set of %s again.", m.eventName(i.id), m.eventName(p.id)), "It has caught up with the primary.")
		}
	}
	if p == m.self {
		clear(m.events.removals)
	}
}
