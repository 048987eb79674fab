package autopilot

import (
	"slices"

	"clusternode/slots"
)

// Progress follows a change of the number of shards. What is left comes from the goal and the slot table. Total is what
// was left at the first Update, so a node that starts in the middle of a change counts from there.
type Progress struct {
	Moved, Total int // slots

	shards, added int // the goal, and how many of its shards are new
}

// Update measures the progress. It starts over when the goal has another number of shards.
func (p *Progress) Update(s *State) {
	if p.shards != s.Goal.Shards {
		*p = Progress{}
	}
	l := newLayout(s)
	if !l.unassigned().Empty() { // as for a moment during a failover
		return
	}
	if p.Total == 0 {
		p.shards, p.added = s.Goal.Shards, max(s.Goal.Shards-len(l.shards), 1)
		p.Total = l.slotsToMove(p.added)
	}
	p.Moved = max(p.Total-l.slotsToMove(p.added), 0)
}

// slotsToMove counts the slots of the surplus shards, or else those that shards lack. Balancing by memory or load aims
// at no number of slots, so the estimate is that each new shard gets an even share.
func (l *layout) slotsToMove(added int) (left int) {
	owned := make([]int, max(l.Goal.Shards, len(l.shards)))
	for i, h := range l.shards {
		if owned[i] = h.primary.Slots.Len(); h.draining {
			left += owned[i]
		}
	}
	if left > 0 {
		return left
	}
	if l.Goal.Balance != BySlots {
		slices.Sort(owned)
		owned = owned[:added]
	}
	for _, n := range owned {
		left += max(slots.Count/l.Goal.Shards-n, 0)
	}
	return left
}
