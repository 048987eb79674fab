package locks

import (
	"runtime"
	"sync/atomic"
	"time"

	"clusternode/internal/sys/cpus"
	"clusternode/internal/sys/osproc"
)

const (
	// slowAfter is the duration, in ns, from which a tenant's unit counts as slow.
	slowAfter = int64(20 * time.Millisecond)
	// slowMemory is how long a tenant's next unit is then expected to be slow too.
	slowMemory = int64(time.Second)
	// timeSlice is how long a slow unit runs before it lets other units use its CPU.
	timeSlice = int64(2 * time.Millisecond)
	// yieldEvery is how often it offers the CPU to other threads.
	yieldEvery = int64(50 * time.Microsecond)
	// maxTurnWait bounds the wait for a CPU, so that the unit notices its time limit and SCRIPT KILL.
	maxTurnWait = 50 * time.Millisecond
)

// Scheduler keeps the slow units of tenants from delaying other clients. Times are in ns on one monotonic clock.
type Scheduler struct {
	cpus    chan struct{} // a semaphore
	slow    atomic.Int64  // units
	watched atomic.Int64  // see Turn.Watch
}

// NewScheduler returns a scheduler that gives slow units half of the CPUs.
func NewScheduler() *Scheduler {
	return &Scheduler{cpus: make(chan struct{}, max(1, cpus.Available()/2))}
}

// AnySlow reports whether a tenant's slow unit runs or waits for its slot.
func (s *Scheduler) AnySlow() bool { return s.slow.Load() > 0 }

// MayBecomeSlow reports whether a tenant's work runs outside an event loop.
func (s *Scheduler) MayBecomeSlow() bool { return s.watched.Load() > 0 }

// History records a tenant's long units. The zero value has none.
type History struct {
	offLoop   atomic.Int64 // units that have run too long for an event loop
	slowUntil atomic.Int64 // 0 unless the tenant counts as slow
}

// RunsLong reports whether one of the tenant's units is running for too long for an event loop.
func (h *History) RunsLong() bool { return h.offLoop.Load() > 0 }

// Slow reports whether the tenant has recently had a slow unit. That is not forgotten while the global lock is wanted,
// or tenants that take turns could delay it forever.
func (h *History) Slow(now int64, gateWanted bool) bool {
	until := h.slowUntil.Load()
	if until != 0 && now > until && !gateWanted {
		return !h.slowUntil.CompareAndSwap(until, 0)
	}
	return until != 0
}

// Turn is the scheduler's state for one unit of a tenant. It belongs to the unit's worker.
type Turn struct {
	scheduler *Scheduler
	history   *History

	offLoop, slow     bool // it is included in these counts
	hasCPU            bool
	sliceEnd, yieldAt int64
	watch             *time.Timer // see Watch
}

// Begin starts a turn before the unit waits for its slot.
func (s *Scheduler) Begin(h *History, expectSlow bool) Turn {
	if expectSlow {
		s.slow.Add(1)
	}
	return Turn{scheduler: s, history: h, slow: expectSlow}
}

// Watch is called when a unit or a long command runs outside an event loop. It then counts as slow after a while, even
// if it never calls Pace. The turn may be the zero value.
func (t *Turn) Watch(now int64) {
	if t.scheduler == nil || t.watch != nil {
		return
	}
	s, h := t.scheduler, t.history
	s.watched.Add(1)
	t.watch = time.AfterFunc(time.Duration(slowAfter), func() {
		h.slowUntil.Store(now + slowAfter + slowMemory)
		s.slow.Add(1)
	})
}

// MarkLong makes History.RunsLong true until the turn ends.
func (t *Turn) MarkLong() {
	if !t.offLoop {
		t.offLoop = true
		t.history.offLoop.Add(1)
	}
}

// Pace is called regularly by a long unit that is not on an event loop. It may sleep.
func (t *Turn) Pace(began, now int64) {
	t.MarkLong()
	if t.hasCPU && now >= t.yieldAt { // an event loop may have been woken on this CPU
		start := time.Now()
		osproc.Yield()
		// Yielding takes at most half of the time. On a saturated machine, a valid script would reach its limit otherwise.
		t.yieldAt = now + 2*int64(time.Since(start)) + yieldEvery
	}
	if now < t.sliceEnd {
		return
	}
	start := time.Now()
	t.releaseCPU()
	runtime.Gosched() // Go would preempt it only after 10 ms
	if now-began >= slowAfter {
		t.history.slowUntil.Store(now + slowMemory)
		if !t.slow {
			t.slow = true
			t.scheduler.slow.Add(1)
		}
		select {
		case t.scheduler.cpus <- struct{}{}:
			t.hasCPU = true
		case <-time.After(maxTurnWait):
		}
	}
	t.sliceEnd = now + int64(time.Since(start)) + timeSlice
}

func (t *Turn) releaseCPU() {
	if t.hasCPU {
		t.hasCPU = false
		<-t.scheduler.cpus
	}
}

// End ends a turn, which may be the zero value.
func (t *Turn) End() {
	t.releaseCPU()
	if t.offLoop {
		t.history.offLoop.Add(-1)
	}
	if t.slow {
		t.scheduler.slow.Add(-1)
	}
	if t.watch != nil {
		t.scheduler.watched.Add(-1)
		if !t.watch.Stop() {
			t.scheduler.slow.Add(-1)
		}
	}
	*t = Turn{}
}
