package server

import (
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/latency"
)

// slotHeld is told how long housekeeping kept a slot locked.
func (s *Server) slotHeld(work string, longest time.Duration) {
	event := latency.EventExpireCycle
	if work != "expire" {
		event = latency.EventDefragCycle
	}
	s.obs.latency.Event(event, int64(longest))
}

// commandTimes sums the histograms of all workers. The caller is a pooled worker
// outside the gate, holds it, or is the only loop; nil is some other goroutine.
func (s *Server) commandTimes(w *worker) *latency.Histograms {
	sum := latency.BorrowHistograms(s.env.Table)
	for _, l := range s.loops {
		s.onLoop(w, l, func() { sum.Add(&l.worker().meter.times) })
	}
	s.obs.latency.AddPooled(sum)
	if w != nil && w.l == nil {
		sum.Add(&w.meter.times)
	}
	return sum
}

// resetCommandTimes starts all histograms anew; the world is stopped.
func (s *Server) resetCommandTimes() {
	for _, l := range s.loops {
		l.worker().meter.times = latency.NewHistograms(s.env.Table)
	}
	s.obs.latency.ResetPooled()
}

func (s *Server) handleLatencyHistogram(x *core.Ctx) {
	s.obs.latency.ReplyHistogram(x, s.commandTimes(workerOf(x)))
}
