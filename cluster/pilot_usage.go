package cluster

import (
	"slices"
	"time"

	"clusternode/internal/autopilot"
	"clusternode/slots"
)

// Memory and load change all the time, so they go to the voters in messages instead of records.

const (
	usageEvery = time.Second
	// CostsEvery is how often the server calls SetSlotCosts.
	CostsEvery = 10 * time.Second
)

// slotCosts is the latest cost of each slot, by one measure.
type slotCosts struct {
	by   autopilot.Balance
	cost [slots.Count]int
}

// usageReport is what a voter knows about the memory of a primary.
type usageReport struct {
	received  bool
	used, max int64
	// stamp is one more than the number of slots that it had. It is 0 from release 0.3.0, which reports the sizes of its
	// slots only when they are balanced by memory.
	stamp   uint64
	sizesAt time.Duration // when it reported those sizes; 0: never
}

func (m *Machine) reportUsage() {
	if s := &m.pilot; m.doc.pilot.on && m.self.primary() && m.now >= s.reportAt {
		s.reportAt = m.now + usageEvery
		m.tellLeader(&pilotMessage{step: pilotUsage, number: uint64(s.usageSlots) + 1, used: s.usage.UsedMemory, max: s.usage.MaxMemory})
	}
}

// describeMemory fills in what the planner needs to keep a target below its maxmemory. A report from before the target's
// last import does not count, and neither do sizes from before the goal was set.
func (m *Machine) describeMemory(n *node, to *autopilot.Node) {
	u := &n.usage
	oldRelease := u.received && u.stamp == 0
	to.UsedMemory, to.MaxMemory, to.Cache = u.used, u.max, n.rec.pilot.cache
	to.UsagePending = n.rec.pilot.limited && (u.max == 0 || u.stamp != uint64(n.owned)+1)
	to.Measured = u.sizesAt > m.pilot.goalAt && m.now-u.sizesAt <= 3*CostsEvery && m.pilot.sizes != nil
	to.SizesPending = n.owner() && !to.Measured && !oldRelease && m.anyMemoryLimit()
}

func (m *Machine) anyMemoryLimit() bool {
	return slices.ContainsFunc(m.order, func(n *node) bool { return n.rec.pilot.limited })
}

// SlotSizesDue reports whether the server must now call SetSlotCosts with the memory of its slots, whatever the goal's
// Balance is. That is so only while slots may have to move to a node with a maxmemory.
func (m *Machine) SlotSizesDue(now time.Duration) bool {
	m.at(now)
	p, s := &m.doc.pilot, &m.pilot
	hasWork := p.on && !p.settled && p.paused == ""
	outdated := s.measuredAt <= s.goalAt || m.now-s.measuredAt >= CostsEvery
	return hasWork && outdated && m.self.owner() && m.anyMemoryLimit()
}

// takeSizes replaces the table, because a preview may be reading it on another goroutine.
func (m *Machine) takeSizes(from *node, o *pilotMessage) {
	if o.number != uint64(autopilot.ByMemory) {
		return
	}
	sizes := new([slots.Count]int)
	if m.pilot.sizes != nil {
		*sizes = *m.pilot.sizes
	}
	o.copyCosts(sizes)
	m.pilot.sizes = sizes
	from.usage.sizesAt = m.now
}

func (o *pilotMessage) copyCosts(to *[slots.Count]int) {
	i := 0
	for s := range o.slots.All() {
		to[s] = o.costs[i]
		i++
	}
}

// SetSlotCosts reports the bytes or the recent load of this primary's slots, as the goal's Balance or SlotSizesDue asks.
func (m *Machine) SetSlotCosts(now time.Duration, by autopilot.Balance, costs *[slots.Count]int) {
	m.at(now)
	if !m.doc.pilot.on || !m.self.owner() {
		return
	}
	if by == autopilot.ByMemory {
		m.pilot.measuredAt = m.now
	}
	o := &pilotMessage{step: pilotCosts, number: uint64(by), slots: m.self.slots}
	for s := range o.slots.All() {
		o.costs = append(o.costs, min(costs[s], maxCost))
	}
	m.tellLeader(o)
}

func (m *Machine) takeCosts(from *node, o *pilotMessage) {
	by := m.doc.pilot.goal.Balance
	if o.number != uint64(by) {
		return
	}
	if m.pilot.costs == nil || m.pilot.costs.by != by {
		m.pilot.costs, m.pilot.unevenAt = &slotCosts{by: by}, 0
		for _, n := range m.order {
			n.costsAt = 0
		}
	}
	o.copyCosts(&m.pilot.costs.cost)
	from.costsAt = m.now
}

// currentCosts returns a copy of the costs if every primary has reported lately, and else nil.
func (m *Machine) currentCosts() *[slots.Count]int {
	c := m.pilot.costs
	if c == nil || c.by != m.doc.pilot.goal.Balance || c.by == autopilot.BySlots {
		return nil
	}
	for _, n := range m.order {
		if n.owner() && (n.costsAt == 0 || m.now-n.costsAt > 3*CostsEvery) {
			return nil
		}
	}
	return new(c.cost)
}

// trackUneven fills in for how long this leader has seen an imbalance.
func (m *Machine) trackUneven(s *autopilot.State) {
	switch p := &m.pilot; {
	case s.Costs == nil || !autopilot.Uneven(s):
		p.unevenAt = 0
	case p.unevenAt == 0:
		p.unevenAt = m.now
	default:
		s.UnevenFor = m.now - p.unevenAt
	}
}
