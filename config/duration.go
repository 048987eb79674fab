package config

import (
	"strconv"
	"strings"
	"time"
)

const (
	day = 24 * time.Hour
	// maxDuration leaves room to add two values in a time.Duration.
	maxDuration = 36500 * day
)

// durationUnits are in descending order.
var durationUnits = []struct {
	suffix string
	length time.Duration
}{{"d", day}, {"h", time.Hour}, {"m", time.Minute}, {"s", time.Second}, {"ms", time.Millisecond}}

// durationCodec reads an integer with a unit, and keeps milliseconds in num.
type durationCodec struct{ min, max time.Duration }

func (durationCodec) kind() string { return "duration" }

func (c durationCodec) parse(words []string, _ Value) (Value, error) {
	w, err := one(words)
	if err != nil {
		return Value{}, err
	}
	suffix := strings.TrimLeft(w, "0123456789")
	digits := strings.TrimSuffix(w, suffix)
	for _, u := range durationUnits {
		// Units are case-sensitive, so that a retention of 6M is not taken for six minutes.
		if suffix != u.suffix || digits == "" {
			continue
		}
		n, err := strconv.ParseInt(digits, 10, 64)
		if err != nil || n > int64(c.max/u.length) || time.Duration(n)*u.length < c.min {
			return Value{}, wordingf("argument must be between %s and %s inclusive", formatDuration(c.min), formatDuration(c.max))
		}
		return Value{num: n * u.length.Milliseconds()}, nil
	}
	return Value{}, wording("argument must be an integer followed by ms, s, m, h or d")
}

func (durationCodec) format(v Value) string {
	return formatDuration(time.Duration(v.num) * time.Millisecond)
}

func (c durationCodec) lines(name string, v, def Value) []line {
	return single(name+" "+c.format(v), v, def)
}

// formatDuration uses the largest unit that loses nothing.
func formatDuration(d time.Duration) string {
	units := durationUnits
	for len(units) > 1 && d%units[0].length != 0 {
		units = units[1:]
	}
	return strconv.FormatInt(int64(d/units[0].length), 10) + units[0].suffix
}
