package backup

import (
	"context"
	"errors"
	"iter"
	"sync"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"clusternode/internal/admin/scratch"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
)

// objectCache is a store that downloads each object once. It appends them to one file, so no name becomes a path.
type objectCache struct {
	store.Store
	file *scratch.File

	mu      sync.Mutex // guards what follows
	size    int64
	extents map[string]extent
}

type extent struct{ offset, size int64 }

func newObjectCache(s store.Store, dir *scratch.FS) *objectCache {
	return &objectCache{Store: s, file: dir.Unnamed(), extents: map[string]extent{}}
}

func (c *objectCache) remove() {
	c.file.Clear()
	c.extents = nil
}

// Get implements store.Store.
func (c *objectCache) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	c.mu.Lock()
	e, cached := c.extents[name]
	c.mu.Unlock()
	if cached {
		object := make([]byte, e.size)
		_, err := c.file.ReadAt(object, e.offset)
		return object, err
	}
	object, err := c.Store.Get(ctx, name, limit)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.file.WriteAt(object, c.size); err != nil {
		return nil, err
	}
	c.extents[name] = extent{c.size, int64(len(object))}
	c.size += int64(len(object))
	return object, nil
}

// objectLimit bounds the size of an object.
func objectLimit(name string) int64 {
	if n, _ := format.ParseName(name); n.Kind == format.SharedState {
		return format.MaxObject
	}
	return 2 * format.PartSize
}

// fetcher runs downloads in parallel. Small segments are limited by their number, and large ones by their bytes.
type fetcher struct {
	ctx   context.Context // ends with the first error
	group *errgroup.Group
	bytes *semaphore.Weighted
	most  int64

	mu      sync.Mutex
	damaged []*catalog.ObjectError
}

func newFetcher(ctx context.Context, m memoryBound) *fetcher {
	f := &fetcher{most: 64 << 20}
	if m > 0 {
		f.most = min(f.most, int64(m)/8)
	}
	f.bytes = semaphore.NewWeighted(f.most)
	f.group, f.ctx = errgroup.WithContext(ctx)
	f.group.SetLimit(32)
	return f
}

// start calls fetch in the background, and reports whether to go on. A missing or damaged object is only noted.
func (f *fetcher) start(name string, size int64, fetch func() error) bool {
	weight := min(max(size, 0), f.most)
	f.group.Go(func() error {
		if err := f.bytes.Acquire(f.ctx, weight); err != nil {
			return err
		}
		defer f.bytes.Release(weight)
		err := fetch()
		if err == nil {
			return nil
		}
		bad := &catalog.ObjectError{Name: name, Err: err}
		errors.As(err, &bad) // It may name its object already.
		if !catalog.IsDamage(err) {
			return bad
		}
		f.mu.Lock()
		defer f.mu.Unlock()
		f.damaged = append(f.damaged, bad)
		return nil
	})
	return f.ctx.Err() == nil
}

// verify starts to download an object and check its checksum.
func (f *fetcher) verify(s store.Store, name string, size int64, add func(done, found int64)) bool {
	return f.start(name, size, func() error {
		defer add(size, 0)
		object, err := s.Get(f.ctx, name, objectLimit(name))
		if err != nil {
			return err
		}
		return format.Verify(name, object)
	})
}

func piecesOf(plan *catalog.Plan) iter.Seq[catalog.Piece] {
	return func(yield func(catalog.Piece) bool) {
		for _, s := range plan.Sources {
			for _, pieces := range [][]catalog.Piece{s.Base, s.Stream} {
				for _, p := range pieces {
					if !yield(p) {
						return
					}
				}
			}
		}
	}
}

// download fills the cache. It finds all damage at once, so that the nearest good point does not depend on more of it.
func (r *recovery) download(plan *catalog.Plan) error {
	sizes := map[string]int64{} // Sources may share objects.
	for p := range piecesOf(plan) {
		sizes[p.Name] = p.Size
	}
	add, end := r.Step("Downloading")
	defer end()
	for _, size := range sizes {
		add(0, size)
	}
	f := newFetcher(r.ctx, r.memory)
	for p := range piecesOf(plan) { // in the order of the replay
		if _, pending := sizes[p.Name]; pending && !f.verify(r.cache, p.Name, p.Size, add) {
			break
		}
		delete(sizes, p.Name)
	}
	if err := f.group.Wait(); err != nil || len(f.damaged) == 0 {
		return err
	}
	r.damaged = uniqueProblems(r.damaged, f.damaged)
	return f.damaged[0]
}

// content appends the content of an object to dst. Its error is a *catalog.ObjectError.
func (a *Archive) content(ctx context.Context, s store.Store, dst []byte, name string, limit int) ([]byte, error) {
	dst, _, err := a.contentAndMarks(ctx, s, dst, name, limit)
	return dst, err
}

func (a *Archive) contentAndMarks(ctx context.Context, s store.Store, dst []byte, name string, limit int) ([]byte, []format.Mark, error) {
	var data format.Data
	object, err := s.Get(ctx, name, objectLimit(name))
	if err == nil {
		data, err = format.Open(name, object)
	}
	if err == nil {
		dst, err = data.Content(dst, limit, a.Identities)
	}
	if err != nil {
		return nil, nil, &catalog.ObjectError{Name: name, Err: err}
	}
	return dst, data.Marks, nil
}
