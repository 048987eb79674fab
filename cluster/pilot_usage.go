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
	// announced becomes compression with the next report. A node without compression announces nothing.
	compression, announced compressionReport
}

// compressionReport is the part of Usage about value-compression.
type compressionReport struct {
	on    bool
	saved int64
}

func (ap *pilot) reportUsage() {
	if ap.doc.pilot.on && ap.self.primary() && ap.now >= ap.reportAt {
		ap.reportAt = ap.now + usageEvery
		if u := &ap.usage; u.Compresses || u.CompressionSaving > 0 {
			o := &pilotMessage{step: pilotCompression, used: u.CompressionSaving}
			if u.Compresses {
				o.number = 1
			}
			ap.tellLeader(o)
		}
		ap.tellLeader(&pilotMessage{step: pilotUsage, number: uint64(ap.usageSlots) + 1, used: ap.usage.UsedMemory, max: ap.usage.MaxMemory})
	}
}

// describeMemory fills in what the planner needs to keep a target below its maxmemory. A report from before the target's
// last import does not count, and neither do sizes from before the goal was set.
func (ap *pilot) describeMemory(n *node, to *autopilot.Node) {
	u := &n.usage
	oldRelease := u.received && u.stamp == 0
	to.UsedMemory, to.MaxMemory, to.Cache = u.used, u.max, n.rec.pilot.cache
	to.Compresses, to.Saved = u.compression.on, u.compression.saved
	to.UsagePending = n.rec.pilot.limited && (u.max == 0 || u.stamp != uint64(n.owned)+1)
	to.Measured = u.sizesAt > ap.goalAt && ap.now-u.sizesAt <= 3*CostsEvery && ap.sizes != nil
	to.SizesPending = n.owner() && !to.Measured && !oldRelease && ap.anyMemoryLimit()
}

func (ap *pilot) anyMemoryLimit() bool {
	return slices.ContainsFunc(ap.order, func(n *node) bool { return n.rec.pilot.limited })
}

// slotSizesDue implements Machine.SlotSizesDue.
func (ap *pilot) slotSizesDue() bool {
	p := &ap.doc.pilot
	hasWork := p.on && !p.settled && p.paused == ""
	outdated := ap.measuredAt <= ap.goalAt || ap.now-ap.measuredAt >= CostsEvery
	return hasWork && outdated && ap.self.owner() && ap.anyMemoryLimit()
}

// takeSizes replaces the table, because a preview may be reading it on another goroutine.
func (ap *pilot) takeSizes(from *node, o *pilotMessage) {
	if o.number != uint64(autopilot.ByMemory) {
		return
	}
	sizes := new([slots.Count]int)
	if ap.sizes != nil {
		*sizes = *ap.sizes
	}
	o.copyCosts(sizes)
	ap.sizes = sizes
	from.usage.sizesAt = ap.now
}

func (o *pilotMessage) copyCosts(to *[slots.Count]int) {
	i := 0
	for s := range o.slots.All() {
		to[s] = o.costs[i]
		i++
	}
}

// setSlotCosts implements Machine.SetSlotCosts.
func (ap *pilot) setSlotCosts(by autopilot.Balance, costs *[slots.Count]int) {
	if !ap.doc.pilot.on || !ap.self.owner() {
		return
	}
	if by == autopilot.ByMemory {
		ap.measuredAt = ap.now
	}
	o := &pilotMessage{step: pilotCosts, number: uint64(by), slots: ap.self.slots}
	for s := range o.slots.All() {
		o.costs = append(o.costs, min(costs[s], maxCost))
	}
	ap.tellLeader(o)
}

func (ap *pilot) takeCosts(from *node, o *pilotMessage) {
	by := ap.doc.pilot.goal.Balance
	if o.number != uint64(by) {
		return
	}
	if ap.costs == nil || ap.costs.by != by {
		ap.costs, ap.unevenAt = &slotCosts{by: by}, 0
		for _, n := range ap.order {
			n.costsAt = 0
		}
	}
	o.copyCosts(&ap.costs.cost)
	from.costsAt = ap.now
}

// currentCosts returns a copy of the costs if every primary has reported lately, and else nil.
func (ap *pilot) currentCosts() *[slots.Count]int {
	c := ap.costs
	if c == nil || c.by != ap.doc.pilot.goal.Balance || c.by == autopilot.BySlots {
		return nil
	}
	for _, n := range ap.order {
		if n.owner() && (n.costsAt == 0 || ap.now-n.costsAt > 3*CostsEvery) {
			return nil
		}
	}
	return new(c.cost)
}

// trackUneven fills in for how long this leader has seen an imbalance.
func (ap *pilot) trackUneven(s *autopilot.State) {
	switch {
	case s.Costs == nil || !autopilot.Uneven(s):
		ap.unevenAt = 0
	case ap.unevenAt == 0:
		ap.unevenAt = ap.now
	default:
		s.UnevenFor = ap.now - ap.unevenAt
	}
}
