package catalog

import (
	"cmp"
	"slices"

	"clusternode/internal/storage/archive/format"
	"clusternode/slots"
)

// handoff is the longest pause between two owners of a slot that is no gap even without proof that nothing was written.
const handoff = 500

// maxSkew is the difference between the nodes' clocks up to which quick changes of owner leave no gap.
const maxSkew = 10_000

// span is a layout with its runs. The runs of a lost layout, which are not restorable, count for a neighbor.
type span struct {
	*format.Layout
	runs []*run
}

func (b *branch) findSpans() {
	rest := b.runs
	numbers := b.layoutNumbers()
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
	outranked bool    // it began during a tenure that outranks it, and start is the end of that one
	pause     *tenure // whose last state the slot had until the next tenure of its history; nil for a gap
}

// point is a restore point of one slot: the last mark of a run at or before a time.
type point struct {
	branch *branch
	run    *run
	time   int64
}

// history has the tenures of a slot by the times from which they count.
type history []*tenure

func (b *branch) tenures(owns func(span) bool) (all []*tenure) {
	var t *tenure
	for _, s := range b.spans {
		if !b.counts(s.Time) {
			break
		}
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
			if !b.counts(r.start) {
				break
			}
			if len(t.runs) == 0 && !r.restorable && !r.broken && r.end-b.Began < handoff {
				t.start = b.clip(r.end) // the moment until its first base began
			} else {
				t.runs = append(t.runs, r)
			}
			t.end = b.clip(r.end)
		}
	}
	if t != nil && b.counts(b.lastTime()) {
		t.Release = b.end.Release
	}
	return all
}

func (l *Lineage) history(slot slots.Slot) history {
	h := l.chain(func(s span) bool { return s.Slots.Has(slot) })
	for i := 1; i < len(h); i++ {
		if t := h[i-1]; t.pause == nil && l.crashedInMigration(t, h[i]) {
			t.pause = t
		}
	}
	return h
}

// crashedInMigration reports whether only failovers of the sides of a migration lie between two tenures.
func (l *Lineage) crashedInMigration(t, next *tenure) bool {
	if t.ReleasedTo != "" { // if the target's archive is complete, it would show any use of the slot
		target := l.chain(func(s span) bool { return s.Shard == t.ReleasedTo })
		return slices.ContainsFunc(target.intervals(), func(i interval) bool { return i.from <= t.end && next.start <= i.to })
	}
	if next.first.Number == 0 {
		return l.crashedTogether(t, next.branch)
	}
	// The source could not record the release, but its successor knew the new owner.
	return next.imported() && slices.ContainsFunc(l.branches, func(b *branch) bool {
		first := b.layouts[0]
		return first != nil && t.continuedBy(b) && next.first.Epoch <= first.ReleaseEpoch
	})
}

// crashedTogether reports whether the source of a migration and the predecessor of the target's branch ended at the same
// moment, and both were uploaded up to their successors' forks.
func (l *Lineage) crashedTogether(source *tenure, target *branch) bool {
	if target.after == nil || target.Shard == source.branch.Shard || !slices.ContainsFunc(l.branches, source.continuedBy) {
		return false
	}
	return slices.ContainsFunc(target.after.tenures(func(span) bool { return true }), func(t *tenure) bool {
		return t.continuedBy(target) && max(t.end-source.end, source.end-t.end) <= handoff
	})
}

// chain orders and links the tenures of whatever owns selects. Epochs go back and are reused when nodes restart from old
// or empty directories, so they only decide between tenures that overlap. The owner at a time therefore depends neither
// on what happened later, nor on tenures that had ended and may have been deleted.
func (l *Lineage) chain(owns func(span) bool) (h history) {
	var all []*tenure
	for _, b := range l.branches {
		all = append(all, b.tenures(owns)...)
	}
	byStart := func(a, b *tenure) int { return cmp.Compare(a.start, b.start) }
	slices.SortStableFunc(all, byStart)
	for queue := slices.Clone(all); len(queue) > 0; {
		t := queue[0]
		queue = queue[1:]
		if len(h) == 0 || t.replaces(h[len(h)-1]) {
			h = append(h, t)
		} else if end := h[len(h)-1].end; t.end > end {
			t.start, t.outranked = end+1, true
			i, _ := slices.BinarySearchFunc(queue, t, byStart)
			queue = slices.Insert(queue, i, t)
		}
	}
	for i := 1; i < len(h); i++ {
		h[i-1].pause = bridge(all, h[i-1], h[i])
	}
	return h
}

// replaces reports whether t, which began later by the clocks, is the owner from its start on.
func (t *tenure) replaces(old *tenure) bool {
	switch {
	case t.start > old.end:
		return true
	case t.first.Epoch != old.first.Epoch:
		return t.first.Epoch > old.first.Epoch
	}
	return t.branch == old.branch || !old.branch.descendsFrom(t.branch)
}

// bridge returns the tenure whose last state the slot had between two neighbors of a history, or nil.
func bridge(all []*tenure, last, next *tenure) *tenure {
	if next.start-last.end <= handoff || last.leadsTo(next) {
		return last
	}
	// Clock skew can reorder short tenures, so that the pause lies between two others.
	for _, t := range all {
		if t.end > last.end || t.end < last.end-maxSkew {
			continue
		}
		// Only the first successor counts. Any other has continued t after a rollback.
		i := slices.IndexFunc(all, func(n *tenure) bool { return n != t && n.first.Epoch >= t.first.Epoch && t.leadsTo(n) })
		if i >= 0 && next.start <= all[i].start && all[i].start <= next.start+maxSkew {
			return t
		}
	}
	return nil
}

// at returns the point for a time within the tenure.
func (t *tenure) at(time int64) (point, bool) {
	i, _ := slices.BinarySearchFunc(t.runs, time+1, func(r *run, after int64) int { return cmp.Compare(r.start, after) })
	for i--; i >= 0 && time <= t.runs[i].end; i-- {
		if t.runs[i].restorable && t.branch.counts(time) {
			return point{t.branch, t.runs[i], time}, true
		}
	}
	return point{}, false
}

// leadsTo reports whether the slot's last state in t was its state until next began.
func (t *tenure) leadsTo(next *tenure) bool {
	if next.first.Kept && t.continuedBy(next.branch) {
		return true
	}
	if next.first.Number > 0 { // a migration
		concurrent := next.branch.Began <= t.end+maxSkew // otherwise the epoch may have been reused
		return concurrent && next.imported() && next.first.Epoch <= t.ReleaseEpoch && t.ReleaseEpoch > 0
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
	if !b.Restarted {
		return b.Fork <= last
	}
	return b.Fork == last && !slices.ContainsFunc(b.lineage.branches, b.undoes)
}

// undoes reports whether b has restarted from files that are older than another branch of its shard.
func (b *branch) undoes(other *branch) bool {
	sameShard := other.Shard == b.Shard && b.after != nil && other.Promotion >= b.Promotion
	return b.Restarted && sameShard && b.after.Began < other.Began && other.Began < b.Began && other.Generation >= b.Generation
}

func (h history) at(time int64) (point, bool) {
	for _, t := range slices.Backward(h) {
		switch {
		case t.start > time:
		case time > t.end && t.pause != nil:
			return t.pause.at(t.pause.end)
		default:
			return t.at(time)
		}
	}
	return point{}, false
}

// settled drops the last tenures if they have yielded to an earlier one. Their clocks were ahead, or their nodes had
// restarted with an outdated slot table.
func (h history) settled() history {
	for i, owner := range h {
		if !slices.ContainsFunc(h[i+1:], func(t *tenure) bool { return !t.yieldedTo(owner) }) {
			return h[:i+1]
		}
	}
	return h
}

func (t *tenure) yieldedTo(owner *tenure) bool {
	b := owner.branch
	if t.branch.Promotion > b.Promotion {
		return false
	}
	if b != t.branch && b.descendsFrom(t.branch) {
		return true
	}
	named := t.ReleasedTo == b.Shard && owner.first.Epoch <= t.ReleaseEpoch
	skewed := t.outranked && t.released && t.end <= owner.end+maxSkew
	if owner.released || owner.first.Epoch <= t.first.Epoch || !named && !skewed {
		return false
	}
	return !slices.ContainsFunc(b.lineage.branches, func(later *branch) bool { return later.Shard == b.Shard && later.Began > b.Began })
}

// before returns the tenures that had begun by a time.
func (h history) before(time int64) history {
	for len(h) > 0 && h[len(h)-1].start > time {
		h = h[:len(h)-1]
	}
	return h
}

// inUseAt reports whether the slot had an owner at a time. That includes a gap in which its owner's stream grew, as with a full spool.
func (h history) inUseAt(time int64) bool {
	n := len(h.before(time))
	if n == 0 {
		return false
	}
	t := h[n-1]
	if time <= t.end || n < len(h) && t.lacksWritesBefore(h[n].branch) {
		return true
	}
	// The slot may have migrated during the gap. A node that has restarted may instead have returned after a repair.
	return slices.ContainsFunc(t.branch.lineage.branches, func(b *branch) bool {
		return b.after == t.branch && !b.Restarted && t.lacksWritesBefore(b)
	})
}

// lacksWritesBefore reports whether a branch continues the stream of t from an offset that t has not uploaded.
func (t *tenure) lacksWritesBefore(b *branch) bool {
	// A shard's offsets continue through unrecorded replication IDs, unless b has gone back to the files of another branch.
	wentBack := b.Restarted && b.After != "" && b.After != t.branch.Folder.Branch
	sameStream := b.Shard == t.branch.Shard && !wentBack || b.ReplID == t.branch.ReplID || b.Parent == t.branch.ReplID
	return sameStream && !t.released && len(t.runs) > 0 && b.Fork > t.runs[len(t.runs)-1].to
}

// latest returns the last restorable point and its tenure, or nil. stale means that the slot has later segments.
func (h history) latest() (p point, owner *tenure, stale bool) {
	for _, t := range slices.Backward(h.settled()) {
		for _, r := range slices.Backward(t.runs) {
			if r.restorable {
				return point{t.branch, r, t.branch.clip(r.end)}, t, stale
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
