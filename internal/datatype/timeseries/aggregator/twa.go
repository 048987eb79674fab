package aggregator

import "math"

// Point is a sample.
type Point struct {
	Time  int64
	Value float64
}

// curve is the state of TWA, which integrates the straight lines between samples. With a reverse
// query, the samples and the edges come in descending order.
type curve struct {
	latest      Point
	entry, exit int64 // the edges of the bucket
	from, to    int64 // the interval that the area covers
	preceded    bool  // the sample before the bucket is known
	reverse     bool
}

// SetBucket tells TWA the edges of an empty bucket, and whether samples come in descending order.
// SetBucket, SetPrevious and AddNext have no effect on other aggregators.
func (s *State) SetBucket(start, end int64, reverse bool) {
	if reverse {
		start, end = end, start
	}
	s.curve.entry, s.curve.exit, s.curve.reverse = start, end, reverse
}

// SetPrevious tells TWA the sample before an empty bucket. It ignores NaN.
func (s *State) SetPrevious(timestamp int64, value float64) {
	if !math.IsNaN(value) {
		s.curve.latest = Point{timestamp, value}
		s.curve.preceded = true
	}
}

// AddNext completes the bucket of TWA with the sample that follows it. It ignores NaN.
func (s *State) AddNext(timestamp int64, value float64) {
	if s.kind != TWA || !s.filled || math.IsNaN(value) {
		return
	}
	c := &s.curve
	s.value += area(c.latest, interpolate(c.latest, Point{timestamp, value}, c.exit))
	c.to = c.exit
}

// Advance is Reset followed by SetBucket. The last sample of a Filled bucket becomes the previous one.
func (s *State) Advance(start, end int64) {
	latest, reverse, filled := s.curve.latest, s.curve.reverse, s.filled
	s.Reset()
	s.SetBucket(start, end, reverse)
	if filled {
		s.SetPrevious(latest.Time, latest.Value)
	}
}

func (s *State) addArea(timestamps []int64, values []float64) {
	c := &s.curve
	sum, count, latest := s.value, s.count, c.latest
	for i, v := range values {
		if math.IsNaN(v) {
			continue
		}
		p := Point{timestamps[i], v}
		switch {
		case count > 0:
			sum += area(latest, p)
		case c.preceded:
			sum += area(interpolate(latest, p, c.entry), p)
			c.from = c.entry
		default:
			c.from = p.Time
		}
		latest = p
		count++
	}
	if count != s.count {
		s.value, s.count = sum, count
		c.latest, c.to = latest, latest.Time
	}
}

func (s *State) weightedMean() float64 {
	if s.curve.from == s.curve.to {
		return s.curve.latest.Value
	}
	return s.value / distance(s.curve.from, s.curve.to)
}

// MeanBetween is the result of TWA for an empty bucket that lies between two samples.
func MeanBetween(before, after Point, start, end int64) float64 {
	return (interpolate(before, after, start).Value + interpolate(before, after, end).Value) / 2
}

func interpolate(a, b Point, at int64) Point {
	if a.Time > b.Time {
		a, b = b, a
	}
	return Point{at, a.Value + float64(at-a.Time)*(b.Value-a.Value)/float64(b.Time-a.Time)}
}

func area(a, b Point) float64 { return float64((a.Value + b.Value) * distance(a.Time, b.Time) / 2) }

func distance(a, b int64) float64 { return float64(max(a-b, b-a)) }
