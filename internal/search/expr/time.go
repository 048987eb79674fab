package expr

import (
	"fmt"
	"math"
	"time"

	"github.com/itchyny/timefmt-go"
)

const (
	// maxTimestamp, in seconds, is far within the range of time.Time.
	maxTimestamp = 1e15
	// maxFormat limits a time format, and the sets of characters of split.
	maxFormat = 1024
)

func timeOf(v Value) (time.Time, bool) {
	seconds, ok := v.Float()
	return time.Unix(int64(seconds), 0).UTC(), ok && math.Abs(seconds) <= maxTimestamp
}

// calendar is a function of a Unix timestamp in UTC, which gives null for any other value.
func calendar(apply func(time.Time) int64) function {
	return plain(1, 1, func(args []Value) (Value, error) {
		t, ok := timeOf(args[0])
		if !ok {
			return null, nil
		}
		return Num(float64(apply(t))), nil
	})
}

func formatTime(args []Value) (Value, error) {
	layout := "%FT%TZ"
	if len(args) > 1 {
		layout = args[1].Text()
	}
	if len(layout) > maxFormat {
		return null, fmt.Errorf("the format can have at most %d bytes", maxFormat)
	}
	t, ok := timeOf(args[0])
	if !ok {
		return null, nil
	}
	return Str(timefmt.Format(t, layout)), nil
}

// parseTime gives null for text that does not have the format.
func parseTime(s string, args []Value) (Value, error) {
	t, err := timefmt.Parse(s, args[0].Text())
	if err != nil {
		return null, nil
	}
	return Num(float64(t.Unix())), nil
}
