package autopilot

import (
	"cmp"
	"slices"

	"clusternode/slots"
)

// A slot is large if it has at least minLarge bytes, and largePercent of the mean memory of a shard. That is typical
// of a pinned tenant or database.
const (
	minLarge     = 1 << 20
	largePercent = 5
)

func (l *layout) isLarge(s slots.Slot, mean int) bool {
	return l.Goal.Balance == ByMemory && l.Costs[s] >= max(minLarge, mean/100*largePercent)
}

// memoryOf is costOf without baseCost, which would make a shard with few slots attract all small tenants.
func (l *layout) memoryOf(h *shard) int {
	return l.costOf(h) - h.primary.Slots.Len()*baseCost[ByMemory]
}

// largeMove returns the large slot whose move to the lightest shard evens out the memory most, or a nil shard. Unlike
// small slots, it may take a shard past the mean: two tenants on one of three shards could not be separated otherwise.
// Each such move narrows the gap between its two shards, so none undoes another.
func (l *layout) largeMove(shards []*shard, mean int) (from, light *shard, slot slots.Slot) {
	if l.Goal.Balance != ByMemory {
		return nil, nil, 0
	}
	light = slices.MinFunc(shards, func(a, b *shard) int { return cmp.Compare(l.memoryOf(a), l.memoryOf(b)) })
	least, to, best := l.memoryOf(light), light.primary, 0.0
	for _, h := range shards {
		gap := l.memoryOf(h) - least
		for s := range h.primary.Slots.Without(&l.Moved) {
			size := l.Costs[s]
			narrows := size <= gap/100*(100-tolerance)
			arrives := int64(float64(size) * growth(h.primary, to))
			fits := to.MaxMemory == 0 || to.UsedMemory+arrives <= to.MaxMemory/100*memoryLimit
			// The variance of the shards' memory falls in proportion to gain.
			if gain := float64(size) * float64(gap-size); l.isLarge(s, mean) && narrows && fits && gain > best {
				from, slot, best = h, s, gain
			}
		}
	}
	return from, light, slot
}
