package ranges

import (
	"slices"
	"sync"

	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
)

// A Sink takes the rows of a result in batches, which it must not keep. Each timestamp has
// Options.Width values. An error ends the query.
type Sink interface {
	Rows(timestamps []int64, values []float64) error
}

// Input is a series whose slot is locked.
type Input struct {
	Series series.Series
	// Open is the open bucket of the rule that writes the series, if LATEST has found one.
	Open    series.Sample
	HasOpen bool
}

// AddOpenBucket sets Open, if the source has a rule for the series' key.
func (in *Input) AddOpenBucket(source series.Series, key []byte) {
	if i := source.RuleFor(key); i >= 0 {
		_, rule := source.Rule(i)
		in.Open = series.Sample{Time: rule.Start, Value: rule.State.Value()}
		in.HasOpen = rule.Start != series.NoBucket
	}
}

// Last returns the newest sample.
func (in *Input) Last() (series.Sample, bool) {
	if in.HasOpen {
		return in.Open, true
	}
	return in.Series.Last()
}

// A Reader runs one query on any number of series. It is not safe for concurrent use.
type Reader struct {
	options   Options
	weighted  bool  // one of the aggregators is twa
	emptyLeft int64 // the empty buckets that all series together may still have

	// These fields belong to the current series.
	finder finder
	sink   Sink
	reply  replySink
	left   int64 // the rows that may follow; 0 after an error
	err    error
	bucket bucket
	begun  bool  // there is a bucket
	newest int64 // the timestamp of the sample that was aggregated last
	states []aggregator.State

	// The rows that the sink has not got yet.
	timestamps []int64
	values     []float64
}

var readers = sync.Pool{New: func() any { return new(Reader) }}

// NewReader returns a Reader, which should be closed.
func NewReader(o *Options) *Reader {
	r := readers.Get().(*Reader)
	r.options = *o
	r.weighted = o.weighted()
	r.emptyLeft = maxEmptyValues / int64(o.Width())
	return r
}

// Close releases the buffers.
func (r *Reader) Close() {
	*r = Reader{states: r.states, timestamps: r.timestamps, values: r.values, reply: replySink{batch: r.reply.batch}}
	readers.Put(r)
}

func (o *Options) weighted() bool { return slices.Contains(o.Aggregators, aggregator.TWA) }

// bounds returns the timestamps between which samples must be read.
func (o *Options) bounds(s series.Series) (from, to int64) {
	from, to = max(o.From, s.Horizon()), o.To
	if n := len(o.timestamps); n > 0 {
		return max(from, o.timestamps[0]), min(to, o.timestamps[n-1])
	}
	return from, to
}

// Read passes the rows of a series to a sink.
func (r *Reader) Read(in *Input, sink Sink) error {
	o := &r.options
	if o.From > o.To {
		return nil
	}
	r.finder = finder{series: in.Series, options: o, window: r.finder.window[:0]}
	r.sink = sink
	r.left, r.err, r.begun = o.Count, nil, false
	r.states = r.states[:0]
	for _, kind := range o.Aggregators {
		r.states = append(r.states, aggregator.New(kind))
	}

	from, to := o.bounds(in.Series)
	withOpen := in.HasOpen && from <= in.Open.Time && in.Open.Time <= to
	if withOpen && o.Reverse {
		r.take([]int64{in.Open.Time}, []float64{in.Open.Value})
	}
	if from <= to {
		for timestamps, values := range in.Series.Batches(from, to, o.Reverse) {
			if r.take(timestamps, values); r.left == 0 {
				break
			}
		}
	}
	if withOpen && !o.Reverse {
		r.take([]int64{in.Open.Time}, []float64{in.Open.Value})
	}
	if o.Aggregators != nil {
		r.finish()
	}
	return r.err
}

func (r *Reader) take(timestamps []int64, values []float64) {
	n := r.options.filter(timestamps, values)
	if r.options.Aggregators != nil {
		r.aggregate(timestamps[:n], values[:n])
		return
	}
	n = int(min(int64(n), r.left))
	r.left -= int64(n)
	r.send(timestamps[:n], values[:n])
}

func (r *Reader) send(timestamps []int64, values []float64) {
	if r.err == nil && len(timestamps) > 0 {
		if r.err = r.sink.Rows(timestamps, values); r.err != nil {
			r.left = 0
		}
	}
}

func (o *Options) filters() bool { return o.byValue || o.timestamps != nil }

// filter moves the samples that pass to the front, and returns their number.
func (o *Options) filter(timestamps []int64, values []float64) (n int) {
	if !o.filters() {
		return len(timestamps)
	}
	for i, t := range timestamps {
		v := values[i]
		passes := !o.byValue || o.low <= v && v <= o.high
		if passes && o.timestamps != nil {
			_, passes = slices.BinarySearch(o.timestamps, t)
		}
		if passes {
			timestamps[n], values[n] = t, v
			n++
		}
	}
	return n
}
