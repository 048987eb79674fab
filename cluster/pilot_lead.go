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

// nextPilot is the change of the autopilot's part that the leader proposes next, or nil.
func (m *Machine) nextPilot() *document {
	next := m.doc.next()
	p := &next.pilot
	switch {
	case !p.on && (!m.pilotWantsVoters() || m.settingsObstacle() != ""):
		return nil
	case !p.on:
		if *p = m.firstPilot(); p.goal.Shards == 0 {
			return nil
		}
	case !slices.ContainsFunc(m.order, func(n *node) bool {
		return n.rec.pilot.Mode != AutopilotOff || !m.connected(n) || n != m.self && n.raw == nil
	}):
		*p = pilotDocument{}
	default:
		m.advancePilot(p)
	}
	if slices.Equal(p.append(nil), m.doc.pilot.append(nil)) && p.filling == m.doc.pilot.filling {
		return nil
	}
	return next
}

// firstPilot initializes the document from the directives, or from the size of an existing cluster.
func (m *Machine) firstPilot() pilotDocument {
	c := &m.cfg.Autopilot
	p := pilotDocument{on: true, formed: m.assigned > 0, serial: m.doc.version, goal: autopilot.Goal{Shards: c.Shards, Replicas: c.Replicas, Balance: c.Balance}}
	if c.Shards == 0 {
		replicas := map[string]int{}
		p.goal.Shards, p.goal.Replicas = m.size, 0
		for _, n := range m.order {
			if o := m.nodes[n.rec.Primary]; o != nil && o.owner() {
				replicas[o.id]++
				p.goal.Replicas = min(max(p.goal.Replicas, replicas[o.id]), autopilot.MaxReplicas)
			}
		}
	}
	return p
}

func (m *Machine) advancePilot(p *pilotDocument) {
	p.formed = p.formed || m.assigned == slots.Count
	p.filling = p.filling || p.formed && m.size < p.goal.Shards
	if p.step.Kind != autopilot.None && !p.observing && !m.endStep(p) {
		return
	}
	p.goal.Retiring = slices.DeleteFunc(slices.Clone(p.goal.Retiring), func(name string) bool {
		present := slices.ContainsFunc(m.order, func(n *node) bool { return n.id == name || n.rec.HumanName == name })
		return !present && (ValidID(name) || m.now-m.pilot.goalAt > retirePause)
	})
	plan := autopilot.Plan{WaitsFor: m.memberObstacle(m.connected)}
	if plan.WaitsFor == "" && p.paused == "" {
		state := m.autopilotState(p)
		m.trackUneven(&state)
		plan = m.awaitDisks(autopilot.Next(&state))
	}
	observing := slices.ContainsFunc(m.order, func(n *node) bool { return n.rec.pilot.Mode == AutopilotObserve })
	if plan.Step != p.step || observing != p.observing || plan.Step.Kind != autopilot.None && !observing {
		p.serial++
	}
	if s := &m.pilot; plan.WaitsFor != s.obstacle {
		s.obstacle, s.obstacleAt = plan.WaitsFor, m.now
	}
	if p.step, p.observing = plan.Step, observing; plan.WaitsFor == "" || m.now-m.pilot.obstacleAt >= briefWait {
		p.waitsFor = plan.WaitsFor
	}
	p.settled = plan == autopilot.Plan{} && p.paused == ""
	p.filling = p.filling && !p.settled
}

// awaitDisks holds a step back while one of its nodes cannot save nodes.conf. It would fail until the autopilot pauses.
func (m *Machine) awaitDisks(plan autopilot.Plan) autopilot.Plan {
	needed := []string{plan.Step.Node}
	if plan.Step.Kind == autopilot.Migrate { // other targets, such as a primary that gets a replica, need no disk
		needed = append(needed, plan.Step.Target)
	}
	for _, id := range needed {
		if n := m.nodes[id]; n != nil && n.diskFailedAt != 0 && m.connected(n) {
			return autopilot.Plan{WaitsFor: "node " + m.describe(id) + " to save its cluster configuration: free or repair its disk"}
		}
	}
	return plan
}

// endStep reports whether the current step is over, and counts it if it has failed.
func (m *Machine) endStep(p *pilotDocument) bool {
	step, s := &p.step, &m.pilot
	if step.Kind == autopilot.Forget {
		m.forgetBarred()
	}
	timed := step.Kind != autopilot.Migrate && step.Kind != autopilot.Assign
	if s.failure == "" && timed && m.now-s.began > m.cfg.stepLimit() {
		s.failure, s.failedAt = "it did not complete in time", m.now
	}
	switch {
	case m.stepDone(step):
		p.failures = 0
	case m.stepMoot(step):
	// A failure may be the first sign of a crash, which does not count.
	case s.failure == "" || m.now-s.failedAt < 3*m.cfg.patience()/2:
		return false
	case p.failures+1 < maxFailures:
		p.failures++
	default:
		p.failures, p.paused = 0, fmt.Sprintf("%d steps failed in a row. The last was: %s The cause: %s.", maxFailures, m.describeStep(step), strings.TrimRight(s.failure, "."))
	}
	return true
}

// stepDone reports whether this node sees the result of a step.
func (m *Machine) stepDone(step *autopilot.Step) bool {
	n, target := m.nodes[step.Node], m.nodes[step.Target]
	switch step.Kind {
	case autopilot.Forget:
		return n == nil
	case autopilot.Assign:
		for s := range step.Slots.All() {
			if m.bound[s] == nil {
				return false
			}
		}
		return true
	case autopilot.Migrate:
		for s := range step.Slots.All() {
			if o := m.bound[s]; o == nil || target == nil || o.rec.Shard != target.rec.Shard || o.claimsProvisionally(s) {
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
func (m *Machine) stepMoot(step *autopilot.Step) bool {
	n, target := m.nodes[step.Node], m.nodes[step.Target]
	switch {
	case n == nil || step.Target != "" && (target == nil || !target.primary()):
		return true
	case step.Kind == autopilot.Forget:
		return !n.fail || !m.dispensable(n)
	case step.Kind == autopilot.Assign: // it may have claimed the slots, so only its replacement ends the step
		return !n.primary() || n.fail && m.replacement(n) != nil
	case !n.reachable() || m.stepBoots() != m.pilot.boots:
		return true
	case step.Kind == autopilot.Revive:
		return !target.fail
	case step.Kind == autopilot.Migrate && !n.primary():
		return true
	}
	return target != nil && !target.reachable() && !m.acceptsLoss()
}

func (m *Machine) stepBoots() (boots [2]Boot) {
	for i, id := range []string{m.doc.pilot.step.Node, m.doc.pilot.step.Target} {
		if n := m.nodes[id]; n != nil {
			boots[i] = m.bootOf(n)
		}
	}
	return boots
}

// acceptsLoss reports whether every connected member has cluster-accept-data-loss.
func (m *Machine) acceptsLoss() bool {
	return !slices.ContainsFunc(m.order, func(n *node) bool { return m.connected(n) && !n.rec.pilot.AcceptDataLoss })
}

// forgetBarred forgets the step's node once a majority of the voters has barred it and found it dispensable.
func (m *Machine) forgetBarred() {
	p := &m.doc.pilot
	if n := m.nodes[p.step.Node]; n != nil && m.dispensable(n) && m.listsAgree(func(o *node) bool { return o.barredIn == m.doc.gen.id+p.serial }) {
		if err := m.Forget(m.now, n.id); err != nil {
			m.failStep(err.Error())
		}
	}
}

// AutopilotState returns the input of the planner, as this node knows it. Only voters know memory and load.
func (m *Machine) AutopilotState(now time.Duration) autopilot.State {
	m.at(now)
	return m.autopilotState(&m.doc.pilot)
}

func (m *Machine) autopilotState(p *pilotDocument) autopilot.State {
	s := autopilot.State{Goal: p.goal, Formed: p.formed, Filling: p.filling, AcceptDataLoss: m.acceptsLoss(), Costs: m.currentCosts(), Nodes: make([]autopilot.Node, len(m.order))}
	s.Voters = m.doc.wanted
	s.Sizes = m.pilot.sizes
	group := m.doc.group()
	for i, n := range m.order {
		r, set := &n.rec, m.setOf(n)
		s.Nodes[i] = autopilot.Node{
			ID: n.id, Name: r.HumanName, Zone: r.Zone, Host: r.Host, Shard: r.Shard, Primary: r.Primary, Slots: n.slots,
			Witness: r.witness, Voter: group.has(n.id), Needed: n.fail && m.needed(n), Reachable: m.connected(n) && r.pilot.Mode != AutopilotOff,
			Synced: m.synced(n), Recovering: n.owner() && set.on() && !set.members.has(n.incarnation()),
			Synchronous: set.on(), Empty: r.pilot.empty, Migrating: r.pilot.migrating || !r.Incoming.Empty(),
		}
		m.describeMemory(n, &s.Nodes[i])
		if n.fail {
			s.Nodes[i].FailedFor = max(m.now-n.failAt, 1)
		}
	}
	for i := range m.pilot.moved {
		if o := &m.pilot.moved[i]; m.now-o.at <= movePause {
			s.Moved.Union(&o.slots)
		}
	}
	return s
}
