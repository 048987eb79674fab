package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/autopilot"
	"clusternode/slots"
)

const (
	// maxFailures is how many steps may fail in a row before the autopilot pauses.
	maxFailures = 3
	// briefWait is how long the autopilot waits before it says so. Most waits are for news of the last step.
	briefWait = time.Second
	// retirePause is how long a name stays retiring without a node, which may only be restarting.
	retirePause = time.Hour
	// movePause is how long a slot stays where it has moved, when slots are balanced by memory or load.
	movePause = time.Hour
)

type movedSlots struct {
	slots slots.Set
	at    time.Duration
}

// stepLimit is how long a step may take, except for the two that have no limit.
func (c *Config) stepLimit() time.Duration { return max(4*c.NodeTimeout, 30*time.Second) }

// nextDocument is the change of the autopilot's part that the leader proposes next, or nil.
func (ap *pilot) nextDocument() *document {
	next := ap.doc.next()
	p := &next.pilot
	switch {
	case !p.on && (!ap.wantsVoters() || ap.settingsObstacle() != ""):
		return nil
	case !p.on:
		if *p = ap.firstPilot(); p.goal.Shards == 0 {
			return nil
		}
	case !slices.ContainsFunc(ap.order, func(n *node) bool {
		return n.rec.pilot.Mode != AutopilotOff || !ap.connected(n) || n != ap.self && n.raw == nil
	}):
		*p = pilotDocument{}
	default:
		ap.advancePilot(p)
	}
	if old := &ap.doc.pilot; slices.Equal(p.append(nil), old.append(nil)) && p.filling == old.filling &&
		slices.Equal(p.former, old.former) {
		return nil
	}
	return next
}

// firstPilot initializes the document from the directives, or from the size of an existing cluster.
func (ap *pilot) firstPilot() pilotDocument {
	c := &ap.cfg.Autopilot
	p := pilotDocument{on: true, formed: ap.assigned > 0, serial: ap.doc.version, goal: autopilot.Goal{Shards: c.Shards, Replicas: c.Replicas, Balance: c.Balance}}
	if c.Shards == 0 {
		replicas := map[string]int{}
		p.goal.Shards, p.goal.Replicas = ap.size, 0
		for _, n := range ap.order {
			if o := ap.nodes[n.rec.Primary]; o != nil && o.owner() && ap.doc.countTogether(n, o) {
				replicas[o.id]++
				p.goal.Replicas = min(max(p.goal.Replicas, replicas[o.id]), autopilot.MaxReplicas)
			}
		}
	}
	return p
}

func (ap *pilot) advancePilot(p *pilotDocument) {
	p.formed = p.formed || ap.assigned == slots.Count
	p.former = p.former.with(ap.addresses.gone)
	p.filling = p.filling || p.formed && ap.size < p.goal.Shards
	if p.step.Kind != autopilot.None && !p.observing && !ap.endStep(p) {
		return
	}
	p.goal.Retiring = slices.DeleteFunc(slices.Clone(p.goal.Retiring), func(name string) bool {
		present := slices.ContainsFunc(ap.order, func(n *node) bool { return n.id == name || n.rec.HumanName == name })
		return !present && (ValidID(name) || ap.now-ap.goalAt > retirePause)
	})
	plan := autopilot.Plan{WaitsFor: ap.memberObstacle(ap.connected)}
	if plan.WaitsFor == "" && p.paused == "" {
		state := ap.autopilotState(p)
		p.goal.Retiring = state.StillRetiring()
		ap.trackUneven(&state)
		plan = ap.awaitIndexes(ap.awaitDisks(autopilot.Next(&state)))
	}
	observing := slices.ContainsFunc(ap.order, func(n *node) bool { return n.rec.pilot.Mode == AutopilotObserve })
	if plan.Step != p.step || observing != p.observing || plan.Step.Kind != autopilot.None && !observing {
		p.serial++
	}
	if plan.WaitsFor != ap.obstacle {
		ap.obstacle, ap.obstacleAt = plan.WaitsFor, ap.now
	}
	if p.step, p.observing = plan.Step, observing; plan.WaitsFor == "" || ap.now-ap.obstacleAt >= briefWait {
		p.waitsFor = plan.WaitsFor
	}
	p.settled = plan == autopilot.Plan{} && p.paused == ""
	p.filling = p.filling && !p.settled
}

// awaitDisks holds a step back while one of its nodes cannot save nodes.conf. It would fail until the autopilot pauses.
func (ap *pilot) awaitDisks(plan autopilot.Plan) autopilot.Plan {
	needed := []string{plan.Step.Node}
	if plan.Step.Kind == autopilot.Migrate { // other targets, such as a primary that gets a replica, need no disk
		needed = append(needed, plan.Step.Target)
	}
	for _, id := range needed {
		if n := ap.nodes[id]; n != nil && n.diskFailedAt != 0 && ap.connected(n) {
			return autopilot.Plan{WaitsFor: "node " + ap.describe(id) + " to save its cluster configuration: free or repair its disk"}
		}
	}
	return plan
}

// awaitIndexes holds a failover back while the replica builds search indexes, which may take longer than a step.
func (ap *pilot) awaitIndexes(plan autopilot.Plan) autopilot.Plan {
	if ap.lacksIndexes(&plan.Step) {
		return autopilot.Plan{WaitsFor: "node " + ap.describe(plan.Step.Node) + " to build its search indexes"}
	}
	return plan
}

func (ap *pilot) lacksIndexes(step *autopilot.Step) bool {
	n, target := ap.nodes[step.Node], ap.nodes[step.Target]
	return step.Kind == autopilot.Failover && n != nil && target != nil && n.rec.indexes.Behind(target.rec.indexes)
}

// endStep reports whether the current step is over, and counts it if it has failed.
func (ap *pilot) endStep(p *pilotDocument) bool {
	step := &p.step
	if step.Kind == autopilot.Forget {
		ap.forgetBarred()
	}
	timed := step.Kind != autopilot.Migrate && step.Kind != autopilot.Assign
	if ap.failure == "" && timed && ap.now-ap.began > ap.cfg.stepLimit() {
		ap.failure, ap.failedAt = "it did not complete in time", ap.now
	}
	switch {
	case ap.stepDone(step):
		p.failures = 0
	case ap.stepMoot(step):
	// A failure may be the first sign of a crash, which does not count.
	case ap.failure == "" || ap.now-ap.failedAt < 3*ap.cfg.patience()/2:
		return false
	case p.failures+1 < maxFailures:
		p.failures++
	default:
		p.failures, p.paused = 0, fmt.Sprintf("%d steps failed in a row. The last was: %s The cause: %s.", maxFailures, ap.describeStep(step), strings.TrimRight(ap.failure, "."))
	}
	return true
}

// stepDone reports whether this node sees the result of a step.
func (ap *pilot) stepDone(step *autopilot.Step) bool {
	n, target := ap.nodes[step.Node], ap.nodes[step.Target]
	switch step.Kind {
	case autopilot.Forget:
		return n == nil
	case autopilot.Assign:
		for s := range step.Slots.All() {
			if ap.bound[s] == nil {
				return false
			}
		}
		return true
	case autopilot.Migrate:
		for s := range step.Slots.All() {
			if o := ap.bound[s]; o == nil || target == nil || o.rec.Shard != target.rec.Shard || o.claimsProvisionally(s) {
				return false
			}
		}
		return true
	case autopilot.Replicate:
		return n != nil && n.rec.Primary == step.Target
	case autopilot.Release, autopilot.Failover, autopilot.Revive:
		return n != nil && n.primary()
	}
	return false
}

// stepMoot reports whether the cluster has changed so that a step has to be planned again.
func (ap *pilot) stepMoot(step *autopilot.Step) bool {
	n, target := ap.nodes[step.Node], ap.nodes[step.Target]
	switch {
	case n == nil || step.Target != "" && (target == nil || !target.primary()):
		return true
	case stepYields(step, ap.regionState()):
		return true
	case step.Kind == autopilot.Forget:
		return !n.fail || !ap.dispensable(n)
	case step.Kind == autopilot.Assign: // it may have claimed the slots, so only its replacement ends the step
		return !n.primary() || n.fail && ap.replacement(n) != nil
	case !n.reachable() || ap.stepBoots() != ap.boots || ap.lacksIndexes(step):
		return true
	case step.Kind == autopilot.Revive:
		return !target.fail
	case step.Kind == autopilot.Migrate && !n.primary():
		return true
	}
	return target != nil && !target.reachable() && !ap.acceptsLoss()
}

func (ap *pilot) stepBoots() (boots [2]Boot) {
	for i, id := range []string{ap.doc.pilot.step.Node, ap.doc.pilot.step.Target} {
		if n := ap.nodes[id]; n != nil {
			boots[i] = ap.bootOf(n)
		}
	}
	return boots
}

// acceptsLoss reports whether every connected member has cluster-accept-data-loss.
func (ap *pilot) acceptsLoss() bool {
	return !slices.ContainsFunc(ap.order, func(n *node) bool { return ap.connected(n) && !n.rec.pilot.AcceptDataLoss })
}

// forgetBarred forgets the step's node once a majority of the voters has barred it and found it dispensable.
func (ap *pilot) forgetBarred() {
	p := &ap.doc.pilot
	if n := ap.nodes[p.step.Node]; n != nil && ap.dispensable(n) && ap.listsAgree(func(o *node) bool { return o.barredIn == ap.doc.gen.id+p.serial }) {
		if err := ap.host.Forget(ap.now, n.id); err != nil {
			ap.failStep(err.Error())
		}
	}
}

func (ap *pilot) autopilotState(p *pilotDocument) autopilot.State {
	s := autopilot.State{Goal: p.goal, Formed: p.formed, Filling: p.filling, AcceptDataLoss: ap.acceptsLoss(), Costs: ap.currentCosts(), Nodes: make([]autopilot.Node, len(ap.order))}
	s.Voters = min(ap.doc.wanted, minVoters)
	s.Sizes = ap.sizes
	s.Regions = plannerRegions(ap.regionState(), ap.self.id)
	group := ap.doc.group()
	for i, n := range ap.order {
		r, set := &n.rec, ap.setOf(n)
		s.Nodes[i] = autopilot.Node{
			ID: n.id, Name: r.HumanName, Zone: r.Zone, Region: r.region, Host: r.place(), Shard: r.Shard,
			Primary: r.Primary, Slots: n.slots,
			Witness: r.witness, Voter: group.has(n.id), Needed: n.fail && ap.needed(n), Reachable: ap.connected(n) && r.pilot.Mode != AutopilotOff,
			Synced: ap.synced(n), Recovering: n.owner() && set.on() && !set.members.has(n.incarnation()),
			Synchronous: set.on(), Empty: r.pilot.empty, Migrating: r.pilot.migrating || !r.Incoming.Empty(),
			Impairment: n.impairment(), Mismatch: n.copy.differs,
		}
		ap.describeMemory(n, &s.Nodes[i])
		if n.fail {
			s.Nodes[i].FailedFor = max(ap.now-n.failAt, 1)
		}
		s.Nodes[i].JoinedAt, s.Nodes[i].HeardAt = n.metAt, n.answered
	}
	for i := range ap.moved {
		if o := &ap.moved[i]; ap.now-o.at <= movePause {
			s.Moved.Union(&o.slots)
		}
	}
	return s
}
