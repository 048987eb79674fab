package server

import "clusternode/internal/observe/info"

// newTotals returns empty totals with counters for every command.
func newTotals(s *Server) *info.Totals {
	t := new(info.Totals)
	t.Reset(s.env.Table.Len())
	return t
}

// resetStat implements CONFIG RESETSTAT, while the world is stopped. It keeps the count of changes, because the save
// rules depend on it.
func (s *Server) resetStat() {
	for _, l := range s.loops {
		w := l.worker()
		dirty := w.meter.keys.Dirty
		w.meter.reset()
		w.meter.keys.Dirty = dirty
		l.published.store(&w.meter.stats, &w.meter.keys)
	}
	s.rates.Reset()
	s.resetCommandTimes()
	s.pool.mu.Lock()
	dirty := s.pool.counted.Keys.Dirty
	s.pool.counted = newTotals(s)
	s.pool.counted.Keys.Dirty = dirty
	s.pool.published.store(&s.pool.counted.WorkerStats, &s.pool.counted.Keys)
	s.pool.mu.Unlock()
	s.repl.primary.ResetStats()
	s.net.proxy.ResetStats()
	s.access.Log.ResetCounters()
	s.memory.resetStat()
	s.resetSlotUsage()
	s.counters.Reset(s.ks.HouseStats(), s.scripting.cache.Stats().Evicted)
}
