package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"time"

	"filippo.io/age"
	"golang.org/x/sync/errgroup"

	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/sharedstate"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/store"
	"clusternode/slots"
)

// Archive says how to read a continuous backup.
type Archive struct {
	Store      store.Streaming
	Lineage    string // "" for the only one, or for all where that is possible
	Tenant     string // limits List and Flushes to this tenant
	Identities []age.Identity
	// Renamed has the original of each name that rename-command has given, in lower case. A stream may use both.
	Renamed map[string]string
	// AcceptStale lets the latest point of a slot be one that a gap follows.
	AcceptStale bool
	// Before, if set, limits the latest point of each slot to this time.
	Before time.Time
	// SlotTimes, if set, gives each slot its own point. RestoreOptions.At must be the newest of them.
	SlotTimes []SlotTime
	// Warn is told of risks that are no errors.
	Warn func(text string)
	// Step is called when a long step begins. The engine then calls add, concurrently, with the bytes that it has
	// processed and the bytes of work that it has found, and finally end.
	Step func(name string) (add func(done, found int64), end func())
}

// Point is the time whose data some slots of the archive get.
type Point struct {
	Slots string `json:"slots"`
	Time  string `json:"time"`
}

// ReplayJob is the input of Loader.Replay.
type ReplayJob struct {
	Base, Stream io.Reader
	DB           int           // selected where Stream begins
	Slots        *slots.Set    // other keys are left out
	Tenant       *slots.Tenant // if set, so are those of other tenants; 0 stands for no tenant
	Pinning      slots.Pinning
	Standalone   bool              // a command may use any slots
	LoadAll      bool              // also load the keys that Stream does not use
	Memory       int64             // bounds the keys and values in memory, unless it is 0
	Renamed      map[string]string // as in Archive
	Dir          *scratch.FS
	Progress     func(done, found int64) // as in Archive.Step
}

// recovery turns one point of an archive into temporary RDB files.
type recovery struct {
	*Archive
	ctx       context.Context
	note      func(format string, args ...any)
	loader    Loader
	memory    memoryBound
	verifying bool // all keys are loaded, and none are restored
	at        time.Time
	// targetLineages are those that the target writes.
	targetLineages []string
	// needs returns the slots to recover, and whether to read the shared state.
	needs func(*catalog.Lineage) (set *slots.Set, shared bool)
	// choose, if set, gets the point's tenants before needs is called. It returns ReplayJob.Tenant.
	choose func(sourceTenants) (*slots.Tenant, error)
	tenant *slots.Tenant

	cache   *objectCache
	damaged []*catalog.ObjectError // found by reading
	listed  []*catalog.ObjectError // found by the last catalog
	lineage *catalog.Lineage
	data    int64 // what memory leaves for keys and values
}

// recovered is its result.
type recovered struct {
	dumps     []dump
	points    []Point
	shared    *sharedstate.State
	hasShared bool          // even if it was not read
	tenants   sourceTenants // set only without recovery.choose
	indexes   indexes.Saved // of a cluster
}

// run writes its files to dir. After a missing or damaged object, it looks for another route to the point.
func (r *recovery) run(dir *scratch.FS) (_ *recovered, err error) {
	r.cache = newObjectCache(r.Store, dir)
	defer r.cache.remove()
	for {
		known := len(r.damaged)
		result, err := r.attempt(dir)
		var bad *catalog.ObjectError
		if errors.As(err, &bad) && catalog.IsDamage(bad) && !slices.Contains(namesOf(r.damaged), bad.Name) {
			r.damaged = append(r.damaged, bad)
		}
		switch {
		case r.ctx.Err() != nil:
			return nil, errInterrupted
		case err == nil:
			if problems := r.problems(); problems != "" {
				r.Warn("This point was rebuilt by a route that avoids these objects:" + problems)
			}
			return result, nil
		case bad != nil && errors.Is(err, format.ErrKey):
			return nil, r.keyError(bad.Name)
		case len(r.damaged) == known:
			return nil, r.explain(err)
		}
	}
}

func (r *recovery) attempt(dir *scratch.FS) (*recovered, error) {
	plan, err := r.awaitPlan()
	if err != nil {
		return nil, err
	}
	if err := r.checkLosses(); err != nil {
		return nil, err
	}
	if err := r.checkDoubts(plan); err != nil {
		return nil, err
	}
	// Of different versions of a library, the first counts.
	slices.SortStableFunc(plan.Sources, func(a, b catalog.Source) int { return b.Time.Compare(a.Time) })
	if err := r.tryKeys(plan); err != nil {
		return nil, err
	}
	result := &recovered{hasShared: plan.Shared != ""}
	if _, shared := r.needs(r.lineage); shared && result.hasShared {
		if result.shared, err = r.readShared(r.ctx, plan.Shared); err != nil {
			return nil, fmt.Errorf("cannot read the shared state, which --no-shared leaves out: %w", err)
		}
	}
	if result.hasShared {
		result.indexes = indexes.InState(r.readShared(r.ctx, plan.Shared))
		for _, name := range plan.OlderShared {
			result.indexes.AddFlushed(indexes.InState(r.readShared(r.ctx, name)))
		}
	}
	if r.choose == nil {
		result.tenants, err = r.tenantsOf(r.ctx, r.lineage, plan.Shared)
		result.tenants.unreadable = err
	}
	if err := r.download(plan); err != nil {
		return nil, err
	}
	if result.dumps, err = r.replay(plan, dir); err != nil {
		return nil, err
	}
	result.points = r.describe(plan)
	return result, nil
}

func (a *Archive) readShared(ctx context.Context, name string) (*sharedstate.State, error) {
	content, err := a.content(ctx, a.Store, nil, name, format.MaxObject)
	if err != nil {
		return nil, err
	}
	return sharedstate.Decode(content)
}

func (r *recovery) replay(plan *catalog.Plan, dir *scratch.FS) ([]dump, error) {
	data, err := r.memory.forData()
	if err != nil {
		return nil, err
	}
	r.data = data
	defer r.memory.limitHeap(data)()
	add, end := r.Step("Replaying")
	defer end()
	for p := range piecesOf(plan) {
		add(0, p.Length)
	}
	group, ctx := errgroup.WithContext(r.ctx)
	if group.SetLimit(1); data == 0 {
		group.SetLimit(min(runtime.GOMAXPROCS(0), 4))
	}
	results := make([][]dump, len(plan.Sources))
	for i, s := range plan.Sources {
		group.Go(func() error {
			base, stream := r.newPieceReader(ctx, r.cache, s.Base, add), r.newPieceReader(ctx, r.cache, s.Stream, add)
			defer base.close()
			defer stream.close()
			files, err := r.loader.Replay(ctx, ReplayJob{
				Base: base, Stream: stream, DB: s.DB, Slots: s.Slots, Pinning: s.Pinning, Standalone: r.lineage.Standalone,
				Tenant: r.tenant, LoadAll: r.verifying, Memory: data, Renamed: r.Renamed, Dir: dir, Progress: add,
			})
			if err != nil {
				return fmt.Errorf("cannot replay slots %s: %w", shortSlots(s.Slots), err)
			}
			for _, name := range files {
				results[i] = append(results[i], dump{name: name, temp: dir, replayed: true, time: s.Time, source: i})
			}
			return nil
		})
	}
	err = group.Wait()
	return slices.Concat(results...), err
}

// usualSpread is how far the latest points of healthy shards may differ. An idle one's last mark may be 10 seconds old.
const usualSpread = 30 * time.Second

// describe tells the times of the slots. The sources are sorted, the newest first.
func (r *recovery) describe(plan *catalog.Plan) (points []Point) {
	newest := cmp.Or(r.at, r.Before, plan.Sources[0].Time)
	for rest := plan.Sources; len(rest) > 0; {
		at, set := rest[0].Time, new(slots.Set)
		for ; len(rest) > 0 && rest[0].Time.Equal(at); rest = rest[1:] {
			set.Union(rest[0].Slots)
		}
		points = append(points, Point{set.String(), catalog.FormatTime(at)})
		r.note("Slots %s have their data of %s.", shortSlots(set), catalog.FormatTime(at))
		if behind := newest.Sub(at); behind > usualSpread {
			r.Warn(fmt.Sprintf("The data of slots %s is %s older than %s.", shortSlots(set), behind.Round(time.Second), catalog.FormatTime(newest)))
		}
	}
	return points
}

func shortSlots(set *slots.Set) string {
	const most = 200
	text := set.String()
	if len(text) > most {
		return text[:most] + "..."
	}
	return text
}
