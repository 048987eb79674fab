package cluster

import (
	"slices"
	"time"

	"clusternode/internal/autopilot"
	"clusternode/slots"
)

// With cluster-autopilot, the Raft leader plans one step at a time and commits it to the cluster document
// (pilot_lead.go). The node that the step names checks it again and carries it out (pilot_step.go). pilot_form.go forms
// a new cluster. docs/internals/autopilot.md has the reasoning.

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
}

// Usage is what the server tells the autopilot about itself.
type Usage struct {
	Empty                 bool // it has loaded its data, and has no keys
	UsedMemory, MaxMemory int64
	// Cache means that it has a maxmemory, and may evict nearly all of its keys.
	Cache bool
}

// pilotState is a node's state for the autopilot, besides the document.
type pilotState struct {
	usage      Usage
	reportAt   time.Duration
	usageSlots int // how many slots it had when usage was measured
	seeds      seedState
	dismissed  bool          // an operator has removed this node since it started: see pilot_rejoin.go
	suspended  bool          // the server has stopped accepting the shared users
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

	waitsFor, notReady string // as the view has them
}

// SetUsage tells the machine what the server holds. Call it several times per second.
func (m *Machine) SetUsage(u Usage) {
	s := &m.pilot
	if s.usageSlots != m.self.owned { // the next migration waits for this report
		s.reportAt = 0
	}
	s.usage, s.usageSlots = u, m.self.owned
}

// piloted reports whether the autopilot places the replicas, in place of replica migration.
func (m *Machine) piloted() bool {
	p := &m.doc.pilot
	return p.on && p.paused == "" && !p.observing
}

func (m *Machine) tickPilot() {
	if m.cfg.Autopilot.Mode == AutopilotOff && !m.doc.pilot.on {
		m.describePilot("", "")
		return
	}
	m.announceCondition()
	m.endDismissal()
	m.tickFormation()
	m.tickStep()
	m.reportUsage()
	m.describePilot(m.pilotWaitsFor(), m.whyNotReady())
	m.pilot.wasReady = m.pilot.wasReady || m.pilot.notReady == ""
}

// announceCondition keeps the facts in this node's record that the planner needs and that rarely change.
func (m *Machine) announceCondition() {
	r := m.self.rec.pilot
	if m.cfg.Autopilot.Mode == AutopilotOff {
		return
	}
	r.empty = m.self.primary() && m.self.owned == 0 && m.pilot.usage.Empty && m.doomed.Empty() && !m.data.Loading
	r.synced = !m.self.primary() && m.data.Synced && m.data.FromPrimary && !m.data.Loading && !m.data.Diverged && !m.data.Unsaved && !m.foreign
	r.migrating = len(m.importing)+len(m.migrating) > 0 || m.moving()
	r.limited = m.pilot.usage.MaxMemory > 0
	r.cache = m.pilot.usage.Cache
	if m.self.rolledBack() { // it can take no role
		r.empty, r.synced, r.migrating = false, false, true
	}
	if r != m.self.rec.pilot {
		m.self.rec.pilot, m.dirtyRecord, m.shout = r, true, true
	}
}

// pilotAdopted is called when the document has changed.
func (m *Machine) pilotAdopted(old *document) {
	p, s := &m.doc.pilot, &m.pilot
	if p.paused != "" && old.pilot.paused == "" {
		m.logf(LogWarning, "The autopilot is paused: %s", p.paused)
		m.emitPilot("The autopilot is paused.", p.paused)
	}
	if g := &p.goal; p.on && !slices.Equal(appendGoal(nil, g), appendGoal(nil, &old.pilot.goal)) {
		s.goalAt = m.now
		m.logf(LogNotice, "The autopilot keeps %s; retiring nodes: %q", g.Size(), g.Retiring)
	}
	if p.goal.Shards != old.pilot.goal.Shards { // a new shard may need slots that have just moved
		s.moved = nil
	}
	if p.waitsFor != "" && p.waitsFor != old.pilot.waitsFor {
		m.logf(LogNotice, "The autopilot is waiting for %s", p.waitsFor)
	}
	if p.serial == old.pilot.serial && m.doc.gen == old.gen {
		return
	}
	s.began, s.actAt, s.reportAt, s.failure, s.boots = m.now, 0, 0, "", m.stepBoots()
	if p.step.Kind == autopilot.None || p.observing {
		return
	}
	m.logf(LogNotice, "Autopilot: %s %s", m.describeStep(&p.step), p.step.Reason)
	m.emitPilot(m.describeStep(&p.step), p.step.Reason)
	if p.step.Kind == autopilot.Migrate {
		s.moved = append(slices.DeleteFunc(s.moved, func(o movedSlots) bool { return m.now-o.at > movePause }), movedSlots{p.step.Slots, m.now})
	}
	m.tickStep()
}

// replacement returns the node that has replaced an unreachable one: the only connected member with its name.
func (m *Machine) replacement(n *node) (next *node) {
	if n.rec.HumanName == "" || m.connected(n) {
		return nil
	}
	for _, o := range m.order {
		if o.rec.HumanName == n.rec.HumanName && m.connected(o) {
			if next != nil {
				return nil
			}
			next = o
		}
	}
	return next
}

func (m *Machine) retires(n *node) bool {
	retiring := m.doc.pilot.goal.Retiring
	return slices.Contains(retiring, n.id) || slices.Contains(retiring, n.rec.HumanName)
}

// synced is autopilot.Node.Synced.
func (m *Machine) synced(n *node) bool {
	set := m.setOf(n)
	return n.rec.pilot.synced && (!set.on() || !set.pending && set.members.has(n.incarnation()))
}

// setOf is the record with the in-sync set of a node's shard.
func (m *Machine) setOf(n *node) *syncRecord {
	if p := m.nodes[n.rec.Primary]; p != nil {
		return &p.rec.sync
	}
	return &n.rec.sync
}

// unwantedVoters are the nodes that get a vote only if there is no other.
func (m *Machine) unwantedVoters() []string {
	ids := slices.Clone(m.doc.excluded)
	if !m.piloted() {
		return ids
	}
	for _, n := range m.order {
		if m.retires(n) || n.fail && m.doc.votes(n.id) && m.replacement(n) != nil {
			ids = append(ids, n.id)
		}
	}
	return ids
}
