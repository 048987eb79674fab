package server

import (
	"os"
	"strconv"

	"clusternode/internal/observe/latency"
	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// pageSection has the figures that Prometheus alone is shown: redis_exporter
// takes them from other commands, or adds them itself.
var pageSection = section{Items: append([]item{
	none("", 1).As("up").Saying("Whether the node is up."),
	level("", func(r *reading) int64 { return r.s.start.time.Unix() }).As("start_time_seconds").Saying("Start time of the node, as a Unix timestamp in seconds."),
	yes("", (*reading).stalled).As("execution_stalled").Saying("Whether the node cannot execute commands."),
	setting("", "maxclients").As("config_maxclients").Saying("Configured value of maxclients."),
	setting("", "maxmemory").As("config_maxmemory").Saying("Configured value of maxmemory, in bytes."),
	setting("", "io-threads").As("config_io_threads").Saying("Configured value of io-threads."),
	&family{Rows: (*reading).instance, Series: []metrics.Series{{
		Name: "instance_info", Help: "Role, version and other information about the node, as labels.", Kind: metrics.Level, Field: "one",
		Labels: []string{"role", "redis_version", "redis_build_id", "redis_mode", "os", "maxmemory_policy", "tcp_port", "run_id", "process_id", "clusternode_version"},
	}}},
	metrics.From(func(r *reading) *latency.Tracker { return &r.s.obs.latency }, latency.Metrics...),
	&family{Rows: (*reading).primaryLink, Series: []metrics.Series{
		{Name: "master_link_up", Help: "Whether a replica is connected to its primary.", Kind: metrics.Level, Labels: primaryLabels, Field: "up"},
		{Name: "master_sync_in_progress", Help: "Whether a full resynchronization with the primary is in progress.", Kind: metrics.Level, Labels: primaryLabels, Field: "syncing"},
		{Name: "master_last_io_seconds_ago", Help: "Seconds since the replica last received data from its primary.", Kind: metrics.Level, Labels: primaryLabels, Field: "silent"},
	}},
}, clusterFigures()...)}

var primaryLabels = []string{"master_host", "master_port"}

// instance is one sample whose labels say what the node is.
func (r *reading) instance(yield func(*metrics.Row)) {
	yield(&metrics.Row{
		Labels: []string{r.role(), r.s.env.Settings.ReportedVersion(), osproc.BuildID(), r.mode(), osproc.OSName(), r.s.cfg.String("maxmemory-policy"),
			strconv.Itoa(r.s.net.listeners.ServicePort()), r.s.start.runID, strconv.Itoa(os.Getpid()), Version},
		Fields: []metrics.Field{{Name: "one", Value: metrics.Int(1)}},
	})
}

// clusterFigures are the numbers of CLUSTER INFO, of a node with cluster
// support.
func clusterFigures() []item {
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
		out = append(out, level("", func(r *reading) int64 { return r.clusterInfo()[c.line] }).
			When((*reading).hasBus).As(c.series).Saying(c.line+" from CLUSTER INFO."))
	}
	return out
}
