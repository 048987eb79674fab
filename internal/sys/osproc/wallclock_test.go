package osproc

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// machine has two clocks. Its thread is preempted for delay before it reads the wall clock.
type machine struct {
	WallClock
	up, booted, delay time.Duration
	wallReads         int
}

func newMachine() *machine {
	m := &machine{booted: 1000 * time.Hour}
	m.monotonic = func() int64 { return int64(m.up) }
	m.wall = func() int64 {
		m.up += m.delay
		m.wallReads++
		return int64(m.booted + m.up)
	}
	return m
}

// lag is by how many milliseconds the clock is behind after some time has passed.
func (m *machine) lag(after time.Duration) int64 {
	m.up += after
	want := (m.booted + m.up).Milliseconds()
	return want - m.UnixMillis(int64(m.up))
}

func TestFirstReadingAfterAStepIsRight(t *testing.T) {
	m := newMachine()
	for _, step := range []time.Duration{0, time.Hour, -2 * time.Hour, time.Millisecond} {
		m.booted += step
		assert.Zero(t, m.lag(time.Millisecond), step)
	}
}

func TestPreemptionDoesNotMoveTheClock(t *testing.T) {
	m := newMachine()
	assert.Zero(t, m.lag(0))
	m.delay = 50 * time.Millisecond
	assert.Zero(t, m.lag(time.Second))
	assert.Zero(t, m.lag(0))
}

func TestWallClockIsReadOncePerMillisecond(t *testing.T) {
	m := newMachine()
	for range 3000 {
		m.lag(time.Microsecond)
	}
	assert.Equal(t, 3, m.wallReads)
}

func TestSystemClock(t *testing.T) {
	var c WallClock
	start := time.Now()
	c.Init(func() int64 { return int64(time.Since(start)) })
	assert.InDelta(t, start.UnixMilli(), c.UnixMillis(0), float64(time.Minute.Milliseconds()))
}
