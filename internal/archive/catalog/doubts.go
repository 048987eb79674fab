package catalog

import (
	"time"

	"clusternode/internal/archive/format"
)

// Doubts are the reasons why a source may lack writes although the archive has no gap.
type Doubts struct {
	// Crashed means that its primary failed between Source.Time and the requested time.
	Crashed bool
	// Demoted means that this latest point is where its primary became a replica.
	Demoted bool
	// RivalDue is the time by which an earlier primary makes another mark if it is still running. It is zero if the
	// archive has reached that time, or there is no such primary.
	RivalDue time.Time
}

func (l *Lineage) doubts(p point, r Request) (d Doubts) {
	b := p.branch
	if wanted := r.time(); p.time == b.lastTime() {
		d.Crashed = b.end.Reason == "" && wanted.UnixMilli() > p.time
		d.Demoted = b.end.Reason == format.Demoted && wanted.IsZero()
	}
	if b.Standalone || !b.MayBeFailover() { // otherwise an election has chosen b
		d.RivalDue = l.rivalDue(b)
	}
	return d
}

func (l *Lineage) rivalDue(b *branch) time.Time {
	var due int64
	for _, earlier := range l.catalog.branches {
		// A branch that counts as a copy now may prove to be the original with its next mark.
		related := earlier.lineage == l || !l.copied && earlier.Lineage == b.Lineage
		silent := earlier.Began < b.Began && earlier.lastTime() <= b.Began+overlap
		if related && silent && earlier.Shard == b.Shard && earlier.mayBeRunning() {
			due = max(due, earlier.markDue())
		}
	}
	if due <= l.Last.UnixMilli() {
		return time.Time{}
	}
	return time.UnixMilli(due)
}

// Yielded reports whether the source's primary may have become a replica of one that is idle, which discards its data.
func (d Doubts) Yielded() bool { return d.Demoted && !d.RivalDue.IsZero() }

func (b *branch) mayBeRunning() bool { return len(b.spans) > 0 && b.end.Reason == "" }

// markDue returns the time after which the next mark of a running branch is overdue.
func (b *branch) markDue() int64 {
	return b.lastTime() + 2*b.spans[len(b.spans)-1].IdleInterval + overlap
}
