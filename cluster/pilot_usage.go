package cluster

import (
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

func (m *Machine) reportUsage() {
	if s := &m.pilot; m.doc.pilot.on && m.self.primary() && m.now >= s.reportAt {
		s.reportAt = m.now + usageEvery
		m.tellLeader(&pilotMessage{step: pilotUsage, used: s.usage.UsedMemory, max: s.usage.MaxMemory})
	}
}

// SetSlotCosts reports the bytes or the recent load of this primary's slots, as the goal's Balance asks.
func (m *Machine) SetSlotCosts(now time.Duration, by autopilot.Balance, costs *[slots.Count]int) {
	m.at(now)
	if !m.doc.pilot.on || !m.self.owner() {
		return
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
	i := 0
	for s := range o.slots.All() {
		m.pilot.costs.cost[s] = o.costs[i]
		i++
	}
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
