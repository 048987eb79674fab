package cluster

import (
	"net/netip"
	"slices"
	"time"
)

// A cache without persistent disks loses a voter's state with each restart. With cluster-accept-data-loss, the nodes
// give up a lost majority as CLUSTER VOTERS FORCE does, once each of them sees that every unreachable member has been
// replaced. A partition alone replaces no node, so it never leads here. docs/internals/autopilot.md has the reasoning.

// voterRecovery is a node's state while it reaches no majority of the voters.
type voterRecovery struct {
	since  time.Duration // 0: there is a majority, or only an operator may give it up
	again  time.Duration // when the question is repeated
	stamp  uint64        // what the answers are about
	agreed map[string]time.Duration
}

const (
	// minVoters is the size of the smallest cluster with the autopilot.
	minVoters = 3
	// agreementLasts is how long a node's answer counts.
	agreementLasts = time.Second
)

// recoversVoters reports whether a majority of the voters is unreachable, and the configuration allows giving it up.
func (ap *pilot) recoversVoters() bool {
	if !ap.cfg.Autopilot.AcceptDataLoss || !ap.doc.piloted() || ap.listsAgree((*node).reachable) || ap.members[ap.self.id].Forgotten {
		return false
	}
	needsOperator := func(n *node) bool { return n.rec.sync.on() || n.rolledBack() }
	return ap.listsAgree(anyNode) && ap.acceptsLoss() && !slices.ContainsFunc(ap.order, needsOperator)
}

func (ap *pilot) recovering() bool { return ap.recovery.since != 0 }

// recoveryObstacle is what keeps this node from giving up the lost voters, or "".
func (ap *pilot) recoveryObstacle() string {
	for id, e := range ap.members {
		if !e.Forgotten && ap.nodes[id] == nil {
			return "the records of all members"
		}
	}
	present := 0
	for _, n := range ap.order {
		switch next := ap.replacement(n); {
		case ap.doc.standby(n): // it has no vote, and its side of a partition cannot recover without the active region's nodes
		case ap.connected(n):
			present++
		case n.reachable() || next == nil:
			return "node " + ap.describe(n.id) + " to return, or to be replaced by a node with its name"
		case next == ap.self && n.answered != 0:
			return "node " + ap.describe(n.id) + " to return, as it has run at the same time as this node, which has the same name"
		case ap.unansweredSeed(n):
			return "node " + ap.describe(n.id) + " to return, or for its address to leave cluster-seeds, which needs a restart unless DNS supplies it"
		}
	}
	switch {
	case present < minVoters:
		return "3 reachable nodes"
	case ap.seeds.at <= ap.recovery.since:
		return "the addresses of cluster-seeds"
	case ap.seeds.unresolved != "":
		return "the seed name " + ap.seeds.unresolved + " to resolve"
	}
	return ""
}

// unansweredSeed reports whether cluster-seeds still has the address of an unreachable node, and no other node has taken it.
func (ap *pilot) unansweredSeed(n *node) bool {
	return slices.ContainsFunc(ap.seeds.addresses, func(seed netip.AddrPort) bool {
		return n.listensAt(seed) && !slices.ContainsFunc(ap.order, func(o *node) bool { return ap.connected(o) && o.listensAt(seed) })
	})
}

// recoveryWaitsFor is Autopilot.WaitsFor during a recovery.
func (ap *pilot) recoveryWaitsFor() string {
	why := ap.recoveryObstacle()
	if why == "" {
		why = "all nodes to agree that the lost voters have been replaced, which a node of release 0.3.0 never does"
	}
	if ap.doc.standby(ap.self) {
		return why + ". A majority of the voters is unreachable. If their region is lost, use 'clusternode cluster region HOST:PORT promote " + ap.self.rec.region.Name + "'"
	}
	return why + ". A majority of the voters is unreachable. If they have stopped for good, CLUSTER VOTERS FORCE ends the wait"
}

// coordinator is the node that may become the first new voter, or nil if only standbys are connected.
func (ap *pilot) coordinator() *node {
	at := slices.IndexFunc(ap.order, func(n *node) bool { return ap.connected(n) && !ap.doc.standby(n) })
	if at < 0 {
		return nil
	}
	return ap.order[at]
}

// recoveryStamp covers the members, their records and the document.
func (ap *pilot) recoveryStamp() uint64 { return ap.digest() & maxCount }

func (ap *pilot) tickRecovery() {
	r := &ap.recovery
	if on := ap.recoversVoters(); on != (r.since != 0) {
		*r, ap.dirty.view = voterRecovery{}, true
		if on {
			r.since = ap.now
		}
	}
	if r.since == 0 || ap.now < r.again || ap.coordinator() != ap.self || ap.recoveryObstacle() != "" {
		return
	}
	r.again = ap.now + repeatVoters
	if stamp := ap.recoveryStamp(); r.agreed == nil || stamp != r.stamp {
		r.stamp, r.agreed = stamp, map[string]time.Duration{}
	}
	unanimous := true
	for _, n := range ap.order {
		if n != ap.self && ap.connected(n) {
			at, agreed := r.agreed[n.id]
			unanimous = unanimous && agreed && ap.now-at < agreementLasts
			ap.tellRecovery(n, pilotAskRecovery)
		}
	}
	if unanimous {
		ap.logf(LogWarning, "A majority of the voters was lost, and nodes with the same names have replaced them. "+
			"Choosing new voters, because cluster-accept-data-loss is set.")
		*r = voterRecovery{}
		ap.voters.becomeOnlyVoter("", ap.doc.regions, ap.doc.shared)
	}
}

func (ap *pilot) tellRecovery(to *node, step pilotStep) {
	o := pilotMessage{step: step, gen: ap.doc.gen, number: ap.recoveryStamp()}
	ap.send(to.id, kindAutopilot, o.append(nil))
}

// answerRecovery agrees if this node would decide the same as the coordinator.
func (ap *pilot) answerRecovery(from *node, stamp uint64) {
	recovering := ap.recovering() && ap.recoversVoters()
	if recovering && from == ap.coordinator() && stamp == ap.recoveryStamp() && ap.recoveryObstacle() == "" {
		ap.tellRecovery(from, pilotAgreeRecovery)
	}
}

func (ap *pilot) takeAgreement(from *node, stamp uint64) {
	if r := &ap.recovery; r.agreed != nil && stamp == r.stamp {
		r.agreed[from.id] = ap.now
	}
}
