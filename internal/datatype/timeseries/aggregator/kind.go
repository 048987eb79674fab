package aggregator

import (
	"math"
	"strings"
)

// Kind identifies an aggregator. The numbers are those of the RDB format.
type Kind uint8

// The aggregators. All but CountNaN and CountAll ignore NaN.
const (
	Min Kind = iota + 1
	Max
	Sum
	Avg
	Count
	First
	Last
	Range
	StdP
	StdS
	VarP
	VarS
	TWA
	CountNaN
	CountAll
)

var names = [...]string{
	Min: "min", Max: "max", Sum: "sum", Avg: "avg", Count: "count", First: "first", Last: "last", Range: "range",
	StdP: "std.p", StdS: "std.s", VarP: "var.p", VarS: "var.s", TWA: "twa", CountNaN: "countnan", CountAll: "countall",
}

// Parse finds an aggregator by its name, in any case.
func Parse(name []byte) (Kind, bool) {
	for k := Min; k <= CountAll; k++ {
		if len(name) == len(names[k]) && strings.EqualFold(string(name), names[k]) {
			return k, true
		}
	}
	return 0, false
}

// Valid reports whether k is an aggregator.
func (k Kind) Valid() bool { return k >= Min && k <= CountAll }

// String returns the name in lower case.
func (k Kind) String() string {
	if !k.Valid() {
		return "none"
	}
	return names[k]
}

// Accepts reports whether the aggregator uses a sample with this value.
func (k Kind) Accepts(value float64) bool {
	return k == CountAll || math.IsNaN(value) == (k == CountNaN)
}

// Bucket returns the bucket of a timestamp. The end is exclusive. Both are clamped to the range of
// timestamps, so compare starts to tell buckets apart. The duration must be positive, and the other
// arguments must not be negative.
func Bucket(timestamp, duration, alignment int64) (start, end int64) {
	offset := Offset(timestamp, duration, alignment)
	return max(timestamp-offset, 0), timestamp + min(duration-offset, math.MaxInt64-timestamp)
}

// Offset returns the distance of a timestamp from the start of its bucket, which may be before 0.
func Offset(timestamp, duration, alignment int64) int64 {
	offset := (timestamp - alignment) % duration
	if offset < 0 {
		offset += duration
	}
	return offset
}
