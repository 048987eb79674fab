package catalog

import (
	"cmp"
	"errors"
	"slices"

	"clusternode/slots"
)

// Shard is a candidate for a new pinned tenant.
type Shard struct {
	Slots slots.Set
	// MaxMemory is 0 if there is no limit.
	MaxMemory int64
	// Unpromised is the used memory that no tenant's limit accounts for.
	Unpromised int64
}

// Layout is what the choice of a slot depends on, besides the catalog.
type Layout struct {
	Shards []Shard
	// Taken are the slots that are migrating or have a pinned database.
	Taken slots.Set
	// Leftovers are the numbers of former or unknown tenants of which some node has keys.
	Leftovers []slots.Tenant
}

// expectedGrowth is charged for a tenant without a limit, so that empty ones spread over the shards.
const expectedGrowth = 64 << 20

// Pinned returns an unused number for a pinned tenant: in the first free one of the preferred slots, or else in a free
// slot of the shard with the most room.
func (c *Catalog) Pinned(l *Layout, preferred ...slots.Slot) (Number, error) {
	taken := l.Taken
	for i := range c.Tenants {
		if n := c.Tenants[i].Number; n.Pinned() {
			taken.Add(n.Slot())
		}
	}
	try := func(s slots.Slot) (Number, bool) {
		if taken.Has(s) {
			return Number{}, false
		}
		return c.nextInSlot(s, l.Leftovers)
	}
	for _, s := range preferred {
		if n, ok := try(s); ok {
			return n, nil
		}
	}
	for _, shard := range c.byRoom(l.Shards) {
		// This order spreads the tenants over any range of slots, and reaches those of the first pinned databases last.
		for db := slots.Count; db > 0; db-- {
			if s := slots.OfDatabase(db); shard.Slots.Has(s) {
				if n, ok := try(s); ok {
					return n, nil
				}
			}
		}
	}
	return Number{}, errors.New("no reachable primary has a slot that is not migrating and has neither a tenant nor a pinned database")
}

// byRoom sorts the shards, the one with the most room first. One without a limit counts as large as the largest.
func (c *Catalog) byRoom(shards []Shard) (sorted []*Shard) {
	var largest int64
	for i := range shards {
		largest = max(largest, shards[i].MaxMemory)
		sorted = append(sorted, &shards[i])
	}
	room := map[*Shard]float64{} // the sum of the limits can exceed an int64
	for _, s := range sorted {
		share := float64(s.Slots.Len()) / slots.Count
		left := float64(cmp.Or(s.MaxMemory, largest) - s.Unpromised)
		for i := range c.Tenants {
			if d := &c.Tenants[i]; !d.Number.Pinned() {
				left -= share * float64(d.MaxMemory)
			} else if s.Slots.Has(d.Number.Slot()) {
				left -= float64(cmp.Or(d.MaxMemory, expectedGrowth))
			}
		}
		room[s] = left
	}
	slices.SortStableFunc(sorted, func(a, b *Shard) int { return cmp.Compare(room[b], room[a]) })
	return sorted
}
