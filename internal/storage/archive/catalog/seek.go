package catalog

import (
	"context"
	"slices"
	"time"

	"clusternode/internal/storage/archive/format"
)

// seek lists pages of a branch until one has the segment with a time, or the last segment if the branch ends earlier.
// Names sort by offset, so it estimates the offset. A bad estimate costs only requests.
func (c *Catalog) seek(ctx context.Context, b *branch, at int64) error {
	for attempt := 0; ; attempt++ {
		left, right := b.around(at)
		if left == nil {
			return nil
		}
		from := b.estimate(left, right, min(at, c.now), attempt)
		if err := c.scan(ctx, b, b.StreamFrom(from), &stretch{from: from, until: right.from}, page); err != nil {
			return err
		}
	}
}

// around returns the stretches before and after a time that is not listed yet, or nil. right has no runs if the stream
// ends before it.
func (b *branch) around(at int64) (left, right *stretch) {
	right = &stretch{from: unbounded}
	for _, s := range slices.Backward(b.stretches) {
		switch {
		case len(s.runs) == 0 || s.first().Time > at:
			right = s
		case s.until == unbounded || s.last().Time > at:
			return nil, nil
		default:
			return s, right
		}
	}
	return nil, nil
}

func (s *stretch) first() format.Mark {
	return format.Mark{Offset: s.runs[0].from, Time: s.runs[0].start}
}

func (s *stretch) last() format.Mark {
	r := s.runs[len(s.runs)-1]
	return format.Mark{Offset: r.to, Time: r.end}
}

// pageTime returns how many milliseconds one page covers.
func (s *stretch) pageTime() float64 {
	return float64(s.last().Time-s.first().Time+1) / float64(s.objects) * float64(page)
}

// rate returns the bytes per millisecond between two marks.
func rate(a, b format.Mark) float64 {
	return float64(b.Offset-a.Offset) / float64(max(b.Time-a.Time, 1))
}

// estimate returns an unlisted offset between two stretches, from which one page is likely to reach a time.
func (b *branch) estimate(left, right *stretch, at int64, attempt int) int64 {
	const (
		trusted   = 5  // attempts before every other one bisects
		nearPages = 12 // the write rate of a stretch is a good guess up to this distance
		// A stream rarely ends much later than this after its last base.
		horizon = int64(25 * time.Hour / time.Millisecond)
	)
	low, high := left.last(), format.Mark{Offset: right.from, Time: unbounded}
	if len(right.runs) > 0 {
		high = right.first()
	}
	for _, m := range b.landmarks {
		if inside := low.Offset < m.Offset && m.Offset < high.Offset; inside && m.Time <= at {
			low = m
		} else if inside {
			high = m
		}
	}
	origin, speed := low, rate(b.stretches[0].first(), low)
	fromLeft := at - left.last().Time
	switch near := int64(nearPages * left.pageTime()); {
	case len(right.runs) > 0 && right.first().Time-at < min(near, fromLeft):
		origin, speed = right.first(), rate(right.first(), right.last())
	case fromLeft < near:
		origin, speed = left.last(), rate(left.first(), left.last())
	case high.Time != unbounded:
		speed = rate(low, high)
	default: // a page from too early shows the current write rate, but one past the end shows nothing
		speed *= 0.8
	}
	pageBytes := speed * left.pageTime()
	guess := float64(origin.Offset) + speed*float64(min(at-origin.Time, horizon))
	if b.likelyEnd > left.until {
		guess = min(guess, float64(b.likelyEnd))
	}
	guess -= pageBytes / 4
	lowest, highest := float64(left.until), float64(min(right.from, unbounded/2))
	bisect := attempt >= trusted && attempt%2 == 1
	switch {
	case bisect && right.from == unbounded:
		guess = 2*lowest - float64(b.stretches[0].first().Offset)
	case bisect:
		guess = (lowest + highest) / 2
	case guess >= highest:
		guess = (float64(low.Offset) + highest) / 2
	}
	guess = min(guess, highest-pageBytes*0.9)
	if guess < lowest+pageBytes/2 {
		return left.until
	}
	return min(max(int64(guess), left.until), right.from-1)
}

// segmentBefore returns where the last segment begins that begins before an offset within an assumed run.
func (c *Catalog) segmentBefore(ctx context.Context, b *branch, r *run, offset int64) (int64, error) {
	if offset <= r.from {
		return r.from, nil
	}
	const firstStep = 100_000 // milliseconds
	for step := max(float64(r.to-r.from)/float64(r.end-r.start+1)*firstStep, 1); ; step *= 8 {
		from := r.from
		if step < float64(offset-r.from) {
			from = offset - int64(step)
		}
		found := r.from
		for o, err := range c.store.List(ctx, b.StreamPrefix(), b.StreamFrom(from)) {
			if err != nil {
				return 0, err
			}
			if n, ok := format.ParseName(o.Name); ok && n.Offset >= offset {
				break
			} else if ok && n.Kind == format.Segment {
				found = n.Offset
			}
		}
		if found > r.from || from == r.from {
			return found, nil
		}
	}
}

// startOf returns the start of a segment at or before an offset, and of the one that has it if a base lies there.
func (c *Catalog) startOf(ctx context.Context, b *branch, offset int64) (int64, error) {
	for _, r := range slices.Backward(b.runs) {
		switch {
		case r.from > offset:
		case r.assumed:
			return c.segmentBefore(ctx, b, r, offset)
		case r.lastFrom <= offset:
			return r.lastFrom, nil
		default:
			return r.from, nil
		}
	}
	return 0, nil
}

// confirm lists and reads what is only assumed of a route, which may be nil. If it reports a change, the catalog must be
// judged again.
func (c *Catalog) confirm(ctx context.Context, r *route) (changed bool, err error) {
	if r == nil {
		return false, nil
	}
	if !r.base.read {
		return true, c.readBases(ctx, r.legs[0].branch, r.base)
	}
	for _, l := range r.legs {
		for _, x := range l.branch.runs {
			if !x.assumed || x.to <= l.from || x.from >= l.to {
				continue
			}
			from, err := c.segmentBefore(ctx, l.branch, x, l.from)
			if err != nil {
				return false, err
			}
			listed, err := c.listRange(ctx, l.branch, from, x.to)
			if err != nil {
				return false, err
			}
			changed = changed || listed
		}
	}
	return changed, nil
}

// settle judges the catalog, and lists the assumed runs that seem unrestorable, because a part of them may be restorable.
func (c *Catalog) settle(ctx context.Context) error {
	for changed := true; changed; {
		changed = false
		c.judge()
		for _, b := range c.branches {
			i := slices.IndexFunc(b.runs, func(r *run) bool { return r.assumed && !r.restorable && b.mayRecover(r) })
			if i < 0 {
				continue
			}
			r := b.runs[i]
			from, until := r.from, r.to
			if x := b.baseIn(r); x != nil && b.layouts[r.layout] != nil {
				until = x.name.Offset + 1
			}
			listed, err := c.listRange(ctx, b, from, until)
			if err != nil {
				return err
			}
			changed = changed || listed
		}
	}
	return nil
}

// mayRecover reports whether a run has a base or a change of layout at an unknown time.
func (b *branch) mayRecover(r *run) bool { return b.layouts[r.layout] == nil || b.baseIn(r) != nil }

func (b *branch) baseIn(r *run) *base {
	for _, x := range b.bases {
		if r.from < x.name.Offset && x.name.Offset < r.to {
			return x
		}
	}
	return nil
}
