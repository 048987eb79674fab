package datasync

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/compare"
	"clusternode/internal/encoding/units"
	"clusternode/internal/netx"
)

// Without a replication stream, a pass compares all keys and copies those that differ. It repairs whatever the scanners
// have missed, and its duration predicts that of the cutover, which is a pass while writes are stopped.

const (
	// shortRest is the time between two passes if nothing else reports changes, or after changes were lost.
	shortRest = time.Second
	// longRest is the least time between two passes otherwise.
	longRest = time.Minute
	// maxParts bounds the comparisons that run at the same time. Each connects to all nodes.
	maxParts = 4
	// largeBytesPerSecond is how fast a large value is assumed to be copied and compared again.
	largeBytesPerSecond = 32 << 20
)

// passes runs them in the background.
type passes struct {
	wanted  chan struct{}
	cancel  context.CancelFunc // nil while they do not run
	running sync.WaitGroup

	mu   sync.Mutex // guards last
	last *passCost  // nil before the first complete pass
}

// passCost is what a pass has measured.
type passCost struct {
	busy            time.Duration // without the waits for the throttle and the copies
	keys, different int64
}

func (p *passes) stop() {
	if p.cancel != nil {
		p.cancel()
		p.running.Wait()
		p.cancel = nil
	}
}

// startPasses does nothing if they are running.
func (y *Syncer) startPasses() {
	p := &y.passes
	if y.from.Method != Scan || p.cancel != nil {
		return
	}
	var ctx context.Context
	ctx, p.cancel = context.WithCancel(y.ctx)
	p.running.Go(func() {
		if err := y.repeatPasses(ctx); ctx.Err() == nil {
			y.fail(fmt.Errorf("cannot compare the source and the target: %w", err))
		}
	})
}

func (y *Syncer) repeatPasses(ctx context.Context) error {
	var failing time.Time
	for told := false; ; netx.Sleep(ctx.Done(), shortRest) {
		if ctx.Err() != nil {
			return nil
		}
		if slices.ContainsFunc(y.shards, (*syncShard).lags) {
			failing = time.Time{}
			continue
		}
		select {
		case <-y.passes.wanted:
		default:
		}
		began := time.Now()
		cost, _, err := y.compare(ctx, compare.Live)
		if slices.ContainsFunc(y.shards, func(sh *syncShard) bool { return sh.compared.Load() > 0 }) && time.Since(began) > longRest {
			failing = time.Time{} // It has worked for a while.
		}
		switch {
		case err == nil:
			failing, told = time.Time{}, false
			y.rest(ctx, cost, time.Since(began))
		case !IsTransient(err), !failing.IsZero() && time.Since(failing) > outageLimit:
			return err
		case failing.IsZero():
			failing = time.Now()
		case !told && ctx.Err() == nil:
			told = true
			y.report.Notice(fmt.Sprintf("The comparison of both sides has to start again: %v", err))
		}
	}
}

// rest publishes the cost of a pass, and returns when the next one is due.
func (y *Syncer) rest(ctx context.Context, cost passCost, took time.Duration) {
	y.passes.mu.Lock()
	before := y.passes.last
	y.passes.last = &cost
	y.passes.mu.Unlock()
	if !y.o.Cutover && cost.different == 0 && (before == nil || before.different > 0 || y.from.Feed() != allowed.Passes) {
		began := units.FormatLocalSecond(time.Now().Add(-took))
		y.report.Notice("The last pass has found no difference. It began at " + began + ", and may have missed later " +
			"writes. Sync copies those when you interrupt it.")
	}
	y.wakeUp()
	if y.from.Feed() == allowed.Passes {
		return
	}
	select {
	case <-ctx.Done():
	case <-y.passes.wanted:
	case <-time.After(max(longRest, 4*took)):
	}
}

// outage estimates how long the cutover needs writes to be stopped. ok is false before the first pass has ended.
func (y *Syncer) outage() (estimate time.Duration, ok bool) {
	y.passes.mu.Lock()
	last := y.passes.last
	y.passes.mu.Unlock()
	if last == nil {
		return 0, false
	}
	behind := last.different
	for _, sh := range y.shards {
		st := sh.engine.Status()
		behind += st.Pending
		estimate += time.Duration(float64(st.DelayedBytes) / largeBytesPerSecond * float64(time.Second))
	}
	// Copying a key and reading it again costs about as much as comparing two.
	estimate += last.busy + time.Duration(float64(last.busy)*2*min(1, float64(behind)/float64(max(last.keys, 1))))
	if !y.from.Pause {
		estimate += quietTime
		if !y.countsWrites {
			estimate += last.busy
		}
	}
	return estimate, true
}

// compare makes one pass.
func (y *Syncer) compare(ctx context.Context, mode compare.Mode) (cost passCost, result *compare.Result, err error) {
	sources, err := y.source.primaries(ctx)
	if err != nil {
		return cost, nil, err
	}
	targets, err := y.target.primaries(ctx)
	if err != nil {
		return cost, nil, err
	}
	for _, sh := range y.shards {
		sh.compared.Store(0)
	}
	source, target := sources[0].addr, targets[0].addr
	cost, result, err = y.compareSide(ctx, source, target, mode, compare.Part{Count: partsFor(len(y.shards)), OfSource: true})
	if err != nil || result.Count > 0 {
		return cost, result, err
	}
	extra, result, err := y.compareSide(ctx, source, target, mode, compare.Part{Count: partsFor(len(targets))})
	return passCost{cost.busy + extra.busy, cost.keys, cost.different + extra.different}, result, err
}

func partsFor(shards int) int { return min(shards, max(runtime.GOMAXPROCS(0), 2), maxParts) }

// compareSide runs all parts of one side at the same time.
func (y *Syncer) compareSide(ctx context.Context, source, target string, mode compare.Mode, side compare.Part) (cost passCost, result *compare.Result, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var mu sync.Mutex
	var running sync.WaitGroup
	result = new(compare.Result)
	for i := range side.Count {
		running.Go(func() {
			part, found, err := y.comparePart(ctx, source, target, mode, compare.Part{Index: i, Count: side.Count, OfSource: side.OfSource})
			if err != nil {
				cancel(err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			cost = passCost{max(cost.busy, part.busy), cost.keys + part.keys, cost.different + part.different}
			result.Count, result.Differences = result.Count+found.Count, append(result.Differences, found.Differences...)
		})
	}
	done := make(chan struct{})
	background := mode == compare.Live && !y.shards[0].engine.ending.Load()
	go func() { running.Wait(); close(done) }()
	for netx.Sleep(done, syncPollInterval) {
		if !background { // Otherwise the main loop does it.
			y.report.Progress(false)
		}
	}
	return cost, result, context.Cause(ctx)
}

func (y *Syncer) comparePart(ctx context.Context, source, target string, mode compare.Mode, part compare.Part) (cost passCost, result *compare.Result, err error) {
	began, waited := time.Now(), time.Duration(0)
	unmeasured := func(f func() error) error {
		defer func(from time.Time) { waited += time.Since(from) }(time.Now())
		return f()
	}
	access := *y.s
	access.Ctx, access.Note = client.WithRetries(ctx, &client.RetryPolicy{}), nil
	result, err = compare.Run(access, compare.Options{
		Source: source, Target: target, SourceWho: y.o.SourceWho, ExplainSource: y.o.ExplainSourceReply,
		Databases: y.o.Databases, Scope: y.o.Scope,
		Began: func(int) {}, Progress: func(int, int) {}, Found: func(string) {},
		Sync: &compare.Sync{
			Part:        part,
			Mode:        mode,
			StatsDiffer: func(key string) { y.differs(groupStats, []byte(key)) },
			Copy: func(db int, keys []string) error {
				cost.different += int64(len(keys))
				return unmeasured(func() error { return y.copyAgain(ctx, int64(db), keys) })
			},
			Read: func(page compare.Page) error {
				return unmeasured(func() error { return y.paceComparison(ctx, page) })
			},
		},
	})
	if err != nil {
		return cost, nil, retryable(err)
	}
	cost.busy, cost.keys = time.Since(began)-waited, int64(result.SourceKeys)
	return cost, result, nil
}

func (y *Syncer) shardOf(db int64, key string) *syncShard {
	slot := y.target.accepts.Layout.Source.Of(int(db), []byte(key))
	at := slices.IndexFunc(y.shards, func(sh *syncShard) bool { return sh.slots.Has(slot) })
	return y.shards[max(at, 0)] // All keys of a pinned tenant are in its only shard.
}

// paceComparison charges a page to the shard that owns its first key. The other keys may belong to other shards, so
// this errs on the side of less load.
func (y *Syncer) paceComparison(ctx context.Context, page compare.Page) error {
	sh := y.shardOf(int64(page.DB), page.Keys[0])
	if page.OfSource {
		sh.compared.Add(int64(len(page.Keys)))
		sh.engine.throttle.spend(len(page.Keys), page.Bytes)
	} else {
		sh.engine.throttle.spend((len(page.Keys)+2)/3, 0) // The source is asked only whether it has them.
	}
	if wait := sh.engine.throttle.delay(); wait > 0 {
		netx.Sleep(ctx.Done(), wait)
	}
	return context.Cause(ctx)
}

// copyAgain returns when the target has confirmed the new copies.
func (y *Syncer) copyAgain(ctx context.Context, db int64, keys []string) error {
	if err := y.target.accepts.Layout.omission(db); err != nil {
		return fatal{err}
	}
	owned := map[*syncShard][]string{}
	for _, key := range keys {
		sh := y.shardOf(db, key)
		owned[sh] = append(owned[sh], key)
	}
	errs := make(chan error, len(owned))
	for sh, keys := range owned {
		go func() {
			errs <- sh.engine.do(ctx, func(k *copier) error {
				for batch := range slices.Chunk(keys, k.throttle.batch()) {
					if err := cmp.Or(context.Cause(ctx), k.pace()); err != nil {
						return nil // The caller has given up, or the copy is abandoned.
					}
					if err := k.copyKeys(db, batch); err != nil {
						return err
					}
				}
				return nil
			})
		}()
	}
	var first error
	for range owned {
		first = cmp.Or(first, <-errs)
	}
	return cmp.Or(first, context.Cause(ctx))
}
