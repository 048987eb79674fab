package region

import (
	"slices"
	"sync/atomic"
	"time"
)

const (
	// UnknownLag is the lag of a replica that has not been current since it started.
	UnknownLag time.Duration = -1
	// ProbeEvery is the interval at which a replica asks a primary in another region for its offset.
	ProbeEvery = 200 * time.Millisecond

	maxProbes = 128
)

// probe is the primary's position, at some moment after the replica has asked for it.
type probe struct {
	asked   time.Duration
	history uint32
	offset  int64
}

// Tracker measures a replica's lag on its own clock. Once the replica has reached the offset that its primary has
// reported, it has every write from before the question. The lag thus includes a round trip.
type Tracker struct {
	pending  []probe       // the oldest first
	current  time.Duration // when the last probe that was reached was asked; 0: none was
	measured time.Duration // how long that took
}

// Note takes an answer of the primary.
func (t *Tracker) Note(asked time.Duration, history uint32, offset int64) {
	if len(t.pending) == maxProbes { // the lag is so large that half the resolution is enough
		for i := range maxProbes / 2 {
			t.pending[i] = t.pending[2*i+1]
		}
		t.pending = t.pending[:maxProbes/2]
	}
	t.pending = append(t.pending, probe{asked, history, offset})
}

// Reset discards the answers. current is a time at which the node had every write, as a primary has during its lease, or 0.
func (t *Tracker) Reset(current time.Duration) { *t = Tracker{current: current} }

// Advance takes the replica's position. histories are the replication IDs that its data may have.
func (t *Tracker) Advance(now time.Duration, offset int64, histories ...uint32) {
	for i, p := range slices.Backward(t.pending) {
		if p.offset <= offset && slices.Contains(histories, p.history) {
			t.current, t.measured = p.asked, now-p.asked
			t.pending = slices.Delete(t.pending, 0, i+1)
			return
		}
	}
}

// Age is the time since the replica is known to have had every write, or UnknownLag.
func (t *Tracker) Age(now time.Duration) time.Duration {
	if t.current == 0 {
		return UnknownLag
	}
	return now - t.current
}

// Lag is the last measurement, or Age if the next one is overdue.
func (t *Tracker) Lag(now time.Duration) time.Duration {
	age := t.Age(now)
	if age == UnknownLag || age > t.measured+2*ProbeEvery {
		return age
	}
	return t.measured
}

// Gauge passes the lag to other goroutines.
type Gauge struct{ plusOne atomic.Int64 }

// Store sets the lag.
func (g *Gauge) Store(lag time.Duration) { g.plusOne.Store(int64(lag) + 1) }

// Load returns the lag, or UnknownLag. g may be nil.
func (g *Gauge) Load() time.Duration {
	if g == nil {
		return UnknownLag
	}
	return time.Duration(g.plusOne.Load() - 1)
}
