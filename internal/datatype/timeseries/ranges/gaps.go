package ranges

import (
	"math"
	"slices"

	"clusternode/internal/datatype/timeseries/aggregator"
)

// maxEmptyValues limits the empty buckets of a query, multiplied by its aggregators.
const maxEmptyValues = 10_000_000

const errTooManyEmpty = Error("EMPTY would add more than 10000000 values. Use a shorter range, a longer bucketDuration or COUNT")

// outerBuckets returns the buckets at both ends of the range, in the query's direction.
func (o *Options) outerBuckets() (first, final bucket) {
	if o.Reverse {
		return o.bucketOf(o.To), o.bucketOf(o.From)
	}
	return o.bucketOf(o.From), o.bucketOf(o.To)
}

// distance returns the number of steps from one bucket to another.
func (o *Options) distance(a, b bucket) uint64 {
	return uint64(max(a.start, b.start)-min(a.start, b.start)) / uint64(o.duration)
}

// readsNeighbors reports whether an aggregator's result for an empty bucket depends on samples that it has not seen.
func (o *Options) readsNeighbors(k aggregator.Kind) bool {
	return k == aggregator.TWA || k == aggregator.Last && o.Reverse
}

// fill emits empty buckets, starting with b. With twa, it does so only between two samples.
func (r *Reader) fill(b bucket, count uint64) {
	n := int64(min(count, uint64(r.left)))
	if n == 0 {
		return
	}
	var around neighbors
	if slices.ContainsFunc(r.options.Aggregators, r.options.readsNeighbors) {
		around = r.neighborsOf(b)
	}
	if r.weighted && (math.IsNaN(around.before.Value) || math.IsNaN(around.after.Value)) {
		return
	}
	if n > r.emptyLeft {
		r.err, r.left = errTooManyEmpty, 0
		return
	}
	r.emptyLeft -= n
	for r.emit(b, &around); n > 1 && r.left > 0; n-- {
		b = r.options.next(b)
		r.emit(b, &around)
	}
}

// neighbors are two stored samples with only NaN between them. A missing one has the value NaN.
type neighbors struct {
	before, after aggregator.Point
	// reach is how far the first or last value of the series extends: half the distance to the adjacent sample.
	reach int64
}

// mean returns the twa of an empty bucket.
func (n *neighbors) mean(start, end int64) float64 {
	switch {
	case math.IsNaN(n.before.Value) && n.after.Time-end < n.reach:
		return n.after.Value
	case math.IsNaN(n.after.Value) && start-n.before.Time < n.reach:
		return n.before.Value
	}
	return aggregator.MeanBetween(n.before, n.after, start, end)
}

// neighborsOf returns the samples on both sides of the start of a bucket.
func (r *Reader) neighborsOf(b bucket) neighbors {
	start, _ := r.options.edges(b)
	return r.finder.around(start)
}
