package cluster

import "slices"

// The autopilot forgets only nodes that have failed. One that returns starts over with a new ID. A node that is forgotten
// while it is in touch with the voters, or is reset, was removed by an operator: it is dismissed, and stays out of the
// cluster until it restarts or is met. That is not saved, because starting a node with the autopilot means that it shall join.

const waitsForReadmission = "a restart of this node or CLUSTER MEET, as an operator has removed it from the cluster"

// noteForgotten is called when this node learns that it is no longer a member.
func (ap *pilot) noteForgotten() {
	inTouch := func(n *node) bool { return n == ap.self || n.answered != 0 && ap.now-n.answered < ap.cfg.NodeTimeout }
	// In a cache, the other side of a partition may have given up this node together with the voters.
	givenUp := ap.cfg.Autopilot.AcceptDataLoss && ap.doc.piloted() && slices.ContainsFunc(ap.order, func(n *node) bool { return !n.reachable() })
	if ap.cfg.Autopilot.Mode != AutopilotOff && ap.doc.active() && !ap.doc.barred(ap.self) && !givenUp && ap.listsAgree(inTouch) {
		ap.dismissed = true
	}
	ap.dirty.view = true
}

func (ap *pilot) endDismissal() {
	if ap.dismissed && len(ap.order) > 1 && !ap.members[ap.self.id].Forgotten {
		ap.dismissed, ap.dirty.view = false, true
	}
}

// startsOver reports whether this node was forgotten in its absence. It may have missed changes of the shared state.
func (ap *pilot) startsOver() bool {
	return ap.cfg.Autopilot.Mode != AutopilotOff && ap.members[ap.self.id].Forgotten && !ap.dismissed
}

func (ap *pilot) isDismissed() bool { return ap.dismissed }

// dismiss keeps a node with the autopilot from rejoining after CLUSTER RESET.
func (ap *pilot) dismiss() { ap.dismissed = ap.cfg.Autopilot.Mode != AutopilotOff }
