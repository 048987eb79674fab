package osproc

import (
	"sync/atomic"
	"time"
)

const (
	validFor = int64(time.Millisecond)
	// precision bounds the error of a comparison of the two clocks. Smaller differences are
	// ignored, so that the time does not jitter.
	precision = int64(100 * time.Microsecond)
)

// WallClock derives the wall clock from readings of the monotonic clock, which cost half as much and which workers take
// anyway. It keeps the offset between the two. The first conversion in each millisecond checks that, so a step of the
// system clock is noticed without a timer, also on an idle node. It is safe for concurrent use after Init.
type WallClock struct {
	monotonic, wall func() int64 // ns

	offset atomic.Int64 // wall minus monotonic
	due    atomic.Int64 // the monotonic time from which offset has to be checked
}

// Init sets the monotonic clock, in nanoseconds.
func (c *WallClock) Init(monotonic func() int64) {
	c.monotonic, c.wall = monotonic, func() int64 { return time.Now().UnixNano() }
}

// UnixMillis converts a recent reading of the monotonic clock.
func (c *WallClock) UnixMillis(reading int64) int64 {
	if reading >= c.due.Load() {
		c.compare()
	}
	return (c.offset.Load() + reading) / int64(time.Millisecond)
}

// compare corrects the offset. A thread that is preempted between two readings cannot tell
// when it read the wall clock, so it only moves the offset into the range that is certain.
func (c *WallClock) compare() {
	before, wall, after := c.monotonic(), c.wall(), c.monotonic()
	old := c.offset.Load()
	if certain := min(max(old, wall-after), wall-before); certain-old > precision || old-certain > precision {
		c.offset.CompareAndSwap(old, certain)
	}
	c.due.Store(before + validFor)
}
