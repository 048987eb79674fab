package cluster

import (
	"slices"
	"time"

	"clusternode/internal/autopilot"
	"clusternode/internal/region"
	"clusternode/slots"
)

// With cluster-autopilot, the Raft leader plans one step at a time and commits it to the cluster document
// (pilot_lead.go). The node that the step names checks it again and carries it out (pilot_step.go). pilot_form.go forms
// a new cluster, and pilot_regions.go has the rules for standby regions. docs/internals/autopilot.md has the reasoning.

// AutopilotMode is cluster-autopilot.
type AutopilotMode uint8

// The values are part of the bus protocol.
const (
	AutopilotOff     AutopilotMode = iota
	AutopilotOn                    // yes
	AutopilotJoin                  // as yes, but the node never founds a cluster
	AutopilotObserve               // steps are planned and reported, but not taken
)

// AutopilotConfig holds the directives of the autopilot.
type AutopilotConfig struct {
	Mode AutopilotMode
	// Shards, Replicas and Balance only initialize the document. With 0 shards, an existing cluster keeps its size.
	Shards, Replicas int
	Balance          autopilot.Balance
	AcceptDataLoss   bool // cluster-accept-data-loss
	// OpenBus means that clients need a password, but the bus has neither cluster-secret nor TLS.
	OpenBus bool
	// Machine names what the node runs on, if its address does not tell, as in a container.
	Machine string
}

// Usage is what the server tells the autopilot about itself.
type Usage struct {
	Empty                 bool // it has loaded its data, and has no keys
	UsedMemory, MaxMemory int64
	// Cache means that it has a maxmemory, and may evict nearly all of its keys.
	Cache bool
	// Compresses means that value-compression is on for it and its replicas.
	Compresses bool
	// CompressionSaving is how much higher UsedMemory would be without compression.
	CompressionSaving int64
}

// pilot is the part of Machine that runs the autopilot. Package autopilot plans its steps.
type pilot struct {
	*core
	pilotState

	host interface {
		AddSlots(now time.Duration, ranges []slots.Range) error
		Forget(now time.Duration, id string) error
		Replicate(now time.Duration, id string, empty bool) error
		becomeReplica(of *node)
		release()
		beginManualFailover(p *node, cause string)
		failingOver() bool
		hasOpenVote(n *node) bool
		dataWaitsFor() string
	}
	voters interface {
		mayPropose() bool
		proposeDocument(next *document)
		planAgain()
		startSoon()
		becomeOnlyVoter(pause string, regions region.Document, shared sharedRef)
		obstacle() string
	}
	sync interface {
		electable(p *node) bool
		mayReplace(candidate incarnation, p *node) bool
		mayLeave() bool
	}
	migration interface{ moving() bool }
}

// pilotState is a node's state for the autopilot, besides the document.
type pilotState struct {
	usage      Usage
	reportAt   time.Duration
	usageSlots int // how many slots it had when usage was measured
	seeds      seedState
	addresses  addressNotes
	recovery   voterRecovery
	dismissed  bool          // an operator has removed this node since it started: see pilot_rejoin.go
	wasReady   bool          // it has been ready since it started or joined
	goalAt     time.Duration // when the goal last changed, or this node started

	// About the document's step.
	began    time.Duration
	boots    [2]Boot       // of its nodes then
	actAt    time.Duration // when this node tries it next
	failure  string        // why it has failed, or ""
	failedAt time.Duration

	obstacle   string // what the leader's last plan waited for
	obstacleAt time.Duration

	costs      *slotCosts        // nil until a primary has reported some
	sizes      *[slots.Count]int // likewise, in bytes
	measuredAt time.Duration     // when this node last reported the sizes of its slots
	unevenAt   time.Duration
	moved      []movedSlots
	progress   scalingProgress

	waitsFor, notReady string // as the view has them
}

// setUsage implements Machine.SetUsage.
func (ap *pilot) setUsage(u Usage) {
	if ap.usageSlots != ap.self.owned { // the next migration waits for this report
		ap.reportAt = 0
	}
	ap.usage, ap.usageSlots = u, ap.self.owned
}

func (ap *pilot) tick() {
	if ap.cfg.Autopilot.Mode == AutopilotOff && !ap.doc.pilot.on {
		ap.describePilot("", "")
		return
	}
	ap.announceCondition()
	ap.addresses.note(ap.now, ap.order, ap.doc.pilot.former)
	ap.endDismissal()
	ap.tickFormation()
	ap.tickRecovery()
	ap.tickStep()
	ap.reportUsage()
	ap.describePilot(ap.pilotWaitsFor(), ap.whyNotReady())
	ap.wasReady = ap.wasReady || ap.notReady == ""
}

// announceCondition keeps the facts in this node's record that the planner needs and that rarely change.
func (ap *pilot) announceCondition() {
	r := ap.self.rec.pilot
	if ap.cfg.Autopilot.Mode == AutopilotOff {
		return
	}
	r.empty = ap.self.primary() && ap.self.owned == 0 && ap.usage.Empty && ap.doomed.Empty() && !ap.data.Loading
	current := ap.data.Synced && ap.data.FromPrimary && !ap.dataset.catchUp.behind(ap.data.Offset)
	r.synced = !ap.self.primary() && current && !ap.data.Loading && !ap.data.Diverged && !ap.data.Unsaved && !ap.dataset.foreign
	r.migrating = len(ap.importing)+len(ap.migrating) > 0 || ap.migration.moving()
	r.limited = ap.usage.MaxMemory > 0
	r.cache = ap.usage.Cache
	if ap.self.rolledBack() { // it can take no role
		r.empty, r.synced, r.migrating = false, false, true
	}
	if r != ap.self.rec.pilot {
		ap.self.rec.pilot, ap.dirty.record, ap.dirty.tellAll = r, true, true
	}
}

// documentChanged is called when the document has changed.
func (ap *pilot) documentChanged(old *document) {
	p := &ap.doc.pilot
	if p.paused != "" && old.pilot.paused == "" {
		ap.logf(LogWarning, "The autopilot is paused: %s", p.paused)
		ap.emitPilot("The autopilot is paused.", p.paused)
	}
	if g := &p.goal; p.on && !slices.Equal(appendGoal(nil, g), appendGoal(nil, &old.pilot.goal)) {
		ap.goalAt = ap.now
		ap.logf(LogNotice, "The autopilot keeps %s; retiring nodes: %q", g.Size(), g.Retiring)
	}
	if p.goal.Shards != old.pilot.goal.Shards { // a new shard may need slots that have just moved
		ap.moved = nil
	}
	if p.waitsFor != "" && p.waitsFor != old.pilot.waitsFor {
		ap.logf(LogNotice, "The autopilot is waiting for %s", p.waitsFor)
	}
	if p.serial == old.pilot.serial && ap.doc.gen == old.gen {
		return
	}
	ap.began, ap.actAt, ap.reportAt, ap.failure, ap.boots = ap.now, 0, 0, "", ap.stepBoots()
	if p.step.Kind == autopilot.None || p.observing {
		return
	}
	ap.logf(LogNotice, "Autopilot: %s %s", ap.describeStep(&p.step), p.step.Reason)
	ap.emitPilot(ap.describeStep(&p.step), p.step.Reason)
	if p.step.Kind == autopilot.Migrate {
		ap.moved = append(slices.DeleteFunc(ap.moved, func(o movedSlots) bool { return ap.now-o.at > movePause }), movedSlots{p.step.Slots, ap.now})
	}
	ap.tickStep()
}

// replacement returns the node that has replaced an unreachable one: the only connected member of its region with its name.
func (ap *pilot) replacement(n *node) (next *node) {
	if n.rec.HumanName == "" || ap.connected(n) {
		return nil
	}
	for _, o := range ap.order {
		if o.rec.HumanName == n.rec.HumanName && ap.connected(o) && autopilot.SameRegion(&n.rec.region, &o.rec.region) {
			if next != nil {
				return nil
			}
			next = o
		}
	}
	return next
}

func (d *document) retires(n *node) bool {
	retiring := d.pilot.goal.Retiring
	return slices.Contains(retiring, n.id) || slices.Contains(retiring, n.rec.HumanName)
}

// synced is autopilot.Node.Synced.
func (ap *pilot) synced(n *node) bool {
	if p := ap.nodes[n.rec.Primary]; p != nil && ap.doc.remote(n, p) { // it is in no in-sync set
		return n.rec.pilot.synced && n.rec.region.Synced
	}
	set := ap.setOf(n)
	return n.rec.pilot.synced && (!set.on() || !set.pending && set.members.has(n.incarnation()))
}

// setOf is the record with the in-sync set of a node's shard.
func (ap *pilot) setOf(n *node) *syncRecord {
	if p := ap.nodes[n.rec.Primary]; p != nil {
		return &p.rec.sync
	}
	return &n.rec.sync
}

// unwantedVoters are the nodes that get a vote only if there is no other.
func (ap *pilot) unwantedVoters() []string {
	ids := slices.Clone(ap.doc.excluded)
	if !ap.doc.piloted() {
		return ids
	}
	for _, n := range ap.order {
		if ap.doc.retires(n) || n.fail && ap.doc.votes(n.id) && ap.replacement(n) != nil {
			ids = append(ids, n.id)
		}
	}
	return ids
}

// restore restarts the timers of the saved step and goal, and notes the saved addresses.
func (ap *pilot) restore() {
	ap.began, ap.goalAt = ap.now, ap.now
	ap.addresses.note(ap.now, ap.order, ap.doc.pilot.former)
}

func (ap *pilot) reset() { ap.pilotState = pilotState{usage: ap.usage} }

// piloted reports whether the autopilot places the replicas, in place of replica migration.
func (d *document) piloted() bool {
	p := &d.pilot
	return p.on && p.paused == "" && !p.observing
}

// barred reports whether a node is about to be forgotten. It gets no vote, lease, slots or place in an in-sync set.
func (d *document) barred(n *node) bool {
	p := &d.pilot
	return p.step.Kind == autopilot.Forget && p.step.Node == n.id && !p.observing
}
