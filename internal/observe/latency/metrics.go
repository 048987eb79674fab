package latency

import "clusternode/metrics"

// CommandSeries are the Prometheus series of CommandRows.
var CommandSeries = []metrics.Series{
	{Name: "latency_percentiles_usec", Help: "Latency percentiles per command, in microseconds.", Kind: metrics.Summary, Labels: []string{"cmd"}},
	{Name: "commands_latencies_usec", Help: "Latency per command, in microseconds.", Kind: metrics.Histogram, Labels: []string{"cmd"}},
}

// CommandRows yields INFO latencystats: percentiles of each command that was called, in
// microseconds. totalNanos returns a command's total execution time by its Spec.ID.
// With a nil totalNanos, the rows have only what INFO prints.
func (t *Tracker) CommandRows(times *Histograms, totalNanos func(id int) int64, yield func(*metrics.Row)) {
	percentiles := *t.percentiles.Load()
	for _, spec := range t.table.Specs() {
		h := times.by[spec.ID()]
		if h == nil || h.Total() == 0 {
			continue
		}
		row := metrics.Row{Name: "latency_percentiles_usec_" + spec.FullName(), Fields: make([]metrics.Field, len(percentiles))}
		for i, p := range percentiles {
			row.Fields[i] = metrics.Field{Name: "p" + p.text, Value: metrics.Float(float64(h.Percentile(p.percent))/1000, 3)}
		}
		if totalNanos != nil {
			row.Labels = []string{spec.FullName()}
			row.Spread = &metrics.Spread{Count: h.Total(), Sum: float64(totalNanos(spec.ID())) / 1000,
				Quantiles: make(map[float64]float64), Buckets: make(map[float64]uint64)}
			for i, p := range percentiles {
				row.Spread.Quantiles[p.percent] = row.Fields[i].Value.Number()
			}
			for _, st := range h.Cumulative() {
				row.Spread.Buckets[float64(st.Value/1000)] = st.Count
			}
		}
		yield(&row)
	}
}

// Metrics are the Prometheus series of the slow log and the latency monitor.
var Metrics = []metrics.Item[*Tracker]{
	metrics.Gauge("", func(t *Tracker) int64 { return int64(t.slowlog.len()) }).As("slowlog_length").Saying("Number of entries in the slow log."),
	metrics.Gauge("", func(t *Tracker) int64 { return t.lastSlow().id }).As("slowlog_last_id").Saying("ID of the latest slow log entry."),
	metrics.Gauge("", func(t *Tracker) int64 { return t.lastSlow().amount }).As("last_slow_execution_duration_seconds").Times(1e-6).
		Saying("Execution time of the latest slow log entry, in seconds."),
	&metrics.Family[*Tracker]{Rows: (*Tracker).spikes, Series: []metrics.Series{
		{Name: "latency_spike_last", Help: "Time of the latest latency spike per event, as a Unix timestamp in seconds.", Kind: metrics.Level, Labels: []string{"event_name"}, Field: "unix"},
		{Name: "latency_spike_duration_seconds", Help: "Duration of the latest latency spike per event, in seconds.", Kind: metrics.Level, Labels: []string{"event_name"}, Field: "ms", Scale: 1e-3},
	}},
}

// lastSlow is the newest entry of SLOWLOG; zeros if there is none.
func (t *Tracker) lastSlow() *slowEntry {
	if list := t.slowlog.newest(1); len(list) > 0 {
		return list[0]
	}
	return &slowEntry{}
}

// spikes are the latest spikes of the latency monitor's events.
func (t *Tracker) spikes(yield func(*metrics.Row)) {
	names, events := t.monitor.list()
	for _, name := range names {
		of := events[name]
		last := of.last()
		yield(&metrics.Row{Labels: []string{name}, Fields: []metrics.Field{
			{Name: "unix", Value: metrics.Int(last.unix)},
			{Name: "ms", Value: metrics.Int(last.ms)},
		}})
	}
}
