package ranges

import (
	"math"

	"clusternode/internal/datatype/timeseries/series"
)

// Estimates in nanoseconds.
const (
	decodeCost    = 10  // for a sample
	aggregateCost = 2   // for a sample and an aggregator
	formatCost    = 100 // for a value in the reply
)

// manySamples is a number of samples or rows beyond which a query is long in any case.
const manySamples = 200_000

// Cost estimates the nanoseconds of a query. It is too low for one that takes many milliseconds.
func (o *Options) Cost(s series.Series) int64 {
	from, to := o.bounds(s)
	if o.filters() && o.weighted() { // twa may search the whole series for a sample that passes
		from, to = 0, math.MaxInt64
	}
	samples := int64(s.Len())
	if samples > 2000 { // otherwise the estimate would cost more than it can save
		samples = int64(s.Estimate(from, to, manySamples))
	}
	rows := samples
	switch {
	case o.Aggregators == nil && !o.filters():
		samples = min(samples, o.Count)
	case o.empty:
		rows = o.buckets(s)
	case o.Aggregators != nil && rows > 100:
		rows = min(rows, o.buckets(s))
	}
	width := int64(o.Width())
	return samples*(decodeCost+width*aggregateCost) + min(rows, o.Count)*width*formatCost
}

// buckets estimates the number of buckets, including empty ones.
func (o *Options) buckets(s series.Series) int64 {
	from, to := o.From, o.To
	for chunk := range s.Chunks() {
		from = max(from, chunk.First)
		break
	}
	if !o.empty || !o.Latest { // the open bucket may be far from the samples
		last, _ := s.Last()
		to = min(to, last.Time)
	}
	return min(max(to-from, 0)/o.duration, manySamples) + 2
}
