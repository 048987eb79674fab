package aggregator

import "math"

// AddUnfiltered adds samples even if the aggregator does not accept their values. Redis does that when a rule recomputes
// a bucket, and its replicas must store the same result. It returns the number of accepted samples.
func (s *State) AddUnfiltered(timestamps []int64, values []float64) (accepted int) {
	from := 0
	for i, v := range values {
		if s.kind.Accepts(v) {
			accepted++
		} else {
			s.AddBatch(timestamps[from:i], values[from:i])
			s.force(timestamps[i], v)
			from = i + 1
		}
	}
	s.AddBatch(timestamps[from:], values[from:])
	return accepted
}

// SetPreviousUnfiltered is SetPrevious, also for NaN.
func (s *State) SetPreviousUnfiltered(p Point) { s.curve.latest, s.curve.preceded = p, true }

// AddNextUnfiltered is AddNext for TWA, also for NaN.
func (s *State) AddNextUnfiltered(p Point) {
	if s.AddNext(p.Time, p.Value); math.IsNaN(p.Value) {
		s.value, s.curve.to = p.Value, s.curve.exit
	}
}

// MarkUnfilled makes Filled false until the next accepted sample. The result will still include the earlier samples.
func (s *State) MarkUnfilled() { s.filled = false }

func (s *State) force(timestamp int64, value float64) {
	switch s.kind {
	case Count, CountNaN:
		s.count++
	case First:
		if !s.filled {
			s.value = value
		}
	case Last:
		s.value = value
	case Sum, Avg, StdP, StdS, VarP, VarS:
		s.value, s.squares = value, value
		s.count++
	case TWA:
		s.Add(timestamp, 0)
		s.value, s.curve.latest.Value = value, value
	}
	s.filled = true
}
