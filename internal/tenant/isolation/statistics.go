package isolation

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/command/core"
	"clusternode/internal/observe/latency"
	"clusternode/internal/tenant"
	"clusternode/metrics"
)

// baseline has the values of a tenant's counters at its last CONFIG RESETSTAT. The counters themselves keep counting,
// because the administrator's metrics and tools depend on them.
type baseline struct {
	mu     sync.Mutex
	values map[*atomic.Int64]int64
}

func (b *baseline) set(counters ...*atomic.Int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.values = make(map[*atomic.Int64]int64, len(counters))
	for _, counter := range counters {
		b.values[counter] = counter.Load()
	}
}

func (b *baseline) since(counter *atomic.Int64) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return counter.Load() - b.values[counter]
}

// resetStats is CONFIG RESETSTAT.
func resetStats(x *core.Ctx, l *login) {
	s := &l.account.Tenant().Stats
	s.ByCommand.Reset()
	l.baseline.set(&s.Logins, &s.Commands, &s.Rejected, &s.Throttled, &s.Expired, &s.Evicted, &s.Hits, &s.Misses)
	x.W.OK()
}

// commands yields the rows of INFO commandstats.
func (r *reading) commands(yield func(*metrics.Row)) {
	for id, stats := range r.t.Stats.ByCommand.Commands() {
		if stats == nil {
			continue
		}
		calls := stats.Calls()
		micros := float64(stats.Nanos.Load()) / 1000
		yield(&metrics.Row{Name: "cmdstat_" + r.x.Env.Table.ByID(id).FullName(), Fields: []metrics.Field{
			{Name: "calls", Value: metrics.Int(calls)},
			{Name: "usec", Value: metrics.Int(int64(micros))},
			{Name: "usec_per_call", Value: metrics.Float(micros/float64(max(calls, 1)), 2)},
			{Name: "rejected_calls", Value: metrics.Int(stats.Rejected.Load())},
			{Name: "failed_calls", Value: metrics.Int(stats.Failed.Load())},
		}})
	}
}

// errors yields the rows of INFO errorstats.
func (r *reading) errors(yield func(*metrics.Row)) {
	counts, _ := r.t.Stats.ByCommand.Errors()
	for _, code := range slices.Sorted(maps.Keys(counts)) {
		yield(&metrics.Row{Name: "errorstat_" + code, Fields: []metrics.Field{{Name: "count", Value: metrics.Int(counts[code])}}})
	}
}

func (r *reading) totalErrors() int64 {
	_, total := r.t.Stats.ByCommand.Errors()
	return total
}

// latencies yields the rows of INFO latencystats.
func (r *reading) latencies(yield func(*metrics.Row)) {
	times := r.g.histograms(r.t)
	defer times.Release()
	r.g.o.Latency.CommandRows(times, nil, yield)
}

// histograms returns the durations of a tenant's commands, or none while latency-tracking is off. The caller releases them.
func (g *guard) histograms(t *tenant.Tenant) *latency.Histograms {
	times := latency.BorrowHistograms(g.o.Env.Table)
	if !g.o.Latency.Tracking() {
		return times
	}
	for id, stats := range t.Stats.ByCommand.Commands() {
		if stats == nil {
			continue
		}
		for nanos, calls := range stats.Durations {
			times.Record(id, nanos, uint64(calls))
		}
	}
	return times
}

// latencyHistogram is LATENCY HISTOGRAM.
func (g *guard) latencyHistogram(x *core.Ctx, l *login) {
	if len(x.Args)-2 > x.Env.Table.Len() { // repeated names would make the reply arbitrarily expensive
		x.W.Error("ERR LATENCY HISTOGRAM got more names than there are commands. Name each command once")
		return
	}
	times := g.histograms(l.account.Tenant())
	defer times.Release()
	g.o.Latency.ReplyHistogram(x, times)
}

// latencyLatest is LATENCY LATEST. The latency monitor describes the node, so a tenant sees it as turned off.
func latencyLatest(x *core.Ctx, _ *login) { x.W.Array(0) }
