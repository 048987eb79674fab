package sentinel

import (
	"strconv"
	"time"

	"clusternode/metrics"
)

// ExtraMetrics are the Prometheus series that INFO sentinel has no field for.
var ExtraMetrics = []metrics.Item[*Status]{
	metrics.Gauge("", func(st *Status) int64 { return int64(st.CurrentEpoch) }).As("sentinel_current_epoch").Saying("Current epoch of the sentinel."),
	flag("", func(st *Status) bool { return st.SaveError == nil }).As("sentinel_last_save_status").Saying("Whether the last save of the configuration file succeeded."),
}

// Metrics are the fields of INFO sentinel and their Prometheus series.
var Metrics = []metrics.Item[*Status]{
	metrics.Gauge("sentinel_masters", func(st *Status) int64 { return int64(len(st.Primaries)) }).As("sentinel_masters"),
	flag("sentinel_tilt", func(st *Status) bool { return st.Tilt }).As("sentinel_tilt"),
	metrics.Gauge("sentinel_tilt_since_seconds", func(st *Status) int64 {
		if !st.Tilt {
			return -1
		}
		return int64(st.TiltSince / time.Second)
	}),
	metrics.Gauge("sentinel_running_scripts", func(st *Status) int64 { return int64(st.RunningScripts) }).As("sentinel_running_scripts"),
	metrics.Gauge("sentinel_scripts_queue_length", func(st *Status) int64 { return int64(st.QueuedScripts) }).As("sentinel_scripts_queue_length"),
	metrics.Gauge("sentinel_simulate_failure_flags", func(st *Status) int64 { return int64(st.SimulateFailureFlags) }).As("sentinel_simulate_failure_flags"),
	perPrimary(func(i int, p PrimaryStatus) metrics.Row {
		return metrics.Row{Name: "master" + strconv.Itoa(i), Fields: []metrics.Field{
			{Name: "name", Value: metrics.Text(p.Name)}, {Name: "status", Value: metrics.Text(p.Status)}, {Name: "address", Value: metrics.Text(p.Address)},
			{Name: "slaves", Value: metrics.Int(int64(p.Replicas))}, {Name: "sentinels", Value: metrics.Int(int64(p.Sentinels))},
		}}
	}),
	primaryGauge("slaves", "Known replicas of the primary.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.Replicas)) }),
	primaryGauge("ok_slaves", "Reachable replicas of the primary.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.UsableReplicas)) }),
	primaryGauge("sentinels", "Known sentinels of the primary, including this one.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.Sentinels)) }),
	primaryGauge("ok_sentinels", "Reachable sentinels of the primary, including this one.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.UsableSentinels)) }),
	primaryGauge("setting_ckquorum", "Configured quorum of the primary.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.Quorum)) }),
	primaryGauge("setting_down_after_milliseconds", "down-after-milliseconds of the primary.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.DownAfter)) }),
	primaryGauge("setting_failover_timeout", "failover-timeout of the primary, in milliseconds.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.FailoverTimeout)) }),
	primaryGauge("setting_parallel_syncs", "parallel-syncs of the primary.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.ParallelSyncs)) }),
	primaryGauge("config_epoch", "Configuration epoch of the primary.", func(p PrimaryStatus) metrics.Value { return metrics.Int(int64(p.ConfigEpoch)) }),
	primaryGauge("failover_in_progress", "Whether this sentinel is failing over the primary.", func(p PrimaryStatus) metrics.Value { return metrics.Flag(p.FailoverInProgress) }),
	perPrimary(func(_ int, p PrimaryStatus) metrics.Row {
		return oneValue(metrics.Flag(p.Status == "ok"), p.Name, p.Address, p.Status)
	}, primarySeries("status", "Whether the primary is up.", "master_address", "master_status")),
	perPrimary(func(_ int, p PrimaryStatus) metrics.Row {
		message, ok := checkQuorum(p)
		return oneValue(metrics.Flag(ok), p.Name, message)
	}, primarySeries("ckquorum_status", "Whether enough sentinels are reachable to fail over the primary.", "message")),
}

func flag(name string, read func(*Status) bool) *metrics.Figure[*Status] {
	return metrics.Of(name, metrics.Level, func(st *Status) metrics.Value { return metrics.Flag(read(st)) })
}

// perPrimary is a family with one row for each monitored primary.
func perPrimary(row func(i int, p PrimaryStatus) metrics.Row, series ...metrics.Series) *metrics.Family[*Status] {
	return &metrics.Family[*Status]{Series: series, Rows: func(st *Status, yield func(*metrics.Row)) {
		for i, p := range st.Primaries {
			yield(new(row(i, p)))
		}
	}}
}

func primaryGauge(name, help string, read func(PrimaryStatus) metrics.Value) *metrics.Family[*Status] {
	return perPrimary(func(_ int, p PrimaryStatus) metrics.Row { return oneValue(read(p), p.Name, p.Address) },
		primarySeries(name, help, "master_address"))
}

func primarySeries(name, help string, labels ...string) metrics.Series {
	return metrics.Series{Name: "sentinel_master_" + name, Help: help, Kind: metrics.Level, Labels: append([]string{"master_name"}, labels...), Field: "value"}
}

func oneValue(v metrics.Value, labels ...string) metrics.Row {
	return metrics.Row{Labels: labels, Fields: []metrics.Field{{Name: "value", Value: v}}}
}
