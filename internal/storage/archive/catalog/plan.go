package catalog

import (
	"cmp"
	"context"
	"io/fs"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/storage/archive/format"
	"clusternode/slots"
)

// Request says what to restore.
type Request struct {
	At    time.Time  // zero: each slot's latest point
	Slots *slots.Set // as the archived cluster computed them; nil: all
	// Before replaces At. A slot that had no owner at this time gets the last point of its previous owner.
	Before time.Time
	// AcceptStale allows a latest point after which the archive has data that it cannot restore.
	AcceptStale bool
}

// time returns the requested time, or zero for the latest point.
func (r Request) time() time.Time { return cmp.Or(r.At, r.Before) }

// Plan lists the objects of a restore point. Each requested slot is in exactly one source.
type Plan struct {
	Sources []Source
	Shared  string // the object with the shared state, which may be missing; "" if nothing was shared
	// OlderShared has the shared states that some shards still had at the requested time.
	OlderShared []string
}

// Source rebuilds the data of one shard at one offset. Only the keys of Slots count.
type Source struct {
	Slots   *slots.Set
	Pinning slots.Pinning
	Time    time.Time // at which the slots had this data
	Base    []Piece   // an RDB file
	DB      int       // selected where Stream begins
	Stream  []Piece   // the replication stream after the base; it ends outside any transaction
	Doubts  Doubts
}

// Piece is a range of the content of a data object.
type Piece struct {
	Name         string
	Size         int64 // of the object
	Skip, Length int64
}

// Pinnings returns each cluster-pinned-from that the lineage has had.
func (l *Lineage) Pinnings() (all []slots.Pinning) {
	for _, b := range l.branches {
		for _, s := range b.spans {
			if p := slots.Pinning(s.PinnedFrom); !slices.Contains(all, p) {
				all = append(all, p)
			}
		}
	}
	return all
}

// Plan chooses the objects for a request. Its error may be a *GapError or an *ObjectError.
func (l *Lineage) Plan(ctx context.Context, r Request) (*Plan, error) {
	points, sets, err := l.choose(r)
	if err != nil {
		return nil, err
	}
	plan := &Plan{Sources: make([]Source, len(points))}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for i, p := range points {
		layout := p.branch.layouts[p.run.layout]
		plan.Sources[i] = Source{Slots: sets[p], Pinning: slots.Pinning(layout.PinnedFrom), Time: time.UnixMilli(p.time), Doubts: l.doubts(p, r)}
		group.Go(func() error { return l.catalog.fill(ctx, &plan.Sources[i], p) })
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	plan.Shared = l.findShared(points)
	if !r.At.IsZero() {
		plan.OlderShared = l.findOlderShared(points)
	}
	return plan, nil
}

// Shared returns Plan.Shared without any request to the store. Every shard records the shared state, so a gap in only
// some slots is no error.
func (l *Lineage) Shared(r Request) (string, error) {
	points, _, err := l.choose(r)
	if len(points) == 0 {
		return "", err
	}
	return l.findShared(points), nil
}

// pointOf returns the point of one slot. stale means that only Request.AcceptStale is missing.
func (l *Lineage) pointOf(h history, r Request) (p point, ok, stale bool) {
	if !r.At.IsZero() {
		p, ok = h.at(r.At.UnixMilli())
		return p, ok, false
	}
	if !r.Before.IsZero() {
		limit := r.Before.UnixMilli()
		if h.inUseAt(limit) {
			p, ok = h.at(limit)
			return p, ok, false
		}
		h = h.before(limit)
	}
	p, owner, stale := h.latest()
	if owner == nil {
		return p, false, false
	}
	stale = stale || l.lacksSuccessor(owner)
	if !r.Before.IsZero() {
		_, covered := h.at(r.Before.UnixMilli())
		return p, (covered || !stale) && p.time <= r.Before.UnixMilli(), false
	}
	stale = stale || owner.branch.superseded() // the slot's new owner has uploaded nothing yet
	return p, r.AcceptStale || !stale, stale
}

// choose returns the points that exist, even with an error for the other slots.
func (l *Lineage) choose(r Request) (points []point, sets map[point]*slots.Set, err error) {
	sets = map[point]*slots.Set{}
	gap := &GapError{At: r.time(), Slots: new(slots.Set), Stale: true}
	for _, class := range l.classes(r.Slots) {
		p, ok, stale := l.pointOf(l.history(class.First), r)
		if !ok {
			gap.Stale = gap.Stale && stale
			gap.Slots.AddRange(class)
			continue
		}
		if sets[p] == nil {
			points, sets[p] = append(points, p), new(slots.Set)
		}
		sets[p].AddRange(class)
	}
	if gap.Slots.Empty() {
		return points, sets, nil
	}
	for _, period := range l.Periods(r.Slots) {
		if !gap.At.IsZero() && period.From.After(gap.At) {
			gap.After = period.From
			break
		}
		gap.Before = period.To
	}
	return points, sets, gap
}

// findShared returns the newest shared state of the points, or "".
func (l *Lineage) findShared(points []point) string {
	var own *branch
	var newest *format.Layout
	for _, p := range points {
		if layout := p.branch.layouts[p.run.layout]; newest == nil || layout.Time > newest.Time {
			own, newest = p.branch, layout
		}
	}
	if newest == nil || newest.Shared == "" {
		return ""
	}
	return l.sharedOf(own, newest.Shared)
}

// findOlderShared returns the other shared states of the points, of shards that had not seen the newest yet.
func (l *Lineage) findOlderShared(points []point) (names []string) {
	newest, _ := format.ParseName(l.findShared(points))
	seen := []string{"", newest.ID}
	for _, p := range points {
		if id := p.branch.layouts[p.run.layout].Shared; !slices.Contains(seen, id) {
			seen, names = append(seen, id), append(names, l.sharedOf(p.branch, id))
		}
	}
	return names
}

// sharedOf returns the object with a branch's shared state. Every primary uploads it, so another branch may replace a
// missing object. A restart must not lie between the two, because IDs are reused after a rollback.
func (l *Lineage) sharedOf(own *branch, id string) string {
	name := format.Name{Folder: own.Folder, Kind: format.SharedState, ID: id}
	for _, b := range slices.Concat([]*branch{own}, l.branches) {
		separates := func(x *branch) bool {
			return x.Restarted && min(own.lastTime(), b.lastTime()) < x.Began && x.Began <= max(own.Began, b.Began)
		}
		if slices.Contains(b.shared, name.ID) && !slices.ContainsFunc(l.branches, separates) {
			name.Folder = b.Folder
			break
		}
	}
	return name.String()
}

func (c *Catalog) fill(ctx context.Context, s *Source, p point) error {
	offset, err := c.offsetOf(ctx, p)
	if err != nil {
		return err
	}
	r := c.route(p.branch, offset) // the run is restorable
	s.DB = int(r.base.DB)
	for i, part := range r.base.parts {
		s.Base = append(s.Base, Piece{Name: part.Name, Size: part.Size, Length: min(r.base.Size-int64(i)*format.PartSize, format.PartSize)})
	}
	for _, l := range r.legs {
		if s.Stream, err = c.appendPieces(ctx, s.Stream, l); err != nil {
			return err
		}
	}
	return nil
}

// offsetOf reads the marks of the segment that has a point.
func (c *Catalog) offsetOf(ctx context.Context, p point) (int64, error) {
	if p.time == p.run.end {
		return p.run.to, nil
	}
	segments, err := c.segments(ctx, p.branch, p.run.from, p.run.to)
	if err != nil {
		return 0, err
	}
	i := slices.IndexFunc(segments, func(s *segment) bool { return s.End > p.time })
	if i < 0 || segments[i].Offset < p.run.from || p.run.assumed && segments[i].Start > p.time {
		return 0, &ObjectError{p.branch.StreamFrom(p.run.from) + "*", fs.ErrNotExist}
	}
	for i+1 < len(segments) && segments[i+1].Start <= p.time { // its end is an estimate
		i++
	}
	s := segments[i]
	var data format.Data
	object, err := c.store.Get(ctx, s.last.Name, format.MaxObject)
	if err == nil {
		data, err = format.Open(s.last.Name, object)
	}
	if IsDamage(err) {
		err = &ObjectError{s.last.Name, err}
	}
	offset := s.Offset
	for _, m := range data.Marks {
		if m.Time <= p.time && m.Offset <= min(s.To, p.run.to) {
			offset = max(offset, m.Offset)
		}
	}
	return offset, err
}

func (c *Catalog) appendPieces(ctx context.Context, pieces []Piece, l leg) ([]Piece, error) {
	if l.from == l.to {
		return pieces, nil
	}
	segments, err := c.segments(ctx, l.branch, l.from, l.to)
	if err != nil {
		return nil, err
	}
	at := l.from
	for _, s := range segments {
		if s.problem != nil {
			return nil, s.problem
		}
		for i, o := range append(s.parts, s.last) {
			from := s.Offset + int64(i)*format.PartSize
			if to := min(from+format.PartSize, s.To, l.to); from <= at && at < to {
				pieces = append(pieces, Piece{Name: o.Name, Size: o.Size, Skip: at - from, Length: to - at})
				at = to
			}
		}
	}
	if at < l.to { // it was only assumed, or was deleted after Load
		return nil, &ObjectError{l.branch.StreamFrom(at) + "*", fs.ErrNotExist}
	}
	return pieces, nil
}
