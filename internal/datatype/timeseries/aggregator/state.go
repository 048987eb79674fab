package aggregator

import "math"

// State is an aggregator with the samples of one bucket so far. Create it with New or FromWords.
type State struct {
	kind       Kind
	filled     bool
	overflowed bool    // the sum of Avg became too large, so value is the mean
	value      float64 // the sum, the first or last value, or the area of TWA
	squares    float64
	low, high  float64
	count      uint64
	curve      curve
}

// quietNaN is the NaN of C, which RDB files have. That of package math has other bits.
const quietNaN = 0x7ff8 << 48

// New returns the state of an empty bucket.
func New(k Kind) State {
	s := State{kind: k, value: math.Float64frombits(quietNaN)}
	s.Reset()
	return s
}

// Kind returns the aggregator.
func (s *State) Kind() Kind { return s.kind }

// Filled reports whether the bucket has a sample that the aggregator accepts.
func (s *State) Filled() bool { return s.filled }

// Reset empties the bucket. Last keeps its value, which is the result of an empty bucket.
func (s *State) Reset() {
	s.filled, s.overflowed = false, false
	s.squares, s.count = 0, 0
	s.low, s.high = math.MaxFloat64, -math.MaxFloat64
	if s.kind != Last {
		s.value = 0
	}
	if s.kind == TWA {
		s.curve = curve{}
	}
}

// Add adds a sample, unless the aggregator ignores its value.
func (s *State) Add(timestamp int64, value float64) {
	s.AddBatch([]int64{timestamp}, []float64{value})
}

// AddBatch is Add for several samples. Only TWA reads the timestamps.
func (s *State) AddBatch(timestamps []int64, values []float64) {
	before := s.count
	switch s.kind {
	case Min, Max, Range:
		s.addExtremes(values)
	case Sum:
		s.addSum(values)
	case Avg:
		s.addMean(values)
	case StdP, StdS, VarP, VarS:
		s.addSquares(values)
	case Count:
		s.count += uint64(len(values) - countNaN(values))
	case CountNaN:
		s.count += uint64(countNaN(values))
	case CountAll:
		s.count += uint64(len(values))
	case First, Last:
		s.pick(values, s.kind == Last)
	case TWA:
		s.addArea(timestamps, values)
	}
	if s.count != before {
		s.filled = true
	}
}

// AddOlder is AddBatch for samples that come in descending order.
func (s *State) AddOlder(timestamps []int64, values []float64) {
	if s.kind == First || s.kind == Last {
		s.pick(values, s.kind == First)
	} else {
		s.AddBatch(timestamps, values)
	}
}

// pick keeps the value that is added first, or with final the one that is added last.
func (s *State) pick(values []float64, final bool) {
	if !final {
		for i := 0; i < len(values) && !s.filled; i++ {
			s.keep(values[i])
		}
		return
	}
	for i := len(values) - 1; i >= 0; i-- {
		if s.keep(values[i]) {
			return
		}
	}
}

func (s *State) keep(v float64) bool {
	if math.IsNaN(v) {
		return false
	}
	s.value, s.filled = v, true
	return true
}

func countNaN(values []float64) (n int) {
	for _, v := range values {
		if math.IsNaN(v) {
			n++
		}
	}
	return n
}

func (s *State) addExtremes(values []float64) {
	for len(values) > 0 && math.IsNaN(values[0]) {
		values = values[1:]
	}
	s.filled = s.filled || len(values) > 0
	// The built-in min and max would propagate NaN, and order the two zeros.
	if s.kind != Max {
		low := s.low
		for _, v := range values {
			if v < low {
				low = v
			}
		}
		s.low = low
	}
	if s.kind != Min {
		high := s.high
		for _, v := range values {
			if v > high {
				high = v
			}
		}
		s.high = high
	}
}

func (s *State) addSum(values []float64) {
	sum, count := s.value, s.count
	for _, v := range values {
		if !math.IsNaN(v) {
			sum += v
			count++
		}
	}
	s.value, s.count = sum, count
}

func (s *State) addMean(values []float64) {
	if !s.overflowed {
		sum, count := s.value, s.count
		if s.addSum(values); !math.IsInf(s.value, 0) {
			return
		}
		s.value, s.count = sum, count
	}
	for _, v := range values {
		if math.IsNaN(v) {
			continue
		}
		s.count++
		switch n := float64(s.count); {
		case s.overflowed:
			s.value += v/n - s.value/n
		case math.IsInf(s.value+v, 0):
			s.value = s.value/n + v/n
			s.overflowed = !math.IsInf(s.value, 0)
		default:
			s.value += v
		}
	}
}

func (s *State) addSquares(values []float64) {
	sum, squares, count := s.value, s.squares, s.count
	for _, v := range values {
		if !math.IsNaN(v) {
			sum += v
			squares += float64(v * v)
			count++
		}
	}
	s.value, s.squares, s.count = sum, squares, count
}

// Value returns the result. For a bucket that is not Filled, that is 0 for sums and counts, the
// previous value for Last, and otherwise NaN.
func (s *State) Value() float64 {
	switch s.kind {
	case Sum, Last:
		return s.value
	case Count, CountNaN, CountAll:
		return float64(s.count)
	}
	if !s.filled {
		return math.NaN()
	}
	switch s.kind {
	case Min:
		return s.low
	case Max:
		return s.high
	case Range:
		return s.high - s.low
	case Avg:
		if !s.overflowed {
			return s.value / float64(s.count)
		}
	case VarP, VarS:
		return s.variance()
	case StdP, StdS:
		return math.Sqrt(s.variance())
	case TWA:
		return s.weightedMean()
	}
	return s.value
}

func (s *State) variance() float64 {
	ofSample := s.kind == VarS || s.kind == StdS
	if ofSample && s.count == 1 {
		return 0
	}
	n := float64(s.count)
	mean := s.value / n
	variance := (s.squares - 2*s.value*s.value/n + float64(mean*mean*n)) / n
	if ofSample {
		return variance * n / (n - 1)
	}
	return variance
}
