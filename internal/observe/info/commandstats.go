package info

import (
	"slices"

	"clusternode/internal/observe/latency"
	"clusternode/metrics"
)

// commandFamily is INFO commandstats.
var commandFamily = &family{
	Rows: (*sample).commands,
	Series: []metrics.Series{
		{
			Name: "commands_total", Help: "Calls per command.",
			Kind: metrics.Count, Labels: []string{"cmd"}, Field: "calls",
		},
		{
			Name: "commands_duration_seconds_total", Help: "Total execution time per command, in seconds.",
			Kind: metrics.Count, Labels: []string{"cmd"}, Field: "usec", Scale: 1e-6,
		},
		{
			Name: "commands_rejected_calls_total", Help: "Calls rejected before execution, per command.",
			Kind: metrics.Count, Labels: []string{"cmd"}, Field: "rejected_calls",
		},
		{
			Name: "commands_failed_calls_total", Help: "Calls that ran and failed, per command.",
			Kind: metrics.Count, Labels: []string{"cmd"}, Field: "failed_calls",
		},
	},
}

func (s *sample) commands(yield func(*metrics.Row)) {
	perCmd := s.totals().PerCommand
	for i := range perCmd {
		st := &perCmd[i]
		if st.Calls+st.Rejected+st.Failed == 0 {
			continue
		}
		micros := float64(st.Nanos) / 1000
		per := 0.0
		if st.Calls > 0 {
			per = micros / float64(st.Calls)
		}
		name := s.Env.Table.ByID(i).FullName()
		yield(s.row("cmdstat_"+name, name, []metrics.Field{
			{Name: "calls", Value: metrics.Int(st.Calls)},
			{Name: "usec", Value: metrics.Int(int64(micros))},
			{Name: "usec_per_call", Value: metrics.Float(per, 2)},
			{Name: "rejected_calls", Value: metrics.Int(st.Rejected)},
			{Name: "failed_calls", Value: metrics.Int(st.Failed)},
		}...))
	}
}

// errorFamily is INFO errorstats.
var errorFamily = &family{
	Rows: (*sample).errors,
	Series: []metrics.Series{
		{
			Name: "errors_total", Help: "Error replies per error code.",
			Kind: metrics.Count, Labels: []string{"err"}, Field: "count",
		},
	},
}

func (s *sample) errors(yield func(*metrics.Row)) {
	counts := s.totals().errorCounts()
	names := make([]string, 0, len(counts))
	for name := range counts {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		yield(s.row("errorstat_"+name, name, metrics.Field{Name: "count", Value: metrics.Int(counts[name])}))
	}
}

// latencyFamily is INFO latencystats. It is empty while latency-tracking is off.
var latencyFamily = &family{Rows: (*sample).latencies, Series: latency.CommandSeries}

func (s *sample) latencies(yield func(*metrics.Row)) {
	if !s.Latency.Tracking() {
		return
	}
	times := s.Host.CommandTimes()
	if times == nil {
		return
	}
	var totalNanos func(id int) int64
	if s.scrape { // only Prometheus shows the sums
		totalNanos = func(id int) int64 { return s.totals().PerCommand[id].Nanos }
	}
	s.Latency.CommandRows(times, totalNanos, yield)
	times.Release()
}
