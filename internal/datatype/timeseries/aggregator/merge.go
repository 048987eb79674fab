package aggregator

import "math"

// Reduces reports whether the order of samples is irrelevant, as it must be for GROUPBY.
func (k Kind) Reduces() bool { return k.Valid() && k != First && k != Last && k != TWA }

// Merge adds the samples of another state of the same kind, which Reduces.
func (s *State) Merge(other *State) {
	if !other.filled {
		return
	}
	if !s.filled {
		*s = *other
		return
	}
	sum, count := s.value+other.value, s.count+other.count
	if s.kind == Avg && (s.overflowed || other.overflowed || math.IsInf(sum, 0)) {
		share := float64(other.count) / float64(count)
		sum = float64(s.Value()*(1-share)) + float64(other.Value()*share)
		s.overflowed = true
	}
	s.value, s.count = sum, count
	s.squares += other.squares
	s.low, s.high = min(s.low, other.low), max(s.high, other.high)
}

// Reduced is Value for GROUPBY, where the sum of no values is NaN.
func (s *State) Reduced() float64 {
	if s.kind == Sum && !s.filled {
		return math.NaN()
	}
	return s.Value()
}
