package server

import (
	"fmt"
	"strconv"
	"time"

	"clusternode/internal/sentinel"
	"clusternode/metrics"
)

// sentinelFigures is the table of INFO and /metrics in sentinel mode.
var sentinelFigures = metrics.New("redis", serverSection, clientsSection, statsSection, cpuSection, sentinelSection, pageSection,
	section{Items: []item{
		commandFamily, errorFamily,
		level("", func(r *reading) int64 { return int64(r.sentinel().CurrentEpoch) }).As("sentinel_current_epoch").Saying("Current epoch of the sentinel."),
		yes("", func(r *reading) bool { return r.sentinel().SaveError == nil }).As("sentinel_last_save_status").Saying("Whether the last save of the configuration file succeeded."),
	}},
)

var sentinelSection = section{Title: "Sentinel", Items: []item{
	level("sentinel_masters", func(r *reading) int64 { return int64(len(r.sentinel().Primaries)) }).As("sentinel_masters"),
	yes("sentinel_tilt", func(r *reading) bool { return r.sentinel().Tilt }).As("sentinel_tilt"),
	level("sentinel_tilt_since_seconds", func(r *reading) int64 {
		if !r.sentinel().Tilt {
			return -1
		}
		return int64(r.sentinel().TiltSince / time.Second)
	}),
	level("sentinel_running_scripts", func(r *reading) int64 { return int64(r.sentinel().RunningScripts) }).As("sentinel_running_scripts"),
	level("sentinel_scripts_queue_length", func(r *reading) int64 { return int64(r.sentinel().QueuedScripts) }).As("sentinel_scripts_queue_length"),
	level("sentinel_simulate_failure_flags", func(r *reading) int64 { return int64(r.sentinel().SimulateFailureFlags) }).As("sentinel_simulate_failure_flags"),
	perPrimary(func(i int, p sentinel.PrimaryStatus) metrics.Row {
		return metrics.Row{Name: "master" + strconv.Itoa(i), Fields: []metrics.Field{
			{Name: "name", Value: metrics.Text(p.Name)}, {Name: "status", Value: metrics.Text(p.Status)}, {Name: "address", Value: metrics.Text(p.Address)},
			{Name: "slaves", Value: metrics.Int(int64(p.Replicas))}, {Name: "sentinels", Value: metrics.Int(int64(p.Sentinels))},
		}}
	}),
	primaryGauge("slaves", "Known replicas of the primary.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.Replicas)) }),
	primaryGauge("ok_slaves", "Reachable replicas of the primary.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.UsableReplicas)) }),
	primaryGauge("sentinels", "Known sentinels of the primary, including this one.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.Sentinels)) }),
	primaryGauge("ok_sentinels", "Reachable sentinels of the primary, including this one.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.UsableSentinels)) }),
	primaryGauge("setting_ckquorum", "Configured quorum of the primary.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.Quorum)) }),
	primaryGauge("setting_down_after_milliseconds", "down-after-milliseconds of the primary.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.DownAfter)) }),
	primaryGauge("setting_failover_timeout", "failover-timeout of the primary, in milliseconds.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.FailoverTimeout)) }),
	primaryGauge("setting_parallel_syncs", "parallel-syncs of the primary.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.ParallelSyncs)) }),
	primaryGauge("config_epoch", "Configuration epoch of the primary.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Int(int64(p.ConfigEpoch)) }),
	primaryGauge("failover_in_progress", "Whether this sentinel is failing over the primary.", func(p sentinel.PrimaryStatus) metrics.Value { return metrics.Flag(p.FailoverInProgress) }),
	perPrimary(func(_ int, p sentinel.PrimaryStatus) metrics.Row {
		return oneValue(metrics.Flag(p.Status == "ok"), p.Name, p.Address, p.Status)
	}, primarySeries("status", "Whether the primary is up.", "master_address", "master_status")),
	perPrimary(func(_ int, p sentinel.PrimaryStatus) metrics.Row {
		message, ok := checkQuorum(p)
		return oneValue(metrics.Flag(ok), p.Name, message)
	}, primarySeries("ckquorum_status", "Whether enough sentinels are reachable to fail over the primary.", "message")),
}}

// perPrimary is a family with one row for each monitored primary.
func perPrimary(row func(i int, p sentinel.PrimaryStatus) metrics.Row, series ...metrics.Series) *family {
	return &family{Series: series, Rows: func(r *reading, yield func(*metrics.Row)) {
		for i, p := range r.sentinel().Primaries {
			yield(new(row(i, p)))
		}
	}}
}

func primaryGauge(name, help string, read func(sentinel.PrimaryStatus) metrics.Value) *family {
	return perPrimary(func(_ int, p sentinel.PrimaryStatus) metrics.Row { return oneValue(read(p), p.Name, p.Address) },
		primarySeries(name, help, "master_address"))
}

func primarySeries(name, help string, labels ...string) metrics.Series {
	return metrics.Series{Name: "sentinel_master_" + name, Help: help, Kind: metrics.Level, Labels: append([]string{"master_name"}, labels...), Field: "value"}
}

func oneValue(v metrics.Value, labels ...string) metrics.Row {
	return metrics.Row{Labels: labels, Fields: []metrics.Field{{Name: "value", Value: v}}}
}

// checkQuorum applies the test of SENTINEL CKQUORUM: a failover needs the quorum and a majority.
func checkQuorum(p sentinel.PrimaryStatus) (message string, ok bool) {
	if needed := max(p.Quorum, p.Sentinels/2+1); p.UsableSentinels < needed {
		return fmt.Sprintf("NOQUORUM %d usable Sentinels. A failover needs %d", p.UsableSentinels, needed), false
	}
	return fmt.Sprintf("OK %d usable Sentinels. Quorum and failover authorization can be reached", p.UsableSentinels), true
}

// sentinel returns the state of the sentinel, which is read once.
func (r *reading) sentinel() *sentinel.Status {
	if r.status == nil {
		r.status = new(r.s.sentinel.Status())
	}
	return r.status
}

// figures returns the table of INFO and /metrics for the server's mode.
func (s *Server) figures() *metrics.Registry[*reading] {
	if s.cfg.Sentinel() {
		return sentinelFigures
	}
	return figures
}

// sentinelAilment says why the sentinel could not fail over a primary now, or "" if it could.
func sentinelAilment(st sentinel.Status) string {
	if st.Tilt {
		return "the sentinel is in TILT mode"
	}
	if st.SaveError != nil {
		return "cannot save the configuration file: " + st.SaveError.Error()
	}
	for _, p := range st.Primaries {
		if message, ok := checkQuorum(p); !ok {
			return fmt.Sprintf("primary %q: %s", p.Name, message)
		}
	}
	return ""
}
