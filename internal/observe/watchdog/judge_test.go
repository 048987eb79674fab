package watchdog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"clusternode/keyspace"
	"clusternode/slots"
)

const limit = 15 * time.Second

func slotHeld(d time.Duration, working bool) keyspace.Standstill {
	return keyspace.Standstill{Slot: 7, SlotFor: d, Working: working}
}

func gateRaised(d time.Duration) keyspace.Standstill {
	return keyspace.Standstill{GateFor: d, GateRaised: true, Working: true}
}

func TestWhenANodeIsStalled(t *testing.T) {
	const slot7 = "the lock of slot 7 is not released"
	for name, tc := range map[string]struct {
		at    func(d time.Duration) sample
		after time.Duration // 0: never
		why   string
	}{
		"idle":         {func(time.Duration) sample { return sample{} }, 0, ""},
		"leaked slot":  {func(d time.Duration) sample { return sample{Standstill: slotHeld(d, false)} }, limit, slot7},
		"slow command": {func(d time.Duration) sample { return sample{Standstill: slotHeld(d, true)} }, longestCommand, slot7},
		"busy script":  {func(d time.Duration) sample { return sample{Standstill: slotHeld(d, true), script: true} }, 0, ""},
		"script that waits for a leaked slot": {
			func(d time.Duration) sample { return sample{Standstill: slotHeld(d, false), script: true} }, limit, slot7},
		"slot after a long script": {
			func(d time.Duration) sample { return sample{Standstill: slotHeld(d, true), script: d <= time.Hour} }, time.Hour + longestCommand, slot7},
		"leaked script lock": {
			func(d time.Duration) sample {
				return sample{Standstill: keyspace.Standstill{Slot: slots.Count, SlotFor: d}}
			},
			limit, "the lock of scripts is not released"},
		"leaked pin": {
			func(d time.Duration) sample { return sample{Standstill: keyspace.Standstill{GateFor: d}} }, limit, "the global lock is not granted"},
		"global lock behind a busy script": {
			func(d time.Duration) sample {
				return sample{Standstill: keyspace.Standstill{GateFor: d, Working: true}, script: true}
			}, 0, ""},
		"global lock":  {func(d time.Duration) sample { return sample{Standstill: gateRaised(d)} }, limit, "the global lock is not released"},
		"long save":    {func(d time.Duration) sample { return sample{Standstill: gateRaised(d), loopFor: d, fileIO: true} }, 0, ""},
		"blocked loop": {func(d time.Duration) sample { return sample{loopFor: d} }, limit, "an event loop is blocked"},
	} {
		var j judge
		var after time.Duration
		var why string
		for d := time.Second; d < 2*time.Hour && why == ""; d += time.Second {
			if why = j.next(tc.at(d), time.Second, limit); why != "" {
				after = d
			}
		}
		assert.Equal(t, tc.after, after, name)
		assert.Equal(t, tc.why, why, name)
	}
}

func TestWhenABlockedNodeStopsItsHeartbeats(t *testing.T) {
	const step = 50 * time.Millisecond
	raised := func(d time.Duration) sample { return sample{Standstill: gateRaised(d)} }
	for name, tc := range map[string]struct {
		at             func(d time.Duration) sample
		timeout, after time.Duration // after 0: never
	}{
		"global lock":   {raised, 3 * time.Second, 750 * time.Millisecond},
		"short timeout": {raised, 500 * time.Millisecond, 1500 * time.Millisecond},
		"long save":     {func(d time.Duration) sample { return sample{Standstill: gateRaised(d), fileIO: true} }, 3 * time.Second, 0},
		"slow command":  {func(d time.Duration) sample { return sample{Standstill: slotHeld(d, true)} }, 3 * time.Second, 0},
		"global lock behind a busy script": {func(d time.Duration) sample {
			return sample{Standstill: keyspace.Standstill{GateFor: d, Working: true}, script: true}
		}, 3 * time.Second, 0},
	} {
		var j judge
		var after time.Duration
		for d := step; d < time.Minute && after == 0; d += step {
			if j.next(tc.at(d), step, limit); j.blocksAll(tc.at(d), tc.timeout) {
				after = d
			}
		}
		assert.Equal(t, tc.after, after, name)
		assert.False(t, j.blocksAll(sample{}, tc.timeout), name)
	}
}

func TestOnlyProgressEndsAStall(t *testing.T) {
	var j judge
	assert.NotEmpty(t, j.next(sample{Standstill: slotHeld(limit, false)}, limit, limit))
	assert.NotEmpty(t, j.next(sample{Standstill: slotHeld(limit+time.Second, true), script: true}, time.Second, limit))
	assert.Empty(t, j.next(sample{}, time.Second, limit))
}

func TestLoopTimes(t *testing.T) {
	var l loopTimes
	for i, steps := range [][]int64{{0, 1, 5}, {0, 2, 5}, {0, 3, 5}} {
		assert.Equal(t, time.Duration(i)*time.Second, l.longest(steps, time.Second))
	}
	assert.Zero(t, l.longest([]int64{0, 4, 6}, time.Second))
}
