package server

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// rates are the moving averages of INFO's instantaneous fields, sampled by
// cron. Loops publish what they have done once a tick.
type rates struct {
	commands, netIn, netOut metrics.Meter
	cycles, cycleNanos      metrics.Meter // of the event loops
	keyUses                 metrics.Meter // reads and changes of keys; not in INFO
	local                   metrics.Meter // commands other than those of slot imports; not in INFO
}

// recentTicks is how many samples describe the current load. A single one may miss what a loop publishes.
const recentTicks = 2

func (r *rates) reset() {
	for _, m := range []*metrics.Meter{&r.commands, &r.netIn, &r.netOut, &r.cycles, &r.cycleNanos, &r.keyUses, &r.local} {
		m.Reset()
	}
}

// published is what others may read of one loop, or of the pool, at any time.
type published struct {
	mu    sync.Mutex
	stats workerStats
	keys  command.Stats
	// As of the loop's last tick.
	thread osproc.ThreadTime
	recent metrics.RecentPeaks

	behind atomic.Bool // a reply has left before its command was counted
}

func (p *published) store(st *workerStats, keys *command.Stats) {
	p.mu.Lock()
	errors := p.stats.errors
	if st.errorsTotal != p.stats.errorsTotal {
		errors = maps.Clone(st.errors)
	}
	p.stats, p.keys = *st, *keys
	p.stats.errors = errors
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

func (p *published) addTo(t *totals, u *clientUsage, now int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.addStats(&p.stats, &p.keys)
	t.thread = t.thread.Plus(p.thread)
	in, out := p.recent.Longest(now)
	u.maxIn, u.maxOut = max(u.maxIn, in), max(u.maxOut, out)
}

// addPublished adds what the loops and the pool published last. That has no counters per command.
func (s *Server) addPublished(t *totals, u *clientUsage) {
	now := s.sinceStart()
	for _, l := range s.loops {
		l.published.addTo(t, u, now)
	}
	s.pool.published.addTo(t, u, now)
}

// sampleRates feeds the meters. It reports whether something has happened
// lately.
func (s *Server) sampleRates() bool {
	var t totals
	s.addPublished(&t, new(clientUsage))
	now := time.Now()
	s.rates.commands.Sample(t.commands, now)
	s.rates.keyUses.Sample(t.keys.Dirty+t.keys.Hits+t.keys.Misses, now)
	s.rates.local.Sample(t.commands-t.imported, now)
	s.rates.netIn.Sample(t.netIn, now)
	s.rates.netOut.Sample(t.netOut, now)
	s.rates.cycles.Sample(t.cycles, now)
	s.rates.cycleNanos.Sample(t.cycleNanos, now)
	if s.bus != nil {
		s.bus.SampleWrites(s.repl.Stream.Offset(), s.life.isLoaded(), now)
	}
	return s.rates.netIn.PerSecond()+s.rates.netOut.PerSecond() > 0
}
