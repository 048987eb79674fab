package server

import (
	"sync/atomic"
	"time"

	"clusternode/command"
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

// published are the counts of one worker that others may read at any time, as
// of its last tick.
type published struct {
	commands, netIn, netOut, cycles, cycleNanos atomic.Int64
	changes                                     atomic.Int64 // of the data
	lookups                                     atomic.Int64 // hits and misses
	local                                       atomic.Int64 // commands other than those of slot imports
}

func (p *published) store(st *workerStats, keys *command.Stats) {
	p.changes.Store(keys.Dirty)
	p.lookups.Store(keys.Hits + keys.Misses)
	p.commands.Store(st.commands)
	p.local.Store(st.commands - st.imported)
	p.netIn.Store(st.netIn)
	p.netOut.Store(st.netOut)
	p.cycles.Store(st.cycles)
	p.cycleNanos.Store(st.cycleNanos)
}

// sampleRates feeds the meters. It reports whether something has happened
// lately.
func (s *Server) sampleRates() bool {
	var commands, in, out, cycles, nanos, keyUses, local int64
	add := func(p *published) {
		commands += p.commands.Load()
		local += p.local.Load()
		in += p.netIn.Load()
		out += p.netOut.Load()
		cycles += p.cycles.Load()
		nanos += p.cycleNanos.Load()
		keyUses += p.changes.Load() + p.lookups.Load()
	}
	for _, l := range s.loops {
		add(&l.published)
	}
	add(&s.pool.published)
	now := time.Now()
	s.rates.commands.Sample(commands, now)
	s.rates.keyUses.Sample(keyUses, now)
	s.rates.local.Sample(local, now)
	s.rates.netIn.Sample(in, now)
	s.rates.netOut.Sample(out, now)
	s.rates.cycles.Sample(cycles, now)
	s.rates.cycleNanos.Sample(nanos, now)
	return s.rates.netIn.PerSecond()+s.rates.netOut.PerSecond() > 0
}
