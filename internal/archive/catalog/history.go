package catalog

import (
	"cmp"
	"maps"
	"slices"

	"clusternode/internal/archive/format"
	"clusternode/slots"
)

// handoff is the longest pause between two owners of a slot that is no gap even without proof that nothing was written.
const handoff = 500

// span is a layout with its runs. The runs of a lost layout, which are not restorable, count for a neighbor.
type span struct {
	*format.Layout
	runs []*run
}

func (b *branch) findSpans() {
	rest := b.runs
	numbers := slices.Sorted(maps.Keys(b.layouts))
	for i, number := range numbers {
		n := 0
		for n < len(rest) && (i == len(numbers)-1 || rest[n].layout < numbers[i+1]) {
			n++
		}
		b.spans = append(b.spans, span{b.layouts[number], rest[:n]})
		rest = rest[n:]
	}
}

// tenure is a time in which one branch owned a slot without interruption.
type tenure struct {
	branch     *branch
	first      *format.Layout
	runs       []*run
	start, end int64

	released bool // the branch gave the slot away
	format.Release
	linked bool // it leads to the next one of its history
}

// point is a restore point of one slot: the last mark of a run at or before a time.
type point struct {
	branch *branch
	run    *run
	time   int64
}

// history has the tenures of a slot in the order in which they took over.
type history []*tenure

func (b *branch) tenures(owns func(span) bool) (all []*tenure) {
	var t *tenure
	for _, s := range b.spans {
		if !owns(s) {
			if t != nil {
				t.end, t.released, t.Release = max(t.end, s.Time), true, s.Release
			}
			t = nil
			continue
		}
		if t == nil {
			t = &tenure{branch: b, first: s.Layout, start: s.Time, end: s.Time}
			all = append(all, t)
		}
		for _, r := range s.runs {
			if len(t.runs) == 0 && !r.restorable && !r.broken && r.end-b.Began < handoff {
				t.start = r.end // the moment until its first base began
			} else {
				t.runs = append(t.runs, r)
			}
			t.end = r.end
		}
	}
	if t != nil {
		t.Release = b.end.Release
	}
	return all
}

func (l *Lineage) history(slot slots.Slot) history {
	h := l.chain(func(s span) bool { return s.Slots.Has(slot) })
	for i := 1; i < len(h); i++ {
		h[i-1].linked = h[i-1].linked || l.crashedInMigration(h[i-1], h[i])
	}
	return h
}

// crashedInMigration reports whether only the failover of one side of a migration lies between two tenures.
func (l *Lineage) crashedInMigration(t, next *tenure) bool {
	if t.ReleasedTo != "" { // if the target's archive is complete, it would show any use of the slot
		target := l.chain(func(s span) bool { return s.Shard == t.ReleasedTo })
		return slices.ContainsFunc(target.intervals(), func(i interval) bool { return i.from <= t.end && next.start <= i.to })
	}
	// The source could not record the release, but its successor knew the new owner.
	return next.imported() && slices.ContainsFunc(l.branches, func(b *branch) bool {
		first := b.layouts[0]
		return first != nil && t.continuedBy(b) && next.first.Epoch <= first.ReleaseEpoch
	})
}

// chain orders and links the tenures of whatever owns selects.
func (l *Lineage) chain(owns func(span) bool) (h history) {
	var all, skipped []*tenure
	for _, b := range l.branches {
		all = append(all, b.tenures(owns)...)
	}
	slices.SortStableFunc(all, func(a, b *tenure) int { return cmp.Compare(a.start, b.start) })
	for _, t := range all {
		if len(h) == 0 || t.replaces(h[len(h)-1]) {
			h = append(h, t)
		} else {
			skipped = append(skipped, t)
		}
	}
	slices.SortStableFunc(skipped, func(a, b *tenure) int { return cmp.Compare(a.first.Epoch, b.first.Epoch) })
	for i := 1; i < len(h); i++ {
		// Clock skew can hide an owner between the two, which still links them.
		last := h[i-1]
		for _, t := range skipped {
			if last.first.Epoch <= t.first.Epoch && t.first.Epoch < h[i].first.Epoch && last.leadsTo(t) {
				last = t
			}
		}
		h[i-1].linked = last.leadsTo(h[i])
	}
	return h
}

// replaces reports whether t, which began later by the clocks, is really the later owner. Epochs decide, except that
// they go back when nodes restart from old or empty directories.
func (t *tenure) replaces(old *tenure) bool {
	if t.branch.Restarted && t.first.Number == 0 && t.start > old.end {
		gaveToOld := old.first.Epoch <= t.ReleaseEpoch && old.first.Epoch > t.first.Epoch && old.branch.Shard != t.branch.Shard
		if !gaveToOld && !old.branch.descendsFrom(t.branch) {
			return true
		}
	}
	if t.first.Epoch != old.first.Epoch {
		return t.first.Epoch > old.first.Epoch
	}
	return t.branch == old.branch || !old.branch.descendsFrom(t.branch)
}

// at returns the point for a time within the tenure.
func (t *tenure) at(time int64) (point, bool) {
	i, _ := slices.BinarySearchFunc(t.runs, time+1, func(r *run, after int64) int { return cmp.Compare(r.start, after) })
	for i--; i >= 0 && time <= t.runs[i].end; i-- {
		if t.runs[i].restorable {
			return point{t.branch, t.runs[i], time}, true
		}
	}
	return point{}, false
}

// leadsTo reports whether the slot's last state in t was its state until next began.
func (t *tenure) leadsTo(next *tenure) bool {
	if next.start-t.end <= handoff {
		return true
	}
	if next.first.Number > 0 { // a migration
		return next.imported() && next.first.Epoch <= t.ReleaseEpoch && t.ReleaseEpoch > 0
	}
	return t.continuedBy(next.branch)
}

// imported reports whether the branch is known to have lacked the slot just before.
func (t *tenure) imported() bool { return t.branch.layouts[t.first.Number-1] != nil }

// continuedBy reports whether a branch has taken over the shard at the end of t.
func (t *tenure) continuedBy(b *branch) bool {
	if t.released || len(t.runs) == 0 || b.Parent != t.branch.ReplID {
		return false
	}
	// A failover may discard writes. A node that restarts with older files says nothing about how t ended.
	last := t.runs[len(t.runs)-1].to
	return b.Fork == last || b.Fork < last && !b.Restarted
}

func (h history) at(time int64) (point, bool) {
	for _, t := range slices.Backward(h) {
		switch {
		case t.start > time:
		case time > t.end && t.linked:
			return t.at(t.end)
		default:
			return t.at(time)
		}
	}
	return point{}, false
}

// latest returns the last restorable point and its tenure, or nil. stale means that the slot has later segments.
func (h history) latest() (p point, owner *tenure, stale bool) {
	for _, t := range slices.Backward(h) {
		for _, r := range slices.Backward(t.runs) {
			if r.restorable {
				return point{t.branch, r, r.end}, t, stale
			}
			stale = true
		}
	}
	return point{}, nil, stale
}

// lacksSuccessor reports whether there are signs of a later owner whose branch is missing or unreadable.
func (l *Lineage) lacksSuccessor(t *tenure) bool {
	const patience = 5000 // for the new owner's first segment
	if t.released && t.branch.lastTime() > t.end+patience {
		return true
	}
	return slices.ContainsFunc(l.branches, func(b *branch) bool {
		return len(b.layouts) == 0 && b.lastTime() > t.end && (t.released || t.ReleaseEpoch > 0 || b.Shard == t.branch.Shard)
	})
}

// classes divides a set into ranges whose slots have the same history. A nil set stands for all slots.
func (l *Lineage) classes(set *slots.Set) (ranges []slots.Range) {
	var begins [slots.Count + 1]bool
	for _, b := range l.branches {
		for _, s := range b.spans {
			for r := range s.Slots.Ranges() {
				begins[r.First], begins[int(r.Last)+1] = true, true
			}
		}
	}
	for slot := range cmp.Or(set, slots.Full()).All() {
		if n := len(ranges); n > 0 && ranges[n-1].Last == slot-1 && !begins[slot] {
			ranges[n-1].Last = slot
		} else {
			ranges = append(ranges, slots.One(slot))
		}
	}
	return ranges
}
