package member

import (
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/autopilot"
	"clusternode/slots"
)

// reportCosts measures this primary's slots while the autopilot balances by memory or load.
func (b *Member) reportCosts(h AutopilotHost) {
	var load *loadMeter
	counting := false // cluster-slot-stats-enabled is on only for the autopilot
	for b.sleep(cluster.CostsEvery) {
		by := b.node.View().Autopilot().Goal.Balance
		counting = b.countLoad(by == autopilot.ByLoad, counting)
		if by != autopilot.ByLoad || !b.OwnsSlots() {
			load = nil
		}
		if by != autopilot.ByMemory && by != autopilot.ByLoad || !b.OwnsSlots() || !h.Active() {
			continue
		}
		measured := b.measure(h, by)
		costs := new([slots.Count]int)
		switch {
		case by == autopilot.ByMemory:
			costs = asCosts(measured)
		case load == nil:
			load = &loadMeter{at: time.Now(), total: measured}
			continue
		default:
			load.update(time.Now(), measured, costs)
		}
		b.setCosts(by, costs)
	}
}

// sizesPoll is how often a primary checks whether the autopilot needs the sizes of its slots.
const sizesPoll = 200 * time.Millisecond

// reportSizes measures this primary's slots while they may have to fit into another node's maxmemory.
func (b *Member) reportSizes(h AutopilotHost) {
	for b.sleep(sizesPoll) {
		if b.node.View().Autopilot().State == "idle" || !b.OwnsSlots() || !h.Active() {
			continue
		}
		var due atomic.Bool // Do returns early when the node stops
		_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			due.Store(m.SlotSizesDue(now))
			return nil
		})
		if due.Load() {
			b.setCosts(autopilot.ByMemory, asCosts(b.measure(h, autopilot.ByMemory)))
		}
	}
}

func asCosts(bytes *[slots.Count]int64) *[slots.Count]int {
	costs := new([slots.Count]int)
	for slot, n := range bytes {
		costs[slot] = int(n)
	}
	return costs
}

func (b *Member) setCosts(by autopilot.Balance, costs *[slots.Count]int) {
	_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.SetSlotCosts(now, by, costs)
		return nil
	}) // fails when the node ends
}

// countLoad turns cluster-slot-stats-enabled on while it is needed, and off again unless the operator had set it. counting and
// the result say whether the autopilot has turned it on.
func (b *Member) countLoad(needed, counting bool) bool {
	const directive = "cluster-slot-stats-enabled"
	value := "no"
	switch {
	case needed && !b.cfg.Bool(directive):
		value = "yes"
	case needed || !counting:
		return counting
	case b.cfg.Overridden(directive): // it can be turned off once the cluster no longer sets it
		return true
	}
	b.log.Notice("Setting %s to %s: the autopilot needs it while it balances by load", directive, value)
	if err := b.cfg.Set([]config.Pair{{Name: directive, Value: value}}, true); err != nil {
		b.log.Warning("Cannot set %s: %v", directive, err)
		return counting
	}
	return needed
}

func (b *Member) measure(h AutopilotHost, by autopilot.Balance) *[slots.Count]int64 {
	measured := new([slots.Count]int64)
	for _, r := range b.node.View().ShardSlots() {
		for slot := r.First; slot <= r.Last; slot++ {
			measured[slot] = h.MeasureSlot(slot, by)
		}
	}
	return measured
}

// loadWeight is the share of the latest interval in the load, which thus reflects about the last minute.
const loadWeight = 0.2

// loadMeter turns the slots' total CPU times into microseconds per cluster.CostsEvery, as a moving average.
type loadMeter struct {
	at      time.Time
	total   *[slots.Count]int64 // nanoseconds until at
	average []float64           // nil before the first interval
}

func (l *loadMeter) update(now time.Time, total *[slots.Count]int64, costs *[slots.Count]int) {
	weight, intervals := loadWeight, float64(now.Sub(l.at))/float64(cluster.CostsEvery)
	if l.average == nil {
		weight, l.average = 1, make([]float64, slots.Count)
	}
	for slot, spent := range total {
		if spent >= l.total[slot] { // else CONFIG RESETSTAT or a migration has reset it
			spent -= l.total[slot]
		}
		l.average[slot] += weight * (float64(spent)/float64(time.Microsecond)/intervals - l.average[slot])
		costs[slot] = int(l.average[slot])
	}
	l.at, l.total = now, total
}
