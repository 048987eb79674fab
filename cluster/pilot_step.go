package cluster

import (
	"errors"
	"slices"
	"time"

	"clusternode/internal/autopilot"
)

// A step may reach its node late, or more than once. The node therefore checks it against what it knows, and uses the
// code of the CLUSTER commands, which protects leases and in-sync sets.

// errNotYet makes a node try its step again.
const errNotYet = Error("not yet")

func (m *Machine) tickStep() {
	p, s := &m.doc.pilot, &m.pilot
	if p.step.Kind == autopilot.None || p.observing || m.now < s.actAt {
		return
	}
	s.actAt = m.now + repeatVoters
	switch n := m.nodes[p.step.Node]; {
	case p.step.Kind == autopilot.Forget:
		if n != nil && m.doc.votes(m.self.id) && n.fail && m.dispensable(n) {
			m.tellLeader(&pilotMessage{step: pilotBarred, number: p.serial})
		}
	case n != m.self || !m.mayAct():
	case s.failure != "":
		m.tellLeader(&pilotMessage{step: pilotFailed, number: p.serial, text: s.failure})
	default:
		if err := m.takeStep(&p.step); err != nil && !errors.Is(err, errNotYet) && !errors.Is(err, ErrInSync) {
			m.failStep(err.Error())
		}
	}
}

// mayAct reports whether a majority of the voters has answered since this node started, and has the same round. A node
// that returns with an old step first learns whether it still holds.
func (m *Machine) mayAct() bool {
	if m.self.rolledBack() || m.self.rec.directory.refuses {
		return false
	}
	current := func(n *node) bool {
		return n == m.self || n.answered > m.confirm && m.now-n.answered < m.cfg.NodeTimeout && n.mismatch == 0
	}
	return m.cfg.Autopilot.Mode != AutopilotOff && m.dataKnown && !m.data.Loading && !m.members[m.self.id].Forgotten && m.listsAgree(current)
}

func (m *Machine) failStep(why string) {
	if s := &m.pilot; s.failure == "" {
		m.logf(LogWarning, "An autopilot step failed: %s", oneLine(why))
		s.failure, s.failedAt, s.actAt = oneLine(why), m.now, 0
	}
}

// StepFailed reports that the server could not carry out the migration of Autopilot.Step.
func (m *Machine) StepFailed(now time.Duration, serial uint64, why string) {
	m.at(now)
	if serial == m.doc.pilot.serial {
		m.failStep(why)
	}
}

// takeStep carries out a step of this node. The server starts migrations.
func (m *Machine) takeStep(step *autopilot.Step) error {
	target := m.nodes[step.Target]
	if m.stepDone(step) || step.Target != "" && (target == nil || !target.primary()) {
		return nil
	}
	switch step.Kind {
	case autopilot.Replicate:
		if m.deposedInShard(target) { // this node may already follow the successor
			return errNotYet
		}
		if m.missedFailover(target) {
			m.becomeReplica(target)
			return nil
		}
		if m.announceCondition(); !m.canLeaveRole() {
			return errNotYet
		}
		return m.Replicate(m.now, target.id, m.pilot.usage.Empty)
	case autopilot.Release:
		if !m.importAbandoned() && (!m.canLeaveRole() || !m.mayLeave()) {
			return errNotYet
		}
		m.release()
	case autopilot.Failover:
		if m.self.rec.Primary != target.id || m.manual.stage != manualNone || !m.self.rec.pilot.synced || !m.connected(target) || !m.electable(target) {
			return errNotYet
		}
		m.beginManualFailover(target, "The autopilot requested it.")
	case autopilot.Assign:
		if m.doc.pilot.formed || !m.self.primary() {
			return errNotYet
		}
		m.shout = true
		return m.AddSlots(m.now, slices.Collect(step.Slots.Ranges()))
	}
	return nil
}

// deposedInShard reports whether a failed primary has no slots, and another node of its shard has.
func (m *Machine) deposedInShard(p *node) bool {
	return p.owned == 0 && p.fail && slices.ContainsFunc(m.order, func(n *node) bool { return n.owner() && n.rec.Shard == p.rec.Shard })
}

// missedFailover reports whether this replica still follows the failed primary whose place the target has taken.
func (m *Machine) missedFailover(target *node) bool {
	p := m.nodes[m.self.rec.Primary]
	return p != nil && m.deposedInShard(p) && target.rec.Shard == p.rec.Shard && target.serving > m.pilot.began
}

// canLeaveRole reports whether this node's data is dispensable. Its primary and a remaining replica must have answered
// since the step began, because a node that died a moment ago still counts as working.
func (m *Machine) canLeaveRole() bool {
	p := m.nodes[m.self.rec.Primary]
	switch {
	case m.self.primary():
		return m.self.rec.pilot.empty && m.self.rec.Incoming.Empty() && !m.hasReplica(m.self)
	case p == nil || !p.primary(): // it is about to follow another node
		return false
	case p.owned == 0 && p.rec.Claims.Empty() && p.rec.Incoming.Empty():
		return true
	}
	stays := func(n *node) bool {
		return n != m.self && n.rec.Primary == p.id && n.answered > m.pilot.began && n.rec.pilot.synced && m.mayReplace(n.incarnation(), p) && !n.rec.sync.leaving
	}
	return p.answered > m.pilot.began && p.serving > m.pilot.began && (m.doc.pilot.goal.Replicas == 0 || slices.ContainsFunc(m.order, stays))
}

// importAbandoned reports whether this replica's primary has failed before it got its first slots. It cannot release its
// replicas, and they have nothing to take over. Had the migration succeeded, a majority of the voters would know, and
// while it can still succeed, the source is migrating.
func (m *Machine) importAbandoned() bool {
	p := m.nodes[m.self.rec.Primary]
	agrees := func(n *node) bool { return n == m.self || n.answered > m.pilot.began && n.mismatch == 0 }
	if p == nil || !p.primary() || !p.fail || p.owned > 0 || !m.listsAgree(agrees) {
		return false
	}
	wanted := p.rec.Incoming
	wanted.Union(&p.rec.Claims)
	for s := range wanted.All() {
		o := m.bound[s]
		if o == nil || o.rec.Shard == p.rec.Shard || !agrees(o) || !o.claims(s) || o.rec.pilot.migrating {
			return false
		}
	}
	return true
}

// release makes this replica a spare, without data.
func (m *Machine) release() {
	m.endManualFailover()
	m.stayInSet()
	m.changeShardHistories("")
	m.becomePrimary()
	m.election, m.sync, m.foreign = election{}, inSync{}, false
	m.out.Emptied, m.shout = true, true
}

// revives reports whether this replica may stand for election without data.
func (m *Machine) revives(p *node) bool {
	step := &m.doc.pilot.step
	return step.Kind == autopilot.Revive && step.Node == m.self.id && step.Target == p.id && m.piloted() && m.cfg.Autopilot.AcceptDataLoss && m.mayAct()
}

// barred reports whether a node is about to be forgotten. It gets no vote, lease, slots or place in an in-sync set.
func (m *Machine) barred(n *node) bool {
	p := &m.doc.pilot
	return p.step.Kind == autopilot.Forget && p.step.Node == n.id && !p.observing
}

// dispensable reports whether this node knows of nothing that depends on another.
func (m *Machine) dispensable(n *node) bool {
	return n.owned == 0 && !m.doc.group().has(n.id) && !m.needed(n)
}

// needed reports whether a node may have been elected, or is in the in-sync set of a shard with slots.
func (m *Machine) needed(n *node) bool {
	return m.hasOpenVote(n) || slices.ContainsFunc(m.order, func(o *node) bool {
		return o.owner() && (o.rec.sync.members.hasID(n.id) || o.rec.sync.former.hasID(n.id))
	})
}
