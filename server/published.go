package server

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/info"
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// recentTicks is how many samples describe the current load. A single one may miss what a loop publishes.
const recentTicks = 2

// published is what others may read of one loop, or of the pool, at any time.
type published struct {
	mu    sync.Mutex
	stats info.WorkerStats
	keys  core.Stats
	// As of the loop's last tick.
	thread osproc.ThreadTime
	recent metrics.RecentPeaks

	behind atomic.Bool // a reply has left before its command was counted
}

func (p *published) store(st *info.WorkerStats, keys *core.Stats) {
	p.mu.Lock()
	errors := p.stats.Errors
	if st.ErrorsTotal != p.stats.ErrorsTotal {
		errors = maps.Clone(st.Errors)
	}
	p.stats, p.keys = *st, *keys
	p.stats.Errors = errors
	p.mu.Unlock()
	if p.behind.Load() {
		p.behind.Store(false)
	}
}

// publish lets INFO on other loops see the counters. It precedes each reply and ends each round.
func (w *worker) publish() {
	if w.l != nil && len(w.s.loops) > 1 {
		w.l.published.store(&w.meter.stats, &w.meter.keys)
	}
}

// publishAll also publishes what is too costly for each round. It runs on the loop's thread.
func (w *worker) publishAll() {
	p := &w.l.published
	p.store(&w.meter.stats, &w.meter.keys)
	w.meter.thread = osproc.ThreadTime{}
	if w.l.sessions == nil { // the proxy's loops have no thread of their own
		w.meter.thread = w.meter.threadBase.Plus(osproc.ThreadTimes())
	}
	p.mu.Lock()
	p.thread, p.recent = w.meter.thread, w.meter.recent
	p.mu.Unlock()
}

func (p *published) addTo(t *info.Totals, u *clientUsage, now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.AddWorker(&p.stats, &p.keys)
	t.LoopTime = t.LoopTime.Plus(p.thread)
	in, out := p.recent.Longest(now)
	u.maxIn, u.maxOut = max(u.maxIn, in), max(u.maxOut, out)
}

// addPublished adds what the loops and the pool published last. That has no counters per command.
func (s *Server) addPublished(t *info.Totals, u *clientUsage) {
	now := s.sinceStart()
	for _, l := range s.loops {
		l.published.addTo(t, u, now)
	}
	s.pool.published.addTo(t, u, now)
}

// sampleRates feeds the meters. It reports whether something has happened
// lately.
func (s *Server) sampleRates() bool {
	var t info.Totals
	s.addPublished(&t, new(clientUsage))
	now := time.Now()
	s.rates.Sample(&t, now)
	if s.bus != nil {
		s.bus.SampleWrites(s.repl.Stream.Offset(), s.life.isLoaded(), now)
	}
	return s.rates.NetIn.PerSecond()+s.rates.NetOut.PerSecond() > 0
}
