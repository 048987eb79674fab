package catalog

import (
	"context"
	"math"
	"slices"
	"time"

	"clusternode/internal/storage/archive/format"
)

// needs has the lowest offset of each branch that must stay.
type needs map[*branch]int64

func (n needs) keep(b *branch, offset int64) {
	if old, ok := n[b]; !ok || offset < old {
		n[b] = offset
	}
}

func (n needs) keepRun(c *Catalog, b *branch, r *run) {
	n.keep(b, r.from)
	if route := c.route(b, r.from); route != nil {
		for _, l := range route.legs {
			n.keep(l.branch, l.from)
		}
	}
}

// showsRollback reports whether an abandoned branch lies between two that stay. Without its layouts, the later one
// would seem to continue the earlier one after a pause without writes.
func (n needs) showsRollback(abandoned *branch) bool {
	for b := range n {
		if _, kept := n[b.after]; kept && b.undoes(abandoned) {
			return true
		}
	}
	return false
}

// expire deletes the objects that no restore point within the retention period needs, and returns their number. A branch
// that was written with a longer retention keeps that. The catalog must have all shards, and is outdated afterwards.
func (c *Catalog) expire(ctx context.Context, retention time.Duration) (deleted int, err error) {
	present := int64(0)
	for _, b := range c.branches {
		present = max(present, b.lastUpload)
	}
	present = min(present, c.now) // one clock that runs ahead must not empty the archive
	start := present - retention.Milliseconds()
	cutoff := func(b *branch) int64 {
		if n := len(b.spans); n > 0 {
			return present - max(retention.Milliseconds(), b.spans[n-1].Retention)
		}
		return start
	}
	err = each(ctx, c.branches, func(ctx context.Context, b *branch) error { return c.seek(ctx, b, cutoff(b)) })
	if err == nil {
		err = c.confirmLastPoints(ctx, start)
	}
	if err != nil {
		return 0, err
	}
	needed := needs{}
	for _, b := range c.branches {
		for i, r := range b.runs {
			// A run that continues a kept one has the same route or a later base.
			continues := i > 0 && b.runs[i-1].end >= cutoff(b)
			if r.end >= cutoff(b) && !continues {
				needed.keepRun(c, b, r)
			}
		}
	}
	for _, p := range c.lastPoints(start) {
		needed.keepRun(c, p.branch, p.run)
	}
	for _, l := range c.Lineages {
		if !l.isSpentCopy(start) {
			l.keepEdges(needed, start)
		}
	}
	for _, b := range slices.Backward(c.branches) {
		from, ok := needed[b]
		if !ok && b.lastUpload >= cutoff(b) {
			continue
		} else if !ok {
			from = math.MaxInt64
		}
		n, err := c.trim(ctx, b, from, needed.showsRollback(b) || b.showsPromotion())
		if deleted += n; err != nil {
			return deleted, err
		}
	}
	return deleted, nil
}

// confirmLastPoints lists the routes to the points that stay at any age. If one has a hole, an older point must stay instead.
// Other routes can remain assumed, because nothing before their base could make up for a hole.
func (c *Catalog) confirmLastPoints(ctx context.Context, start int64) error {
	for changed := true; changed; {
		changed = false
		if err := c.settle(ctx); err != nil {
			return err
		}
		for _, p := range c.lastPoints(start) {
			if left, _ := p.branch.around(p.time); left != nil {
				changed = true
				if err := c.seek(ctx, p.branch, p.time); err != nil {
					return err
				}
				continue
			}
			listed, err := c.confirm(ctx, c.route(p.branch, p.run.from))
			if err != nil {
				return err
			}
			changed = changed || listed
		}
	}
	return nil
}

// lastPoints returns each lineage's newest complete point and each slot's latest point, with one point for each run.
// If a slot had no owner at the start of the period, Request.Before also needs the last point of its previous owner.
func (c *Catalog) lastPoints(start int64) (points []point) {
	add := func(p point) {
		if p.run != nil && !slices.ContainsFunc(points, func(q point) bool { return q.run == p.run }) {
			points = append(points, p)
		}
	}
	for _, l := range c.Lineages {
		if l.isSpentCopy(start) {
			continue
		}
		periods := l.Periods(nil)
		for _, class := range l.classes(nil) {
			h := l.history(class.First)
			latest, _, _ := h.latest()
			add(latest)
			previous, _, _ := h.endedBefore(start).latest()
			add(previous)
			if len(periods) > 0 {
				complete, _ := h.at(periods[len(periods)-1].To.UnixMilli())
				add(complete)
			}
		}
	}
	return points
}

// isSpentCopy reports whether a copy keeps no point from before the retention period. Such a point needs the original's
// branch, of which nothing later could then be deleted.
func (l *Lineage) isSpentCopy(start int64) bool {
	originalWentOn := slices.ContainsFunc(l.catalog.Lineages, func(o *Lineage) bool { return !o.copied && o.Last.UnixMilli() >= start })
	return l.copied && (l.Abandoned || l.Last.UnixMilli() < start && originalWentOn)
}

// endedBefore returns the tenures before a time at which the slot had no owner, or nil if it had one.
func (h history) endedBefore(time int64) history {
	h = h.before(time)
	if len(h) > 0 && h[len(h)-1].end >= time {
		return nil
	}
	return h
}

// keepEdges keeps the point at the start of the period, however old it is. It also keeps the ends of the owners that
// show whether the last points are stale.
func (l *Lineage) keepEdges(needed needs, cutoff int64) {
	runs := map[*run]*branch{}
	for _, class := range l.classes(nil) {
		h := l.history(class.First)
		if p, ok := h.at(cutoff); ok {
			runs[p.run] = p.branch
		}
		for _, owners := range []history{h, h.endedBefore(cutoff)} {
			if len(owners) == 0 {
				continue
			}
			if last := owners[len(owners)-1]; len(last.runs) > 0 {
				runs[last.runs[len(last.runs)-1]] = last.branch
			} else {
				needed.keep(last.branch, last.first.Offset)
			}
		}
	}
	for r, b := range runs {
		needed.keepRun(l.catalog, b, r)
	}
}

// trim deletes what lies before an offset. Base manifests go first and layouts last, so that an interruption leaves
// nothing that claims to be complete.
func (c *Catalog) trim(ctx context.Context, b *branch, from int64, keepLayouts bool) (deleted int, err error) {
	stream, layout := from, int64(math.MaxInt64) // the first that stay
	for _, r := range slices.Backward(b.runs) {
		if r.to < from {
			break
		}
		if stream, layout = r.from, r.layout; r.lastFrom <= from {
			stream = r.lastFrom
		}
		if r.assumed {
			if stream, err = c.segmentBefore(ctx, b, r, from); err != nil {
				return 0, err
			}
		}
	}
	if from != math.MaxInt64 && layout == math.MaxInt64 {
		return 0, nil
	}
	if from != math.MaxInt64 && b.layouts[layout] == nil { // an earlier layout may be the only description of the branch
		keepLayouts = true
	}
	var names, last []string
	flush := func() error {
		deleted += len(names)
		defer func() { names = names[:0] }()
		return c.store.Delete(ctx, names...)
	}
	for o, err := range c.store.List(ctx, b.Prefix(), "") {
		if err != nil {
			return deleted, err
		}
		n, ok := format.ParseName(o.Name)
		inStream := n.Kind == format.Segment || n.Kind == format.SegmentPart
		if ok && inStream && n.Offset >= stream {
			break
		}
		switch {
		case !ok || o.Modified.UnixMilli() > b.lastUpload, keepLayouts && n.Kind == format.LayoutManifest:
		case inStream, (n.Kind == format.BaseManifest || n.Kind == format.BasePart) && n.Offset < from:
			names = append(names, o.Name)
		case from == math.MaxInt64, n.Kind == format.LayoutManifest && n.Number < layout, n.Kind == format.SharedState && b.sharedOnlyBefore(n.ID, layout):
			last = append(last, o.Name)
		}
		if len(names) >= 1000 || len(names) > 0 && n.Kind == format.BaseManifest {
			if err := flush(); err != nil {
				return deleted, err
			}
		}
	}
	if err := flush(); err != nil {
		return deleted, err
	}
	return deleted + len(last), c.store.Delete(ctx, last...)
}

// sharedOnlyBefore reports whether a shared state was last used by a layout before the given one.
func (b *branch) sharedOnlyBefore(id string, layout int64) bool {
	for _, s := range slices.Backward(b.spans) {
		if s.Shared == id {
			return s.Number < layout
		}
	}
	return false
}
