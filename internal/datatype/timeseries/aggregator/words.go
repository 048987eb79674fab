package aggregator

import "math"

// MaxWords is the length of the longest Layout.
const MaxWords = 11

// Words is a State as the fields of the RDB format. A double is given by its bits. The words after
// those of the Layout are 0. The first word is Filled.
type Words [MaxWords]uint64

// Layout has a letter for each of the Words in use: u for an unsigned integer, and d for a double.
func (k Kind) Layout() string {
	switch k {
	case Min, Max, Range:
		return "udd"
	case Avg, StdP, StdS, VarP, VarS:
		return "uddu"
	case First:
		return "udu"
	case TWA:
		return "ududuuuuuuu"
	}
	return "ud"
}

// Words encodes the state.
func (s *State) Words() Words {
	filled, value := flag(s.filled), math.Float64bits(s.value)
	switch s.kind {
	case Min, Max, Range:
		return Words{filled, math.Float64bits(s.high), math.Float64bits(s.low)}
	case Avg:
		return Words{filled, value, math.Float64bits(float64(s.count)), flag(s.overflowed)}
	case StdP, StdS, VarP, VarS:
		return Words{filled, value, math.Float64bits(s.squares), s.count}
	case First:
		return Words{filled, value, flag(!s.filled)}
	case Count, CountNaN, CountAll:
		return Words{filled, math.Float64bits(float64(s.count))}
	case TWA:
		c := &s.curve
		return Words{filled, value, uint64(c.latest.Time), math.Float64bits(c.latest.Value),
			uint64(c.entry), uint64(c.exit), uint64(c.from), uint64(c.to), flag(!c.preceded), s.count, flag(c.reverse)}
	}
	return Words{filled, value}
}

// FromWords decodes a state. Any words give a state that is safe to use.
func FromWords(k Kind, w *Words) State {
	s := State{kind: k, filled: w[0] != 0, value: math.Float64frombits(w[1])}
	switch k {
	case Min, Max, Range:
		s.high, s.low = s.value, math.Float64frombits(w[2])
	case Avg:
		s.count, s.overflowed = toCount(w[2]), w[3] != 0
	case StdP, StdS, VarP, VarS:
		s.squares, s.count = math.Float64frombits(w[2]), w[3]
	case Count, CountNaN, CountAll:
		s.count = toCount(w[1])
	case TWA:
		s.count = w[9]
		s.curve = curve{
			latest: Point{int64(w[2]), math.Float64frombits(w[3])},
			entry:  int64(w[4]), exit: int64(w[5]), from: int64(w[6]), to: int64(w[7]),
			preceded: w[8] == 0, reverse: w[10] != 0,
		}
	}
	return s
}

// toCount checks the range, outside which the conversion would depend on the platform.
func toCount(bits uint64) uint64 {
	if n := math.Float64frombits(bits); n >= 0 && n < 1<<63 {
		return uint64(n)
	}
	return 0
}

func flag(set bool) uint64 {
	if set {
		return 1
	}
	return 0
}
