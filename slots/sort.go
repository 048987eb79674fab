package slots

import "slices"

// Sorted sorts set in place and returns it without duplicates.
func Sorted(set []Slot) []Slot {
	if len(set) > shortSet {
		slices.Sort(set)
		return slices.Compact(set)
	}
	// Slots are random, so a sort that branches on comparisons mispredicts once per
	// element. This insertion sort has no such branch.
	for i := 1; i < len(set); i++ {
		s := uint32(set[i])
		for j, other := range set[:i] {
			set[j], s = Slot(min(uint32(other), s)), max(uint32(other), s)
		}
		set[i] = Slot(s)
	}
	return slices.Compact(set)
}

// shortSet is the length up to which the quadratic sort is faster.
const shortSet = 24
