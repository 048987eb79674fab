package autopilot

import "clusternode/slots"

// A slot is large if it has at least minLarge bytes, and largePercent of the mean memory of a shard. That is typical
// of a pinned tenant or database.
const (
	minLarge     = 1 << 20
	largePercent = 5
)

// largeMove returns the large slot whose move to the lightest shard evens out the memory most, or a nil shard. Unlike
// small slots, it may take a shard past the mean: two tenants on one of three shards could not be separated otherwise.
// Each such move narrows the gap between its two shards, so none undoes another.
func (l *layout) largeMove(shards []*shard, light *shard, mean int) (from *shard, slot slots.Slot) {
	if l.Goal.Balance != ByMemory {
		return nil, 0
	}
	least, to, best := l.costOf(light), light.primary, 0.0
	for _, h := range shards {
		gap := l.costOf(h) - least
		for s := range h.primary.Slots.Without(&l.Moved) {
			size := l.Costs[s]
			large := size >= max(minLarge, mean/100*largePercent)
			narrows := size <= gap/100*(100-tolerance)
			fits := to.MaxMemory == 0 || to.UsedMemory+int64(size) <= to.MaxMemory/100*memoryLimit
			// The variance of the shards' memory falls in proportion to gain.
			if gain := float64(size) * float64(gap-size); large && narrows && fits && gain > best {
				from, slot, best = h, s, gain
			}
		}
	}
	return from, slot
}
