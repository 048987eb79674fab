package info

import (
	"strconv"

	"clusternode/internal/observe/latency"
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// prometheusSection has the series that are not in INFO. redis_exporter takes them from other commands, or adds
// them itself.
var prometheusSection = section{Items: append([]item{
	constant("", 1).As("up").Saying("Whether the node is up."),
	gauge("", func(s *sample) int64 { return s.StartTime.Unix() }).
		As("start_time_seconds").Saying("Start time of the node, as a Unix timestamp in seconds."),
	flag("", (*sample).stalled).As("execution_stalled").Saying("Whether the node cannot execute commands."),
	setting("", "maxclients").As("config_maxclients").Saying("Configured value of maxclients."),
	setting("", "maxmemory").As("config_maxmemory").Saying("Configured value of maxmemory, in bytes."),
	setting("", "io-threads").As("config_io_threads").Saying("Configured value of io-threads."),
	&family{Rows: (*sample).instance, Series: []metrics.Series{{
		Name: "instance_info", Help: "Role, version and other information about the node, as labels.",
		Kind: metrics.Level, Field: "one",
		Labels: []string{
			"role", "redis_version", "redis_build_id", "redis_mode", "os",
			"maxmemory_policy", "tcp_port", "run_id",
			"process_id", "clusternode_version",
		},
	}}},
	metrics.From(func(s *sample) *latency.Tracker { return s.Latency }, latency.Metrics...),
	&family{Rows: (*sample).primaryLinkRow, Series: []metrics.Series{
		{
			Name: "master_link_up", Help: "Whether a replica is connected to its primary.",
			Kind: metrics.Level, Labels: primaryLabels, Field: "up",
		},
		{
			Name: "master_sync_in_progress", Help: "Whether a full resynchronization with the primary is in progress.",
			Kind: metrics.Level, Labels: primaryLabels, Field: "syncing",
		},
		{
			Name: "master_last_io_seconds_ago", Help: "Seconds since the replica last received data from its primary.",
			Kind: metrics.Level, Labels: primaryLabels, Field: "silent",
		},
	}},
}, clusterInfoSeries()...)}

var primaryLabels = []string{"master_host", "master_port"}

// instance yields one row whose labels describe the node.
func (s *sample) instance(yield func(*metrics.Row)) {
	yield(&metrics.Row{
		Labels: []string{
			s.role(), s.Env.Settings.ReportedVersion(), osproc.BuildID(), s.mode(), osproc.OSName(),
			s.Config.String("maxmemory-policy"), strconv.Itoa(s.Listeners.ServicePort()), s.RunID,
			strconv.Itoa(processID), s.Version,
		},
		Fields: []metrics.Field{{Name: "one", Value: metrics.Int(1)}},
	})
}

// clusterInfoSeries returns the series that show the numeric fields of CLUSTER INFO.
func clusterInfoSeries() []item {
	var out []item
	for _, c := range []struct{ line, series string }{
		{"cluster_state", "cluster_state"},
		{"cluster_slots_assigned", "cluster_slots_assigned"},
		{"cluster_slots_ok", "cluster_slots_ok"},
		{"cluster_slots_pfail", "cluster_slots_pfail"},
		{"cluster_slots_fail", "cluster_slots_fail"},
		{"cluster_known_nodes", "cluster_known_nodes"},
		{"cluster_size", "cluster_size"},
		{"cluster_current_epoch", "cluster_current_epoch"},
		{"cluster_my_epoch", "cluster_my_epoch"},
		{"cluster_stats_messages_sent", "cluster_messages_sent_total"},
		{"cluster_stats_messages_received", "cluster_messages_received_total"},
		{"total_cluster_links_buffer_limit_exceeded", "total_cluster_links_buffer_limit_exceeded"},
	} {
		out = append(out, gauge("", func(s *sample) int64 { return s.clusterInfo()[c.line] }).
			When((*sample).hasClusterBus).As(c.series).Saying(c.line+" from CLUSTER INFO."))
	}
	return out
}

// primaryLinkRow yields the state of a replica's link to its primary.
func (s *sample) primaryLinkRow(yield func(*metrics.Row)) {
	if !s.isReplica() {
		return
	}
	v := s.link()
	yield(&metrics.Row{Labels: []string{v.Host, strconv.Itoa(v.Port)}, Fields: []metrics.Field{
		{Name: "up", Value: metrics.Flag(v.Up)},
		{Name: "syncing", Value: metrics.Flag(v.Syncing)},
		{Name: "silent", Value: metrics.Int(v.LastIO)},
	}})
}
