package ranges

import (
	"math"

	"clusternode/internal/datatype/timeseries/aggregator"
)

// batchRows is how many aggregated rows a sink gets at once.
const batchRows = 256

// A bucket has the timestamps from start to last. The first bucket may start before 0.
type bucket struct{ start, last int64 }

func (o *Options) bucketAt(start int64) bucket { return bucket{start, addClamped(start, o.duration-1)} }

func (o *Options) bucketOf(t int64) bucket {
	return o.bucketAt(t - aggregator.Offset(t, o.duration, o.alignment))
}

// next returns the bucket that follows in the query's direction. There must be one.
func (o *Options) next(b bucket) bucket {
	if o.Reverse {
		return o.bucketAt(b.start - o.duration)
	}
	return o.bucketAt(b.start + o.duration)
}

// edges returns the part of a bucket over which twa averages.
func (o *Options) edges(b bucket) (start, end int64) {
	return max(b.start, o.From), min(addClamped(b.last, 1), o.To)
}

// addClamped adds a duration that is not negative.
func addClamped(t, duration int64) int64 { return min(t, math.MaxInt64-duration) + duration }

// prefix returns how many of the timestamps belong to the bucket.
func (b bucket) prefix(timestamps []int64, reverse bool) (n int) {
	final := timestamps[len(timestamps)-1]
	switch {
	case reverse && final < b.start:
		for timestamps[n] >= b.start {
			n++
		}
	case !reverse && final > b.last:
		for timestamps[n] <= b.last {
			n++
		}
	default:
		n = len(timestamps)
	}
	return n
}

func (r *Reader) aggregate(timestamps []int64, values []float64) {
	if !r.begun && len(timestamps) > 0 {
		r.begin(timestamps[0])
	}
	for len(timestamps) > 0 && r.left > 0 {
		n := r.bucket.prefix(timestamps, r.options.Reverse)
		if n > 0 {
			for i := range r.states {
				if r.options.Reverse {
					r.states[i].AddOlder(timestamps[:n], values[:n])
				} else {
					r.states[i].AddBatch(timestamps[:n], values[:n])
				}
			}
			r.newest = timestamps[n-1]
		}
		if timestamps, values = timestamps[n:], values[n:]; len(timestamps) > 0 {
			r.advance(aggregator.Point{Time: timestamps[0], Value: values[0]})
		}
	}
}

// begin opens the bucket of the first sample.
func (r *Reader) begin(t int64) {
	o := &r.options
	r.bucket, r.begun = o.bucketOf(t), true
	if !r.weighted {
		return
	}
	if o.empty {
		first, _ := o.outerBuckets()
		r.fill(first, o.distance(first, r.bucket))
	}
	start, end := o.edges(r.bucket)
	previous := r.finder.nearest(t, !o.Reverse)
	for i := range r.states {
		r.states[i].SetBucket(start, end, o.Reverse)
		r.states[i].SetPrevious(previous.Time, previous.Value)
	}
}

// advance closes the bucket, and opens that of the next sample.
func (r *Reader) advance(next aggregator.Point) {
	o := &r.options
	adjacent := o.next(r.bucket)
	target := adjacent
	if next.Time < target.start || next.Time > target.last {
		target = o.bucketOf(next.Time)
	}
	r.closeBucket(next, target)
	if o.empty && target != adjacent {
		r.fill(adjacent, o.distance(adjacent, target))
	}
}

// closeBucket emits the bucket, and empties the states for another one.
func (r *Reader) closeBucket(next aggregator.Point, target bucket) {
	filled, needsNeighbors := false, false
	for i := range r.states {
		s := &r.states[i]
		if s.Kind() == aggregator.TWA {
			s.AddNext(next.Time, next.Value)
		}
		needsNeighbors = needsNeighbors || !s.Filled() && r.options.readsNeighbors(s.Kind())
		filled = filled || s.Filled()
	}
	if filled || r.options.empty {
		var around neighbors
		if needsNeighbors {
			around = r.neighborsOf(r.bucket)
		}
		r.emit(r.bucket, &around)
	}
	for i := range r.states {
		if s := &r.states[i]; s.Kind() == aggregator.TWA {
			s.Advance(r.options.edges(target))
		} else {
			s.Reset()
		}
	}
	r.bucket = target
}

// finish emits the rows that follow the last sample.
func (r *Reader) finish() {
	o := &r.options
	if r.begun && r.left > 0 {
		var next aggregator.Point
		if r.weighted {
			next = r.finder.nearest(r.newest, o.Reverse)
		}
		r.closeBucket(next, r.bucket)
	}
	if r.weighted && o.empty {
		if first, final := o.outerBuckets(); !r.begun {
			r.fill(first, o.distance(first, final)+1)
		} else if r.bucket != final {
			r.fill(o.next(r.bucket), o.distance(r.bucket, final))
		}
	}
	r.flush()
}

// emit adds a row with the values of the states. An empty twa interpolates between the neighbors, and an empty
// last repeats the older one.
func (r *Reader) emit(b bucket, around *neighbors) {
	r.timestamps = append(r.timestamps, addClamped(max(b.start, 0), r.options.shift))
	for i := range r.states {
		s := &r.states[i]
		value := s.Value()
		switch {
		case s.Filled() || !r.options.readsNeighbors(s.Kind()):
		case s.Kind() == aggregator.TWA:
			value = around.mean(r.options.edges(b))
		case around.before.Time >= r.options.From:
			value = around.before.Value
		default:
			value = math.NaN()
		}
		r.values = append(r.values, value)
	}
	if r.left--; len(r.timestamps) == batchRows {
		r.flush()
	}
}

func (r *Reader) flush() {
	r.send(r.timestamps, r.values)
	r.timestamps, r.values = r.timestamps[:0], r.values[:0]
}
