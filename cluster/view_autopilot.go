package cluster

import (
	"cmp"
	"fmt"

	"clusternode/internal/autopilot"
	"clusternode/internal/overview"
	"clusternode/internal/timeline"
)

// Autopilot describes the autopilot. Its slices must not be modified.
type Autopilot struct {
	// State is one of:
	//   - off
	//   - forming: this node has not joined or founded a cluster
	//   - starting: it has, but the autopilot does not run yet
	//   - working: a step is under way, or the next one is being planned
	//   - waiting: there is work that cannot be done now
	//   - idle: the cluster is as desired
	//   - paused
	//   - observing: Step is what it would do
	State string
	// Goal is that of the document, or of the directives before the autopilot runs.
	Goal autopilot.Goal
	// Step is the current step, and StepText a sentence that describes it. Serial identifies it.
	Step     autopilot.Step
	StepText string
	Serial   uint64
	// SlotsMoved of SlotsTotal is the progress of a change of the number of shards. Both are 0 if there is none.
	SlotsMoved, SlotsTotal int
	// WaitsFor completes "waiting for", and Paused says why the autopilot is paused. Either may be "".
	WaitsFor, Paused string
	// NotReady says why this node must not count as a working copy in a rolling restart, or is "".
	NotReady string
	// Forgotten reports whether this node knows that it was removed from the cluster.
	Forgotten bool
	// Dismissed reports whether an operator has removed or reset this node since it started. It then does not rejoin by itself.
	Dismissed bool
	// EvictsForStep reports whether this node is a cache, and the target of a migration in Step.
	EvictsForStep bool
	// Acts reports whether the autopilot runs, and is neither paused nor observing.
	Acts bool

	former formerAddresses
	// RecoversVoters reports whether the nodes may give up the unreachable voters by themselves. SetSeeds must be called regularly meanwhile.
	RecoversVoters bool
}

// Autopilot describes the autopilot.
func (v *View) Autopilot() *Autopilot { return &v.autopilot }

func (ap *pilot) view() Autopilot {
	p, c := &ap.doc.pilot, &ap.cfg.Autopilot
	a := Autopilot{
		Goal: p.goal, Step: p.step, StepText: ap.describeStep(&p.step), Serial: p.serial, WaitsFor: ap.waitsFor, Paused: p.paused,
		NotReady: ap.whyNotReady(), Forgotten: ap.members[ap.self.id].Forgotten, Dismissed: ap.dismissed,
		EvictsForStep:  ap.self.rec.pilot.cache && p.step.Kind == autopilot.Migrate && p.step.Target == ap.self.id && !p.observing,
		RecoversVoters: ap.recovering(), Acts: ap.doc.piloted(), former: p.former,
	}
	ap.notReady = a.NotReady
	if p.formed && !p.settled && !p.observing && (p.filling || ap.size != p.goal.Shards) {
		if ap.progress.rebase(ap.documentHash(), ap.order) {
			ap.progress.Update(new(ap.autopilotState(p)))
		}
	} else {
		ap.progress = scalingProgress{}
	}
	a.SlotsMoved, a.SlotsTotal = ap.progress.Moved, ap.progress.Total
	switch {
	case !p.on && c.Mode == AutopilotOff:
		a.State = "off"
	case !p.on:
		a.State, a.Goal = "starting", autopilot.Goal{Shards: c.Shards, Replicas: c.Replicas, Balance: c.Balance}
		if ap.unformed() {
			a.State = "forming"
		}
	case p.paused != "":
		a.State = "paused"
	case p.observing:
		a.State = "observing"
	case a.WaitsFor != "":
		a.State = "waiting"
	case p.settled:
		a.State = "idle"
	default:
		a.State = "working"
	}
	return a
}

// scalingProgress is the progress of a change of the number of shards, with a hash of what it was computed from.
type scalingProgress struct {
	autopilot.Progress
	basis uint64
}

// rebase notes the document's hash and the owners of slots, and reports whether they have changed. Only then is the
// planner's state worth building: it has 2 KiB per node, and most views of a large cluster have neither change.
func (p *scalingProgress) rebase(document uint64, nodes []*node) (changed bool) {
	basis := document
	for _, n := range nodes {
		if n.owner() {
			basis += hash64([]byte(n.id)) * uint64(n.owned)
		}
	}
	changed, p.basis = basis != p.basis, basis
	return changed
}

func (ap *pilot) describePilot(waitsFor, notReady string) {
	if waitsFor != ap.waitsFor && waitsFor != "" && !ap.doc.pilot.on {
		ap.logf(LogNotice, "The autopilot is waiting for %s", waitsFor)
	}
	if waitsFor != ap.waitsFor || notReady != ap.notReady {
		ap.waitsFor, ap.notReady, ap.dirty.view = waitsFor, notReady, true
	}
}

func (ap *pilot) pilotWaitsFor() string {
	if why := ap.host.dataWaitsFor(); why != "" {
		return why
	}
	p := &ap.doc.pilot
	switch {
	case ap.dismissed:
		return waitsForReadmission
	case ap.startsOver():
		return "this node to join again with a new ID, as the cluster has forgotten it"
	case ap.unformed():
		return cmp.Or(ap.formationObstacle(), "node "+ap.describe(cmp.Or(ap.founder(), ap.self).id)+" to found the cluster")
	case !p.on:
		return cmp.Or(ap.settingsObstacle(), ap.voters.obstacle(), "the voters to start")
	case ap.recovering():
		return ap.recoveryWaitsFor()
	case !ap.listsAgree((*node).reachable) || ap.doc.joint() || ap.members[ap.self.id].Forgotten:
		return ap.voters.obstacle()
	case p.step.Kind == autopilot.Assign:
		return ap.absentMember(func(n *node) bool { return n.id == p.step.Node })
	case p.settled: // the document says so until a leader has noticed, and the missing voter may have been the leader
		return ap.absentMember(func(n *node) bool { return ap.doc.votes(n.id) })
	}
	return p.waitsFor
}

// describeStep returns a sentence, or "" if there is no step.
func (ap *pilot) describeStep(step *autopilot.Step) string {
	n, target := ap.eventName(step.Node), ap.eventName(step.Target)
	switch step.Kind {
	case autopilot.None:
		return ""
	case autopilot.Replicate:
		return fmt.Sprintf("Making %s a replica of %s.", n, target)
	case autopilot.Release:
		return fmt.Sprintf("Making replica %s a spare.", n)
	case autopilot.Failover:
		return fmt.Sprintf("Promoting %s in place of %s.", n, target)
	case autopilot.Assign:
		return fmt.Sprintf("Assigning %d slots to %s.", step.Slots.Len(), n)
	case autopilot.Migrate:
		return fmt.Sprintf("Migrating %d slots from %s to %s.", step.Slots.Len(), n, target)
	case autopilot.Forget:
		return fmt.Sprintf("Forgetting node %s.", step.Node)
	case autopilot.Revive:
		return fmt.Sprintf("Promoting %s, which has no data, in place of %s.", n, target)
	}
	return fmt.Sprintf("Step %d of a newer release.", step.Kind)
}

func (ap *pilot) emitPilot(text, cause string) {
	d := &ap.doc
	about := cmp.Or(ap.nodes[d.pilot.step.Node], ap.nodes[d.voters[0].node], ap.self)
	ap.emit(overview.EventAutopilot, about, eventID("autopilot %x %d %t", d.gen, d.pilot.serial, d.pilot.paused != ""), timeline.Observed, text, cause)
}
