package catalog

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"math"
	"slices"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// page is a little less than the 1,000 objects that S3 lists per request, so that a listing can end between segments.
// Tests lower it.
var page = 990

// unbounded is greater than any offset, time or number.
const unbounded = math.MaxInt64

// stretch is a listed part of a branch's stream. It has all segments that begin from one offset on and before another.
type stretch struct {
	from, until int64
	runs        []*run
	objects     int64
}

// scan lists a branch after a name, into a new stretch. After limit objects, it ends the stretch before the next segment.
func (c *Catalog) scan(ctx context.Context, b *branch, after string, s *stretch, limit int) error {
	segments := assembler{excluded: c.excluded, emit: func(x *segment) { c.addSegment(b, s, x) }}
	previous := int64(unbounded)
	for o, err := range c.store.List(ctx, b.Prefix(), after) {
		if err != nil {
			return err
		}
		limit--
		n, ok := format.ParseName(o.Name)
		if !ok {
			continue
		}
		if n.Kind == format.BasePart && limit < 0 && c.purpose == searching { // a search needs no base
			// An S3 store ignores the last character in its request, and filters the replies.
			return c.scan(ctx, b, b.BasePrefix()+"~~", s, page)
		}
		if n.Kind != format.Segment && n.Kind != format.SegmentPart {
			b.count(o)
			if !c.excluded[o.Name] {
				b.add(n, o)
			}
			continue
		}
		if n.Offset >= s.until || limit < 0 && n.Offset > previous {
			s.until = min(s.until, n.Offset)
			break
		}
		if n.Kind == format.Segment {
			previous = n.Offset
		}
		s.objects++
		b.count(o)
		segments.add(n, o)
	}
	segments.flush()
	b.insert(s)
	return nil
}

func (b *branch) count(o store.Object) {
	b.bytes += o.Size
	b.firstUpload = min(b.firstUpload, o.Modified.UnixMilli())
	b.lastUpload = max(b.lastUpload, o.Modified.UnixMilli())
}

// insert joins a stretch with those that it touches.
func (b *branch) insert(s *stretch) {
	all := append(b.stretches, s)
	slices.SortFunc(all, func(x, y *stretch) int { return cmp.Compare(x.from, y.from) })
	b.stretches = all[:1]
	for _, next := range all[1:] {
		if last := b.stretches[len(b.stretches)-1]; last.until == next.from {
			last.until = next.until
			last.runs = append(last.runs, next.runs...)
			last.objects += next.objects
		} else {
			b.stretches = append(b.stretches, next)
		}
	}
}

// listRange lists the unlisted segments that begin from one offset on and before another. It reports whether it made a request.
func (c *Catalog) listRange(ctx context.Context, b *branch, from, until int64) (bool, error) {
	var missing []*stretch
	for i, s := range b.stretches {
		next := &stretch{from: max(s.until, from), until: until}
		if i+1 < len(b.stretches) {
			next.until = min(until, b.stretches[i+1].from)
		}
		if next.from < next.until {
			missing = append(missing, next)
		}
	}
	for _, s := range missing {
		if err := c.scan(ctx, b, b.StreamFrom(s.from), s, math.MaxInt); err != nil {
			return true, err
		}
	}
	return len(missing) > 0, nil
}

func (c *Catalog) addSegment(b *branch, to *stretch, s *segment) {
	b.nameLayout(s.Number) // it may have been uploaded during the listing
	if s.problem != nil {
		c.problem(s.problem.Name, s.problem.Err)
	}
	if c.purpose == searching && s.End >= c.since {
		b.flushes.add(s.Name)
	}
	next := run{from: s.Offset, to: s.To, lastFrom: s.Offset, start: s.Start, end: s.End, layout: s.Number, broken: s.problem != nil}
	if len(to.runs) > 0 {
		last := to.runs[len(to.runs)-1]
		if !next.follow(last) {
			c.problem(s.String(), errOverlap)
			return
		}
		hasBase := slices.ContainsFunc(b.bases, func(x *base) bool { return last.from < x.name.Offset && x.name.Offset <= last.to })
		if next.from == last.to && next.layout == last.layout && next.broken == last.broken && !hasBase {
			last.to, last.lastFrom, last.end = next.to, next.from, next.end
			return
		}
	}
	to.runs = append(to.runs, new(next))
}

var errOverlap = errors.New("the segment overlaps the previous one")

// follow adjusts the times of a run and the one before it. It reports false if they overlap.
func (r *run) follow(last *run) bool {
	if r.from == last.to { // a successor's copy of the previous segment has an estimated end, which may be later
		last.end = min(last.end, max(r.start, last.start))
		r.start = max(r.start, last.end)
		r.end = max(r.end, last.end)
	}
	return r.from >= last.to && r.start >= last.end
}

// joinRuns sets the runs of a branch from its stretches, with assumed runs between them.
func (c *Catalog) joinRuns(b *branch) {
	b.runs = nil
	for _, s := range b.stretches {
		for i, listed := range s.runs {
			r := *listed
			if len(b.runs) > 0 {
				switch last := b.runs[len(b.runs)-1]; {
				case !r.follow(last):
					c.problem(b.StreamFrom(r.from)+"*", errOverlap)
					continue
				case r.from > last.to && i == 0:
					c.assume(b, last, &r)
				case r.from > last.to:
					c.problem(b.StreamFrom(last.to)+"*", fs.ErrNotExist)
				}
			}
			b.runs = append(b.runs, &r)
		}
	}
	reached := b.end.Offset // manifests are uploaded after the segments before them
	for _, l := range b.layouts {
		reached = max(reached, l.Offset)
	}
	if n := len(b.runs); n > 0 && b.runs[n-1].to < reached {
		last := b.runs[n-1]
		c.problem(b.StreamFrom(last.to)+"*", fs.ErrNotExist)
		b.runs = append(b.runs, &run{from: last.to, to: reached, lastFrom: last.to, start: last.end, end: last.end + 1, layout: last.layout, broken: true})
	}
}

// assume appends a run for each layout between two listed runs. A run that may reach into an unknown layout gets the
// number of that one, so it is not restorable.
func (c *Catalog) assume(b *branch, last, next *run) {
	r := run{from: last.to, start: last.end, layout: last.layout, assumed: true}
	add := func(to, end, lastLayout int64) {
		if r.layout < lastLayout {
			r.layout++
		}
		for _, s := range b.stretches {
			if r.from < to && s.from <= r.from && r.from < s.until { // that listing would have shown the segment
				c.problem(b.StreamFrom(r.from)+"*", fs.ErrNotExist)
				r.from = s.until
			}
		}
		r.to, r.lastFrom, r.end = to, r.from, min(max(end, r.start), next.start)
		if r.from < r.to {
			b.runs = append(b.runs, new(r))
		}
		r.from, r.start = r.to, r.end
	}
	for _, number := range b.layoutNumbers() {
		if l := b.layouts[number]; last.layout < number && number <= next.layout {
			add(min(max(l.Offset, r.from), next.from), l.Time, number-1)
			r.layout = number
		}
	}
	add(next.from, next.start, next.layout)
}
