package server

import (
	"sync"

	"clusternode/command"
	"clusternode/internal/sys/osproc"
)

// totals are the counters of several workers together.
type totals struct {
	workerStats
	keys   command.Stats
	perCmd []cmdStats
	thread osproc.ThreadTime // of the event loops
}

func newTotals(s *Server) *totals {
	t := &totals{perCmd: make([]cmdStats, s.env.Table.Len())}
	t.errors = make(map[string]int64)
	return t
}

// spareTotals holds *totals that no reading uses, because one is larger than an INFO reply.
var spareTotals sync.Pool

// borrowTotals is newTotals that reuses one from spareTotals.
func borrowTotals(s *Server) *totals {
	t, _ := spareTotals.Get().(*totals)
	if t == nil || len(t.perCmd) != s.env.Table.Len() {
		return newTotals(s)
	}
	clear(t.errors)
	clear(t.perCmd)
	*t = totals{workerStats: workerStats{errors: t.errors}, perCmd: t.perCmd}
	return t
}

// add counts a worker in; its owner calls it, or the world is stopped.
func (t *totals) add(w *worker) {
	t.addStats(&w.meter.stats, &w.meter.keys)
	for from, to := range w.meter.changedRanges {
		addCommandStats(t.perCmd[from:to], w.meter.perCmd[from:to])
	}
}

func (t *totals) addTotals(o *totals) {
	t.addStats(&o.workerStats, &o.keys)
	addCommandStats(t.perCmd, o.perCmd)
}

func (t *totals) addStats(st *workerStats, keys *command.Stats) {
	t.commands += st.commands
	t.netIn += st.netIn
	t.netOut += st.netOut
	t.reads += st.reads
	t.writes += st.writes
	t.errorsTotal += st.errorsTotal
	t.imported += st.imported
	t.parked += st.parked
	t.offloaded += st.offloaded
	t.cycles += st.cycles
	t.cycleNanos += st.cycleNanos
	t.commandNanos += st.commandNanos
	t.errorsOver = t.errorsOver || st.errorsOver
	if t.errors == nil && len(st.errors) > 0 {
		t.errors = make(map[string]int64)
	}
	for prefix, n := range st.errors {
		t.errors[prefix] += n
	}
	t.keys.Hits += keys.Hits
	t.keys.Misses += keys.Misses
	t.keys.Expired += keys.Expired
	t.keys.Restored += keys.Restored
	t.keys.Dirty += keys.Dirty
}

func addCommandStats(sum, perCmd []cmdStats) {
	for i := range perCmd {
		b := &perCmd[i]
		if b.calls|b.nanos|b.rejected == 0 { // most commands are never called
			continue
		}
		a := &sum[i]
		a.calls += b.calls
		a.nanos += b.nanos
		a.rejected += b.rejected
		a.failed += b.failed
	}
}

// errorsDisabled is what errorstats shows alone, once, when there are too many
// different errors: as Redis 7.2, until CONFIG RESETSTAT.
const errorsDisabled = "ERRORSTATS_DISABLED"

// errorCounts is what INFO errorstats shows. The caller must not change it.
func (t *totals) errorCounts() map[string]int64 {
	if t.errorsOver || len(t.errors) > maxErrorPrefixes {
		return map[string]int64{errorsDisabled: 1}
	}
	return t.errors
}

// resetStat starts all statistics anew, but not the count of changes since the
// last save, which is none; the world is stopped.
func (s *Server) resetStat() {
	for _, l := range s.loops {
		w := l.worker()
		dirty := w.meter.keys.Dirty
		w.meter.reset()
		w.meter.keys.Dirty = dirty
		l.published.store(&w.meter.stats, &w.meter.keys)
	}
	s.rates.reset()
	s.resetCommandTimes()
	s.pool.mu.Lock()
	dirty := s.pool.counted.keys.Dirty
	s.pool.counted = newTotals(s)
	s.pool.counted.keys.Dirty = dirty
	s.pool.published.store(&s.pool.counted.workerStats, &s.pool.counted.keys)
	s.pool.mu.Unlock()
	s.counters.accepted.Store(0)
	s.counters.rejected.Store(0)
	s.counters.outputDisconnects.Store(0)
	s.counters.queryDisconnects.Store(0)
	s.counters.unexpectedErrors.Store(0)
	s.repl.primary.ResetStats()
	s.net.proxy.ResetStats()
	s.clients.limit.evicted.Store(0)
	s.memory.resetStat()
	s.memory.evictedScriptsBase.Store(s.scripting.cache.Stats().Evicted)
	s.resetSlotUsage()
	house := s.ks.HouseStats()
	s.counters.houseBase.Store(&house)
}
