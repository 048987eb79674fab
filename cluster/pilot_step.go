package cluster

import (
	"errors"
	"slices"

	"clusternode/internal/autopilot"
)

// A step may reach its node late, or more than once. The node therefore checks it against what it knows, and uses the
// code of the CLUSTER commands, which protects leases and in-sync sets.

// errNotYet makes a node try its step again.
const errNotYet = Error("not yet")

func (ap *pilot) tickStep() {
	p := &ap.doc.pilot
	if p.step.Kind == autopilot.None || p.observing || ap.now < ap.actAt {
		return
	}
	ap.actAt = ap.now + repeatVoters
	switch n := ap.nodes[p.step.Node]; {
	case p.step.Kind == autopilot.Forget:
		if n != nil && ap.doc.votes(ap.self.id) && n.fail && ap.dispensable(n) {
			ap.tellLeader(&pilotMessage{step: pilotBarred, number: p.serial})
		}
	case n != ap.self || !ap.mayAct():
	case ap.failure != "":
		ap.tellLeader(&pilotMessage{step: pilotFailed, number: p.serial, text: ap.failure})
	default:
		if err := ap.takeStep(&p.step); err != nil && !errors.Is(err, errNotYet) && !errors.Is(err, ErrInSync) {
			ap.failStep(err.Error())
		}
	}
}

// mayAct reports whether a majority of the voters has answered since this node started, and has the same round. A node
// that returns with an old step first learns whether it still holds.
func (ap *pilot) mayAct() bool {
	if ap.self.rolledBack() || ap.self.rec.directory.refuses {
		return false
	}
	current := func(n *node) bool {
		return n == ap.self || n.answered > ap.confirm && ap.now-n.answered < ap.cfg.NodeTimeout && n.mismatch == 0
	}
	return ap.cfg.Autopilot.Mode != AutopilotOff && ap.dataset.known && !ap.data.Loading && !ap.members[ap.self.id].Forgotten && ap.listsAgree(current)
}

func (ap *pilot) failStep(why string) {
	if ap.failure == "" {
		ap.logf(LogWarning, "An autopilot step failed: %s", oneLine(why))
		ap.failure, ap.failedAt, ap.actAt = oneLine(why), ap.now, 0
	}
}

// stepFailed implements Machine.StepFailed.
func (ap *pilot) stepFailed(serial uint64, why string) {
	if serial == ap.doc.pilot.serial {
		ap.failStep(why)
	}
}

// takeStep carries out a step of this node. The server starts migrations.
func (ap *pilot) takeStep(step *autopilot.Step) error {
	target := ap.nodes[step.Target]
	if ap.stepDone(step) || step.Target != "" && (target == nil || !target.primary()) {
		return nil
	}
	if stepYields(step, ap.regionState()) {
		return errNotYet
	}
	switch step.Kind {
	case autopilot.Replicate:
		if ap.deposedInShard(target) { // this node may already follow the successor
			return errNotYet
		}
		if ap.missedFailover(target) {
			ap.host.becomeReplica(target)
			return nil
		}
		if ap.announceCondition(); !ap.canLeaveRole() {
			return errNotYet
		}
		return ap.host.Replicate(ap.now, target.id, ap.usage.Empty)
	case autopilot.Release:
		if !ap.importAbandoned() && (!ap.canLeaveRole() || !ap.sync.mayLeave()) {
			return errNotYet
		}
		ap.host.release()
	case autopilot.Failover:
		if ap.self.rec.Primary != target.id || ap.host.failingOver() || !ap.self.rec.pilot.synced || !ap.connected(target) || !ap.sync.electable(target) {
			return errNotYet
		}
		if ap.indexesBehind(target) {
			return errNotYet
		}
		ap.host.beginManualFailover(target, causeAutopilot)
	case autopilot.Assign:
		if ap.doc.pilot.formed || !ap.self.primary() {
			return errNotYet
		}
		ap.dirty.tellAll = true
		return ap.host.AddSlots(ap.now, slices.Collect(step.Slots.Ranges()))
	}
	return nil
}

// deposedInShard reports whether a failed primary has no slots, and another node of its shard has.
func (ap *pilot) deposedInShard(p *node) bool {
	return p.owned == 0 && p.fail && slices.ContainsFunc(ap.order, func(n *node) bool { return n.owner() && n.rec.Shard == p.rec.Shard })
}

// missedFailover reports whether this replica still follows the failed primary whose place the target has taken.
func (ap *pilot) missedFailover(target *node) bool {
	p := ap.nodes[ap.self.rec.Primary]
	return p != nil && ap.deposedInShard(p) && target.rec.Shard == p.rec.Shard && target.serving > ap.began
}

// canLeaveRole reports whether this node's data is dispensable. Its primary and a remaining replica of its region must
// have answered since the step began, because a node that died a moment ago still counts as working.
func (ap *pilot) canLeaveRole() bool {
	p := ap.nodes[ap.self.rec.Primary]
	switch {
	case ap.self.primary():
		follows := func(n *node) bool { return n.rec.Primary == ap.self.id && (ap.connected(n) || !ap.doc.standby(n)) }
		return ap.self.rec.pilot.empty && ap.self.rec.Incoming.Empty() && !slices.ContainsFunc(ap.order, follows)
	case p == nil || !p.primary(): // it is about to follow another node
		return false
	case p.owned == 0 && p.rec.Claims.Empty() && p.rec.Incoming.Empty():
		return true
	}
	stays := func(n *node) bool {
		sibling := n != ap.self && n.rec.Primary == p.id && ap.doc.countTogether(n, ap.self)
		complete := n.rec.pilot.synced && (ap.doc.remote(n, p) || ap.sync.mayReplace(n.incarnation(), p))
		return sibling && n.answered > ap.began && complete && !n.rec.sync.leaving
	}
	return p.answered > ap.began && p.serving > ap.began && (ap.doc.neededCopies(ap.self, ap.order) == 0 || slices.ContainsFunc(ap.order, stays))
}

// importAbandoned reports whether this replica's primary has failed before it got its first slots. It cannot release its
// replicas, and they have nothing to take over. Had the migration succeeded, a majority of the voters would know, and
// while it can still succeed, the source is migrating.
func (ap *pilot) importAbandoned() bool {
	p := ap.nodes[ap.self.rec.Primary]
	agrees := func(n *node) bool { return n == ap.self || n.answered > ap.began && n.mismatch == 0 }
	if p == nil || !p.primary() || !p.fail || p.owned > 0 || !ap.listsAgree(agrees) {
		return false
	}
	wanted := p.rec.Incoming
	wanted.Union(&p.rec.Claims)
	for s := range wanted.All() {
		o := ap.bound[s]
		if o == nil || o.rec.Shard == p.rec.Shard || !agrees(o) || !o.claims(s) || o.rec.pilot.migrating {
			return false
		}
	}
	return true
}

// revives reports whether this replica may stand for election without data.
func (ap *pilot) revives(p *node) bool {
	step := &ap.doc.pilot.step
	return step.Kind == autopilot.Revive && step.Node == ap.self.id && step.Target == p.id && ap.doc.piloted() && ap.cfg.Autopilot.AcceptDataLoss && ap.mayAct() && !stepYields(step, ap.regionState())
}

// dispensable reports whether this node knows of nothing that depends on another.
func (ap *pilot) dispensable(n *node) bool {
	return n.owned == 0 && !ap.doc.group().has(n.id) && !ap.needed(n)
}

// needed reports whether a node may have been elected, or is in the in-sync set of a shard with slots.
func (ap *pilot) needed(n *node) bool {
	return ap.host.hasOpenVote(n) || slices.ContainsFunc(ap.order, func(o *node) bool {
		return o.owner() && (o.rec.sync.members.hasID(n.id) || o.rec.sync.former.hasID(n.id))
	})
}
