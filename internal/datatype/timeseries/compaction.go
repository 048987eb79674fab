package timeseries

import (
	"cmp"
	"math"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
)

// action is what a rule does to its destination.
type action uint8

const (
	closeBucket   action = iota // stores a sample as TS.ADD does
	correctBucket               // stores a sample
	deleteBuckets
)

// update is one change of a destination.
type update struct {
	action   action
	dest     []byte
	from, to int64 // a sample is stored at from
	value    float64
}

// updates collects changes while the source is open.
type updates struct {
	list  []update
	names []byte // holds the names in list
	// key is the destination that is being changed. As a local variable, it would be allocated each time.
	key core.Key
}

var updatesPool = sync.Pool{New: func() any { return new(updates) }}

// with adds an update to u, which may be nil.
func (u *updates) with(up update) *updates {
	if u == nil {
		u = updatesPool.Get().(*updates)
	}
	u.names = append(u.names, up.dest...)
	up.dest = u.names[len(u.names)-len(up.dest):]
	u.list = append(u.list, up)
	return u
}

// apply changes the destinations of a source, and releases u, which may be nil.
func (u *updates) apply(c *core.Ctx, source *core.Key) (err error) {
	if u == nil {
		return nil
	}
	for _, up := range u.list {
		if dest, ok := openDestination(c, source, up.dest, &u.key); ok {
			err = cmp.Or(err, up.apply(c, &u.key, &dest))
		} else {
			removeRule(c, source, up.dest)
		}
	}
	*u = updates{list: u.list[:0], names: u.names[:0]}
	updatesPool.Put(u)
	return err
}

func (up update) apply(c *core.Ctx, k *core.Key, dest *series.Editor) error {
	if up.action == deleteBuckets {
		n, err := dest.Delete(up.from, up.to)
		if n > 0 {
			c.ChangedUnindexed(k)
		}
		return err
	}
	if up.droppedBy(dest.Series) {
		return nil
	}
	if err := dest.Put(up.from, up.value); err != nil {
		return err
	}
	c.ChangedUnindexed(k)
	if up.action == closeBucket {
		c.Notify(core.NotifyModule, "ts.add:dest", k)
	}
	return nil
}

// droppedBy reports whether a destination does not take the sample of an update.
func (up update) droppedBy(dest series.Series) bool {
	if last, ok := dest.Last(); ok && up.action == closeBucket {
		if up.from < dest.Horizon() || ignores(dest, last, series.Sample{Time: up.from, Value: up.value}) {
			return true
		}
	}
	if !math.IsNaN(up.value) {
		return false
	}
	_, exists := dest.Get(up.from) // as with the duplicate policy LAST, NaN replaces nothing
	return exists
}

func bucketStart(r *series.Rule, t int64) int64 {
	start, _ := aggregator.Bucket(t, r.Duration, r.Align)
	return start
}

// compactSample runs the rules of an open series for a sample that it has just stored.
func compactSample(c *core.Ctx, k *core.Key, source series.Series, s series.Sample, late bool) error {
	var u *updates
	last, _ := source.Last()
	for i := range source.RuleCount() {
		dest, r := source.Rule(i)
		c.InvalidateLinked(k, dest) // LATEST reads the open bucket
		start, end := aggregator.Bucket(s.Time, r.Duration, r.Align)
		switch {
		case late && start == bucketStart(r, last.Time):
			reopen(source, r, start)
			continue
		case late:
			u = u.with(correction(source, r, dest, start))
			continue
		case r.Start == series.NoBucket:
			r.State.SetBucket(start, end, false)
		case start != r.Start:
			if r.State.AddNext(s.Time, s.Value); r.State.Filled() {
				u = u.with(update{action: closeBucket, dest: dest, from: r.Start, value: r.State.Value()})
			}
			r.State.Advance(start, end)
		}
		r.Start = start
		r.State.Add(s.Time, s.Value)
	}
	return u.apply(c, k)
}

// correction returns the update for a closed bucket whose samples have changed.
func correction(source series.Series, r *series.Rule, dest []byte, start int64) update {
	state, _ := recompute(source, r, start)
	if !state.Filled() {
		return update{action: deleteBuckets, dest: dest, from: start, to: start}
	}
	return update{action: correctBucket, dest: dest, from: start, value: state.Value()}
}

// reopen makes the bucket of the newest sample the open one, and computes its state again.
func reopen(source series.Series, r *series.Rule, start int64) {
	state, accepted := recompute(source, r, start)
	if accepted == 0 && !r.State.Filled() {
		state.MarkUnfilled()
	}
	r.Start, r.State = start, state
}

// recompute aggregates the retained samples of a bucket, and counts those that the aggregator accepts.
func recompute(source series.Series, r *series.Rule, start int64) (state aggregator.State, accepted int) {
	_, end := aggregator.Bucket(start, r.Duration, r.Align)
	last := end - 1
	if bucketStart(r, end) == start { // the end was clamped to the highest timestamp
		last = end
	}
	state = aggregator.New(r.Kind)
	state.SetBucket(start, end, false)
	if r.Kind == aggregator.TWA {
		if previous, ok := firstSample(source, source.Horizon(), start-1, true); ok {
			state.SetPreviousUnfiltered(previous)
		}
	}
	for times, values := range source.Batches(max(start, source.Horizon()), last, false) {
		accepted += state.AddUnfiltered(times, values)
	}
	if r.Kind == aggregator.TWA && last < end {
		if next, ok := firstSample(source, end, math.MaxInt64, false); ok {
			state.AddNextUnfiltered(next)
		}
	}
	return state, accepted
}

// firstSample returns the first sample of a range.
func firstSample(s series.Series, from, to int64, reverse bool) (series.Sample, bool) {
	for times, values := range s.Batches(from, to, reverse) {
		return series.Sample{Time: times[0], Value: values[0]}, true
	}
	return series.Sample{}, false
}
