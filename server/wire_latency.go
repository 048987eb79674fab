package server

import (
	"time"

	"clusternode/command"
	"clusternode/internal/observe/latency"
	"clusternode/metrics"
)

// slotHeld is told how long housekeeping kept a slot locked.
func (s *Server) slotHeld(work string, longest time.Duration) {
	event := latency.EventExpireCycle
	if work == "evacuate" {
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

func (s *Server) handleLatencyHistogram(x *command.Ctx) {
	s.obs.latency.ReplyHistogram(x, s.commandTimes(workerOf(x)))
}

// latencyFamily is INFO latencystats; it is empty while latency-tracking is off.
var latencyFamily = &family{Series: latency.CommandSeries, Rows: func(r *reading, yield func(*metrics.Row)) {
	t := &r.s.obs.latency
	if !t.Tracking() || r.givesUp() {
		return
	}
	var totalNanos func(id int) int64
	if r.w == nil { // only Prometheus shows them
		totalNanos = func(id int) int64 { return r.totals().perCmd[id].nanos }
	}
	times := r.s.commandTimes(r.w)
	t.CommandRows(times, totalNanos, yield)
	times.Release()
}}
