package ranges

import (
	"cmp"
	"math"
	"slices"

	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
)

// maxWindow limits the samples that a finder reads ahead.
const maxWindow = 1 << 16

// A finder looks up the stored samples between which twa interpolates, also outside the
// range. Each lookup in the series decodes a chunk, so it reads further ahead the more it is used.
type finder struct {
	series  series.Series
	options *Options
	ahead   int
	// window has consecutive samples that pass the filters, ascending. A NaN marks an end of the series.
	window []aggregator.Point
}

// around returns the last sample before a timestamp, and the one that follows it.
func (f *finder) around(t int64) neighbors {
	if n := len(f.window); n == 0 || t <= f.window[0].Time || t > f.window[n-1].Time {
		f.ahead = min(4*f.ahead+1, maxWindow)
		before, after := 2, 1+f.ahead
		if f.options.Reverse {
			before, after = after, before
		}
		f.window = f.window[:0]
		f.read(0, t-1, true, before)
		slices.Reverse(f.window)
		f.read(t, math.MaxInt64, false, after)
	}
	i, _ := slices.BinarySearchFunc(f.window, t, func(p aggregator.Point, t int64) int { return cmp.Compare(p.Time, t) })
	found := neighbors{before: f.window[i-1], after: f.window[i]}
	switch n := len(f.window); {
	case n < 4 && math.IsNaN(f.window[0].Value) && math.IsNaN(f.window[n-1].Value): // the series has at most one sample
	case math.IsNaN(found.before.Value):
		found.reach = (f.window[2].Time - f.window[1].Time) / 2
	case math.IsNaN(found.after.Value):
		found.reach = (f.window[n-2].Time - f.window[n-3].Time) / 2
	}
	return found
}

// nearest returns the sample before or after a timestamp.
func (f *finder) nearest(t int64, before bool) aggregator.Point {
	kept := len(f.window)
	switch {
	case before:
		f.read(0, t-1, true, 1)
	case t < math.MaxInt64:
		f.read(t+1, math.MaxInt64, false, 1)
	default:
		return aggregator.Point{Value: math.NaN()}
	}
	p := f.window[kept]
	f.window = f.window[:kept]
	return p
}

// read appends n samples to the window, or fewer and the mark of the end.
func (f *finder) read(from, to int64, reverse bool, n int) {
	if from = max(from, f.series.Horizon()); from <= to {
		for timestamps, values := range f.series.Batches(from, to, reverse) {
			for i, v := range values[:f.options.filter(timestamps, values)] {
				if math.IsNaN(v) {
					continue
				}
				f.window = append(f.window, aggregator.Point{Time: timestamps[i], Value: v})
				if n--; n == 0 {
					return
				}
			}
		}
	}
	end := aggregator.Point{Time: math.MaxInt64, Value: math.NaN()}
	if reverse {
		end.Time = -1
	}
	f.window = append(f.window, end)
}
