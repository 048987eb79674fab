package catalog

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// parallel bounds the listings, and the downloads of manifests, that run at once.
const parallel = 8

// Options limit what Load reads.
type Options struct {
	Lineage string   // only the folders of this lineage; all if it does not exist, so that Choose can name the others
	Exclude []string // objects that count as damaged
	// Outline lists only the ends of each stream, and its segments around At. Plan lists the rest of what a point needs, and
	// fails if some is missing. Only a full catalog then knows other routes, and has exact Problems, Periods and Bytes.
	Outline bool
	At      time.Time
}

// purpose decides which manifests are read.
type purpose int

const (
	planning  purpose = iota // all
	auditing                 // those of one route
	searching                // the layouts since a time
)

// Catalog is the content of an archive at the time of Load.
type Catalog struct {
	Lineages []*Lineage     // the oldest first
	Problems []*ObjectError // as far as listings and manifests reveal them

	store    store.Store
	excluded map[string]bool
	purpose  purpose
	full     bool // streams are listed completely
	now      int64
	since    int64  // of a search
	suffix   string // of the IDs of the lineages, if later promotions are left out

	mu       sync.Mutex // guards Problems while branches are read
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

	// The state of the listing.
	named     map[int64]bool // the numbers of its layouts, and whether they have been read
	stretches []*stretch     // by offset
	landmarks []format.Mark  // the offsets of its bases, with approximate times
	likelyEnd int64          // an offset, or 0
	flushes   flushHints

	bytes                   int64
	firstUpload, lastUpload int64 // by the store's clock
	lineage                 *Lineage
	after                   *branch
	copied                  bool  // it is certainly a copy, or descends from one
	supersededAt            int64 // when the first branch of a later promotion began, or 0
	spans                   []span
}

type base struct {
	format.Base
	name  format.Name
	parts []store.Object
	read  bool // until then, it is assumed to be complete
}

// run is a sequence of adjacent segments with the same layout. Unless it is assumed, no base lies before its last segment
// and after its start.
type run struct {
	from, to   int64
	lastFrom   int64 // where its last segment begins
	start, end int64
	layout     int64
	broken     bool // an object is missing or damaged
	assumed    bool // its segments have not been listed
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
	return objects(ctx, s, "")
}

// Objects yields the objects of the lineage.
func (l *Lineage) Objects(ctx context.Context) iter.Seq2[store.Object, error] {
	var prefixes []string
	for _, b := range l.branches {
		prefixes = append(prefixes, b.Prefix())
	}
	return objects(ctx, l.catalog.store, prefixes...)
}

func objects(ctx context.Context, s store.Store, prefixes ...string) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		for _, prefix := range prefixes {
			for o, err := range s.List(ctx, prefix, "") {
				if err != nil {
					yield(o, err)
					return
				}
				if _, ok := format.ParseName(o.Name); ok && !yield(o, nil) {
					return
				}
			}
		}
	}
}

func newCatalog(s store.Store, p purpose) *Catalog {
	return &Catalog{store: s, purpose: p, now: time.Now().UnixMilli(), excluded: map[string]bool{}}
}

func newBranch(f format.Folder) *branch {
	return &branch{Branch: format.Branch{Folder: f}, layouts: map[int64]*format.Layout{}, named: map[int64]bool{}, firstUpload: unbounded}
}

// Load reads the listing and the manifests.
func Load(ctx context.Context, s store.Store, o Options) (*Catalog, error) {
	c := newCatalog(s, planning)
	c.full = !o.Outline
	for _, name := range o.Exclude {
		c.excluded[name] = true
	}
	if err := c.openLineage(ctx, o.Lineage); err != nil {
		return nil, err
	}
	if err := c.outline(ctx, unbounded, o.At.UnixMilli()); err != nil {
		return nil, err
	}
	return c, nil
}

// outline lists the segments of all branches around some times, and judges the catalog.
func (c *Catalog) outline(ctx context.Context, times ...int64) error {
	for _, at := range times {
		if err := c.seekAll(ctx, at); err != nil {
			return err
		}
	}
	if err := each(ctx, c.branches, func(ctx context.Context, b *branch) error { return c.readLayouts(ctx, b, 0) }); err != nil {
		return err
	}
	return c.settle(ctx)
}

func (c *Catalog) seekAll(ctx context.Context, at int64) error {
	return each(ctx, c.branches, func(ctx context.Context, b *branch) error { return c.seek(ctx, b, at) })
}

// judge derives the runs and the lineages from what has been listed and read so far.
func (c *Catalog) judge() {
	slices.SortFunc(c.branches, func(a, b *branch) int {
		return cmp.Or(cmp.Compare(a.Began, b.Began), cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.Prefix(), b.Prefix()))
	})
	c.Lineages = nil
	for _, b := range c.branches {
		b.lineage, b.copied, b.spans = nil, false, nil
		c.joinRuns(b)
	}
	for _, b := range c.branches {
		c.judgeRuns(b)
		b.findSpans()
	}
	c.groupLineages()
	slices.SortStableFunc(c.Problems, func(a, b *ObjectError) int { return cmp.Compare(a.Name, b.Name) })
	c.Problems = slices.CompactFunc(c.Problems, func(a, b *ObjectError) bool { return a.Name == b.Name })
}

// openLineage implements Options.Lineage. A lineage that has moved may go on under another ID, so it needs all folders.
func (c *Catalog) openLineage(ctx context.Context, id string) error {
	defer c.dropLaterPromotions(id)
	if folder, _, _ := strings.Cut(id, "-"); format.ValidID(folder) {
		if err := c.openFolders(ctx, folder, ""); err != nil {
			return err
		}
		moved := func(b *branch) bool { return b.Lineage == folder && b.end.Reason == format.Moved }
		if len(c.branches) > 0 && !slices.ContainsFunc(c.branches, moved) {
			return nil
		}
	}
	c.full = c.full && id == ""
	return c.openFolders(ctx, "", "")
}

// openFolders opens the branches of a shard in a lineage's folder, and in those that it was renamed from. "" stands for all.
func (c *Catalog) openFolders(ctx context.Context, lineage, shard string) error {
	folders, err := c.folders(ctx, "", lineage)
	for i := 0; i < len(folders) && err == nil; i++ {
		err = c.openFolder(ctx, folders[i], shard)
		for _, b := range c.branches {
			if b.Renamed != "" && !slices.Contains(folders, b.Renamed) {
				folders = append(folders, b.Renamed)
			}
		}
	}
	return err
}

// folders returns only, unless that is "".
func (c *Catalog) folders(ctx context.Context, prefix, only string) ([]string, error) {
	if only != "" {
		return []string{only}, nil
	}
	all, err := c.store.Folders(ctx, prefix)
	return slices.DeleteFunc(all, func(id string) bool { return !format.ValidID(id) }), err
}

func (c *Catalog) openFolder(ctx context.Context, lineage, only string) error {
	shards, err := c.folders(ctx, lineage+"/", only)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	var found []*branch
	err = each(ctx, shards, func(ctx context.Context, shard string) error {
		ids, err := c.folders(ctx, lineage+"/"+shard+"/", "")
		mu.Lock()
		defer mu.Unlock()
		for _, id := range ids {
			f := format.Folder{Lineage: lineage, Shard: shard, Branch: id}
			if !slices.ContainsFunc(c.branches, func(b *branch) bool { return b.Folder == f }) {
				found = append(found, newBranch(f))
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return c.open(ctx, found)
}

// open adds branches to the catalog, with their manifests and at least the first page of their segments.
func (c *Catalog) open(ctx context.Context, branches []*branch) error {
	limit := page
	if c.full {
		limit = math.MaxInt
	}
	err := each(ctx, branches, func(ctx context.Context, b *branch) error {
		if err := c.scan(ctx, b, "", &stretch{until: unbounded}, limit); err != nil {
			return err
		}
		return c.readManifests(ctx, b)
	})
	for _, b := range branches {
		if b.firstUpload != unbounded { // some servers keep empty folders
			c.branches = append(c.branches, b)
		}
	}
	forks := map[string]int64{}
	for _, b := range c.branches {
		forks[b.After] = max(forks[b.After], b.Fork)
	}
	for _, b := range branches {
		b.likelyEnd = cmp.Or(b.likelyEnd, b.end.Offset, forks[b.Folder.Branch])
	}
	return err
}

// each calls f for several items at once, and returns the first error.
func each[T any](ctx context.Context, items []T, f func(context.Context, T) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for _, item := range items {
		group.Go(func() error { return f(ctx, item) })
	}
	return group.Wait()
}

func (c *Catalog) problem(name string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.Problems = append(c.Problems, &ObjectError{name, err})
}
