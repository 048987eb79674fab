package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/archive/format"
	"clusternode/internal/archive/store"
)

// parallel bounds the listings, and the downloads of manifests, that run at once.
const parallel = 8

// Options limit what Load reads.
type Options struct {
	Lineage string   // only this folder, and those that it was renamed from
	Shard   string   // only this shard
	Exclude []string // objects that count as damaged
}

// Catalog is the content of an archive at the time of Load.
type Catalog struct {
	Lineages []*Lineage     // the oldest first
	Problems []*ObjectError // as far as listings and manifests reveal them

	store    store.Store
	excluded map[string]bool
	mu       sync.Mutex // guards Problems and branches during Load
	branches []*branch  // by the time they began
}

// branch is what the store has of a branch.
type branch struct {
	format.Branch // only Folder is known if there is no layout
	layouts       map[int64]*format.Layout
	end           format.End // zero if there is none
	bases         []*base    // by offset
	runs          []*run     // by offset
	shared        []string

	bytes                   int64
	firstUpload, lastUpload int64 // by the store's clock
	lineage                 *Lineage
	after                   *branch
	copied                  bool // it is certainly a copy, or descends from one
	spans                   []span
}

type base struct {
	format.Base
	name  format.Name
	parts []store.Object
}

// run is a sequence of adjacent segments with the same layout. No base lies before its last segment and after its start.
type run struct {
	from, to   int64
	lastFrom   int64 // where its last segment begins
	start, end int64
	layout     int64
	broken     bool // an object is missing or damaged
	restorable bool
}

// lastTime is that of the last uploaded mark.
func (b *branch) lastTime() int64 {
	if len(b.runs) == 0 {
		return b.Began
	}
	return b.runs[len(b.runs)-1].end
}

// Objects yields the objects that belong to the archive. The store may have others.
func Objects(ctx context.Context, s store.Store) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		for o, err := range s.List(ctx, "", "") {
			if _, ok := format.ParseName(o.Name); (ok || err != nil) && !yield(o, err) {
				return
			}
		}
	}
}

// Load reads the listing and the manifests.
func Load(ctx context.Context, s store.Store, o Options) (_ *Catalog, err error) {
	c := &Catalog{store: s, excluded: map[string]bool{}}
	for _, name := range o.Exclude {
		c.excluded[name] = true
	}
	folders, err := c.folders(ctx, "", o.Lineage)
	for i := 0; i < len(folders) && err == nil; i++ {
		err = c.loadFolder(ctx, folders[i], o.Shard)
		for _, b := range c.branches {
			if b.Renamed != "" && !slices.Contains(folders, b.Renamed) {
				folders = append(folders, b.Renamed)
			}
		}
	}
	if err != nil {
		return nil, err
	}
	slices.SortFunc(c.branches, func(a, b *branch) int {
		return cmp.Or(cmp.Compare(a.Began, b.Began), cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.Prefix(), b.Prefix()))
	})
	for _, b := range c.branches {
		c.judgeRuns(b)
		b.findSpans()
	}
	c.groupLineages()
	slices.SortFunc(c.Problems, func(a, b *ObjectError) int { return cmp.Compare(a.Name, b.Name) })
	return c, nil
}

// folders returns only, unless that is "".
func (c *Catalog) folders(ctx context.Context, prefix, only string) ([]string, error) {
	if only != "" {
		return []string{only}, nil
	}
	all, err := c.store.Folders(ctx, prefix)
	return slices.DeleteFunc(all, func(id string) bool { return !format.ValidID(id) }), err
}

func (c *Catalog) loadFolder(ctx context.Context, lineage, only string) error {
	shards, err := c.folders(ctx, lineage+"/", only)
	if err != nil {
		return err
	}
	first := len(c.branches)
	group, listing := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for _, shard := range shards {
		group.Go(func() error { return c.listShard(listing, lineage+"/"+shard+"/") })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return c.readManifests(ctx, c.branches[first:])
}

func (c *Catalog) problem(name string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Problems = append(c.Problems, &ObjectError{name, err})
}

func (c *Catalog) listShard(ctx context.Context, prefix string) error {
	b := new(branch)
	segments := assembler{excluded: c.excluded, emit: func(s *segment) { c.addSegment(b, s) }}
	for o, err := range c.store.List(ctx, prefix, "") {
		if err != nil {
			return err
		}
		n, ok := format.ParseName(o.Name)
		if !ok {
			continue
		}
		if n.Folder != b.Folder {
			segments.flush()
			b = &branch{Branch: format.Branch{Folder: n.Folder}, layouts: map[int64]*format.Layout{}, firstUpload: o.Modified.UnixMilli()}
			c.mu.Lock()
			c.branches = append(c.branches, b)
			c.mu.Unlock()
		}
		b.bytes += o.Size
		b.firstUpload = min(b.firstUpload, o.Modified.UnixMilli())
		b.lastUpload = max(b.lastUpload, o.Modified.UnixMilli())
		if n.Kind == format.Segment || n.Kind == format.SegmentPart {
			segments.add(n, o)
		} else if !c.excluded[o.Name] {
			b.add(n, o)
		}
	}
	segments.flush()
	return nil
}

// add notes an object outside the stream. Manifests are read later.
func (b *branch) add(n format.Name, o store.Object) {
	switch n.Kind {
	case format.BaseManifest:
		b.bases = append(b.bases, &base{name: n})
	case format.BasePart:
		if len(b.bases) == 0 {
			return
		}
		if last := b.bases[len(b.bases)-1]; n == last.name.Part(int64(len(last.parts))) {
			last.parts = append(last.parts, o)
		}
	case format.EndManifest:
		b.end.Reason = format.Stopped
	case format.LayoutManifest:
		b.layouts[n.Number] = new(format.Layout)
	case format.SharedState:
		b.shared = append(b.shared, n.ID)
	}
}

func (c *Catalog) addSegment(b *branch, s *segment) {
	if b.layouts[s.Number] == nil { // it may have been uploaded during the listing
		b.layouts[s.Number] = new(format.Layout)
	}
	if s.problem != nil {
		c.problem(s.problem.Name, s.problem.Err)
	}
	next := &run{from: s.Offset, to: s.To, lastFrom: s.Offset, start: s.Start, end: s.End, layout: s.Number, broken: s.problem != nil}
	if len(b.runs) > 0 {
		last := b.runs[len(b.runs)-1]
		hasBase := slices.ContainsFunc(b.bases, func(x *base) bool { return last.from < x.name.Offset && x.name.Offset <= last.to })
		if next.from == last.to { // a successor's copy of the previous segment has an estimated end, which may be later
			next.start = max(next.start, last.end)
			next.end = max(next.end, last.end)
		}
		switch {
		case next.from < last.to || next.start < last.end:
			c.problem(s.String(), errors.New("the segment overlaps the previous one"))
			return
		case next.from > last.to:
			c.problem(b.StreamFrom(last.to)+"*", fs.ErrNotExist)
		case next.layout == last.layout && next.broken == last.broken && !hasBase:
			last.to, last.lastFrom, last.end = next.to, next.from, next.end
			return
		}
	}
	b.runs = append(b.runs, next)
}

// readManifests fills in the manifests that the listings have named, and drops those that are unusable.
func (c *Catalog) readManifests(ctx context.Context, branches []*branch) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	read := func(name format.Name, m format.Manifest, reset func()) {
		group.Go(func() error {
			object, err := c.store.Get(ctx, name.String(), format.MaxManifest)
			if err == nil {
				err = format.DecodeManifest(name, object, m)
			}
			if isDamage(err) {
				c.problem(name.String(), err)
				reset()
			} else if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
	}
	for _, b := range branches {
		for number, l := range b.layouts {
			read(format.Name{Folder: b.Folder, Kind: format.LayoutManifest, Number: number}, l, func() { *l = format.Layout{} })
		}
		for _, x := range b.bases {
			read(x.name, &x.Base, func() { x.Base = format.Base{} })
		}
		if b.end.Reason != "" {
			read(format.Name{Folder: b.Folder, Kind: format.EndManifest}, &b.end, func() { b.end = format.End{} })
		}
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for _, b := range branches {
		c.dropUnusable(b)
	}
	return nil
}

func isDamage(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, format.ErrDamaged) || errors.Is(err, store.ErrTooLarge)
}

func (c *Catalog) dropUnusable(b *branch) {
	reached := b.end.Offset // manifests are uploaded after the segments before them
	for number, l := range b.layouts {
		if !l.Valid() {
			delete(b.layouts, number)
			continue
		}
		b.Branch = l.Branch
		reached = max(reached, l.Offset)
	}
	if n := len(b.runs); n > 0 && b.runs[n-1].to < reached {
		last := b.runs[n-1]
		c.problem(b.StreamFrom(last.to)+"*", fs.ErrNotExist)
		b.runs = append(b.runs, &run{from: last.to, to: reached, lastFrom: last.to, start: last.end, end: last.end + 1, layout: last.layout, broken: true})
	}
	b.bases = slices.DeleteFunc(b.bases, func(x *base) bool {
		have := int64(len(x.parts))
		if next := x.name.Part(have).String(); have < x.Parts() && !c.excluded[next] {
			c.problem(next, fs.ErrNotExist)
		}
		return !x.Valid() || have != x.Parts()
	})
}
