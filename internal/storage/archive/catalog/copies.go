package catalog

import (
	"slices"

	"clusternode/internal/storage/archive/format"
)

// overlap is for how long two primaries of one shard must have run before one counts as a copy.
const overlap = 2000

// isCopyOf reports whether an earlier branch went on after b had begun, and no failover explains that.
func (c *Catalog) isCopyOf(b, earlier *branch) bool {
	// The nodes' clocks may be skewed and uploads may be late, so both kinds of time must agree.
	concurrent := earlier.lastTime() > b.Began+overlap && earlier.lastUpload > b.firstUpload+overlap/2
	if len(earlier.layouts) == 0 || earlier.Shard != b.Shard || earlier.Promotion != b.Promotion || !concurrent {
		return false
	}
	return !b.MayBeFailover() || b.Standalone && !c.demotedFor(earlier, b)
}

// demotedFor reports whether the primary of a branch may have been demoted because b had replaced it. After a
// failover to another replica, the same is asked of that one, if b or a descendant was still running.
func (c *Catalog) demotedFor(earlier, b *branch) bool {
	if earlier.end.Reason != format.Demoted || c.outlasted(earlier, b) {
		return false
	}
	lastMark := c.latest(b, (*branch).lastTime)
	i := slices.IndexFunc(c.branches, func(next *branch) bool {
		hasWholeStream := next.Fork >= earlier.end.Offset
		// Sentinel promotes first and demotes later, so the old primary's stream is longer.
		ranBesideBoth := b.Began < next.Began && next.Began <= earlier.lastTime() && next.Began+overlap < lastMark
		return next.after == earlier && next.Fork > b.Fork && next.MayBeFailover() && (hasWholeStream || ranBesideBoth)
	})
	return i < 0 || lastMark > c.branches[i].Began && c.demotedFor(c.branches[i], b)
}

// outlasted reports whether an earlier branch went on alone after b and its replacements had ended, and its data prevailed.
func (c *Catalog) outlasted(earlier, b *branch) bool {
	until, lastMark := b.latestEnd(), c.latest(b, (*branch).lastTime)
	prevailed, discarded := false, false
	for _, next := range c.branches {
		switch {
		case next.Lineage != b.Lineage || next.Began <= b.Began:
		case next.Began <= until:
			until = max(until, next.latestEnd())
		case next.after == earlier && next.Fork > b.Fork:
			prevailed = prevailed || c.latest(next, (*branch).latestEnd) >= lastMark
		case next.descendsFrom(b) || next.after == earlier && next.MayBeFailover():
			discarded = discarded || next.latestEnd() >= earlier.lastTime()
		}
	}
	return until < earlier.lastTime() && (prevailed || !discarded)
}

// latest returns the highest time of b and its descendants.
func (c *Catalog) latest(b *branch, timeOf func(*branch) int64) (time int64) {
	for _, d := range slices.Backward(c.branches) {
		if timeOf(d) > time && d.descendsFrom(b) {
			time = timeOf(d)
		}
	}
	return time
}

func (b *branch) mayBeRunning() bool { return len(b.spans) > 0 && b.end.Reason == "" }

// latestEnd returns the time until which the branch may have run. If it has not ended, its next mark is overdue then.
func (b *branch) latestEnd() int64 {
	if !b.mayBeRunning() {
		return b.lastTime() + overlap
	}
	return b.lastTime() + 2*b.spans[len(b.spans)-1].IdleInterval + overlap
}

// mayBeCopyOf reports whether a restarted standalone server has missed the promotion of another, whose next mark is not
// overdue yet. Under Sentinel, an old primary runs like that until it is demoted.
func (c *Catalog) mayBeCopyOf(b, earlier *branch) bool {
	missed := b.Standalone && b.Restarted && earlier.Generation >= b.Generation
	if !missed || !earlier.mayBeRunning() {
		return false
	}
	overdue := earlier.latestEnd()
	if b.lastTime() >= overdue {
		return false
	}
	// Either server may have restarted since. The mark is overdue only if the other one had not returned by then.
	return c.firstRun(earlier, b.Began) <= c.firstRun(b, overdue)
}

// firstRun returns the first time, from a given one on, at which a later descendant of b ran, or unbounded.
func (c *Catalog) firstRun(b *branch, from int64) int64 {
	for _, d := range c.branches {
		if d != b && d.lastTime() >= from && d.descendsFrom(b) {
			return max(d.Began, from)
		}
	}
	return unbounded
}
