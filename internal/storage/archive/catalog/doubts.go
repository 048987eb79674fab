package catalog

import (
	"slices"
	"time"

	"clusternode/internal/storage/archive/format"
)

// Doubts are the reasons why a source may lack writes although the archive has no gap.
type Doubts struct {
	// Crashed means that its primary failed between Source.Time and the requested time.
	Crashed bool
	// Demoted means that its primary became a replica at Source.Time, and that a later point was wanted.
	Demoted bool
	// RivalDue is the time by which an earlier primary makes another mark if it is still running. It is zero if the
	// archive has reached that time, or there is no such primary.
	RivalDue time.Time
	// Contested is the lineage of another standalone primary that may have run at the requested time, or "".
	Contested string
	// Outlived is the lineage with the data of a superseded region that went on well after Source.Time, or "".
	Outlived string
}

// Yielded reports whether the source's primary may have become a replica of one that is idle, which discards its data.
func (d Doubts) Yielded() bool { return d.Demoted && !d.RivalDue.IsZero() }

func (l *Lineage) doubts(p point, r Request) (d Doubts) {
	b, wanted := p.branch, int64(unbounded)
	if !r.time().IsZero() {
		wanted = r.time().UnixMilli()
	}
	if p.time == b.lastTime() && p.time < wanted {
		continued := slices.ContainsFunc(l.branches, func(next *branch) bool { return next.after == b })
		d.Crashed = b.end.Reason == "" && wanted != unbounded
		d.Demoted = b.end.Reason == format.Demoted && r.At.IsZero() && (r.Before.IsZero() || !continued)
	}
	d.Outlived = l.outlivedAt(p.time, wanted)
	for _, other := range l.rivals(b) {
		due := time.UnixMilli(other.latestEnd())
		if other.Began < b.Began && other.mayBeRunning() && due.After(l.Last) && due.After(d.RivalDue) {
			d.RivalDue = due
		}
		// In a failover, the two ends are apart only by the clock skew.
		failover := b.descendsFrom(other) && other.lastTime() <= b.Began+handoff || other.descendsFrom(b) && b.lastTime() <= other.Began+handoff
		idleCopy := other.lineage != l && other.mayBeRunning() && p.time <= other.latestEnd()
		if b.Standalone && !failover && other.Began <= wanted && (p.time <= other.lastTime() || idleCopy) {
			d.Contested = other.lineage.ID
		}
	}
	return d
}

// rivals returns the other branches of the shard of b, without those that an election or a promotion has replaced. Copies are included,
// because the archive cannot always tell which server is the original.
func (l *Lineage) rivals(b *branch) (all []*branch) {
	elected := b
	for elected != nil && (b.Standalone || !elected.MayBeFailover()) {
		elected = elected.after
	}
	for _, other := range l.catalog.branches {
		related := other.lineage == l || !l.copied && other.Lineage == b.Lineage
		replaced := other.Promotion < b.Promotion || elected != nil && other.Began < elected.Began
		if related && other != b && other.Shard == b.Shard && !replaced {
			all = append(all, other)
		}
	}
	return all
}
