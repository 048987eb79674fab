package server

import (
	"slices"
	"strconv"

	"clusternode/internal/search"
	"clusternode/metrics"
	"clusternode/replication"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
)

// replicationSection is INFO replication. Whom a node follows in a cluster may
// have no known address yet: then it is a replica without a link.
var replicationSection = section{Title: "Replication", Items: []item{
	label("role", (*reading).role),
	metrics.If((*reading).isReplica,
		label("master_host", func(r *reading) string { return r.primary().Host }),
		level("master_port", func(r *reading) int64 { return int64(r.primary().Port) }),
		label("master_link_status", (*reading).linkStatus),
		level("master_last_io_seconds_ago", func(r *reading) int64 { return r.primary().LastIO }),
		yes("master_sync_in_progress", func(r *reading) bool { return r.primary().Syncing }),
		level("slave_read_repl_offset", func(r *reading) int64 { return r.primary().ReadOffset }),
		level("slave_repl_offset", func(r *reading) int64 { return r.primary().Offset }),
		metrics.If((*reading).isSyncing,
			level("master_sync_total_bytes", func(r *reading) int64 { return r.primary().SyncTotal }).In(metrics.Bytes),
			level("master_sync_read_bytes", func(r *reading) int64 { return r.primary().SyncRead }).In(metrics.Bytes),
			level("master_sync_left_bytes", func(r *reading) int64 { return r.primary().SyncLeft }).In(metrics.Bytes),
			fixed("master_sync_perc", 2, func(r *reading) float64 { return 100 * ratio(r.primary().SyncRead, r.primary().SyncTotal) }),
			level("master_sync_last_io_seconds_ago", func(r *reading) int64 { return r.primary().SyncLastIO }),
		),
		level("master_link_down_since_seconds", func(r *reading) int64 { return r.primary().DownSince }).When((*reading).isCutOff),
		level("slave_priority", (*reading).replicaPriority).As("slave_priority"),
		yes("slave_read_only", func(r *reading) bool { return r.s.cfg.Bool("replica-read-only") }),
		yes("replica_announced", func(r *reading) bool { return r.s.cfg.Bool("replica-announced") }),
		yes("replica_never_synced", func(*reading) bool { return true }).
			When(func(r *reading) bool { return r.s.bus != nil && r.s.bus.node.View().HasForeignData() }),
	),
	metrics.If((*reading).hasDiverged,
		yes("replica_diverged", (*reading).hasDiverged).As("replica_diverged"),
		label("replica_diverged_command", func(r *reading) string { return r.s.repl.link.Diverged() }),
	),
	metrics.If(func(r *reading) bool { return r.s.repl.link.Verifier().Status().Time != 0 },
		yes("replica_verify_mismatch", func(r *reading) bool { return r.s.repl.link.Verifier().Status().Mismatch }).As("replica_verify_mismatch"),
		level("replica_verify_last_time", func(r *reading) int64 { return r.s.repl.link.Verifier().Status().Time }).As("replica_verify_last_timestamp_seconds"),
	),
	connected("connected_slaves", primary.KindReplica),
	connected("connected_standbys", primary.KindStandby),
	connected("connected_stream_readers", primary.KindReader),
	level("min_slaves_good_slaves", func(r *reading) int64 { return r.s.repl.primary.GoodReplicas() }).When((*reading).wantsReplicas),
	replicaFamily,
	metrics.From(func(r *reading) *search.Service { return r.s.search }, search.StateField()),
	label("master_failover_state", func(r *reading) string { return r.s.repl.failover.State().String() }),
	label("master_replid", func(r *reading) string { return r.identity().ID }),
	label("master_replid2", func(r *reading) string { return r.identity().ID2 }),
	level("master_repl_offset", func(r *reading) int64 { return r.s.repl.Stream.Offset() }).As("master_repl_offset"),
	level("second_repl_offset", func(r *reading) int64 { return r.identity().Second }).As("second_repl_offset"),
	yes("repl_backlog_active", func(r *reading) bool { return r.s.repl.Stream.Backlog().On }).As("repl_backlog_is_active"),
	setting("repl_backlog_size", "repl-backlog-size").As("replication_backlog_bytes"),
	level("repl_backlog_first_byte_offset", func(r *reading) int64 { return r.s.repl.Stream.Backlog().First }).As("repl_backlog_first_byte_offset"),
	level("repl_backlog_histlen", func(r *reading) int64 { return r.s.repl.Stream.Backlog().HistLen }).As("repl_backlog_history_bytes"),
	metrics.If(func(r *reading) bool { return r.s.repl.primary.DiskBufferSize() > 0 },
		level("repl_disk_buffer_size", func(r *reading) int64 { return r.s.repl.primary.DiskBufferSize() }).In(metrics.Bytes).As("repl_disk_buffer_size_bytes"),
		level("repl_disk_buffer_pending", func(r *reading) int64 { return r.s.repl.primary.DiskBufferPending() }).In(metrics.Bytes).As("repl_disk_buffer_pending_bytes"),
	),
	metrics.If((*reading).isSynchronous, commitItems...),
}}

// connected counts the replicas of one kind. Clients such as Redisson pass connected_slaves to WAIT, and would time out
// if it included the other kinds.
func connected(name string, kind primary.Kind) *figure {
	return level(name, func(r *reading) int64 { return int64(len(r.replicas()[kind])) }).As(name)
}

// replicaFamily are the replicas of all kinds, one line each. Those of connected_slaves come first, because some
// programs read only that many lines.
var replicaFamily = &family{
	Rows: (*reading).replicaRows,
	Series: []metrics.Series{
		{Name: "connected_slave_offset_bytes", Help: "Replication offset acknowledged by the replica.", Kind: metrics.Level, Labels: []string{"slave_ip", "slave_port", "slave_state"}, Field: "offset"},
		{Name: "connected_slave_lag_seconds", Help: "Seconds since the last acknowledgment from the replica.", Kind: metrics.Level, Labels: []string{"slave_ip", "slave_port", "slave_state"}, Field: "lag"},
	},
}

func (r *reading) replicaRows(yield func(*metrics.Row)) {
	for i, replica := range slices.Concat(r.replicas()...) {
		o := replica.Status()
		port := strconv.Itoa(o.Port)
		row := metrics.Row{Name: "slave" + strconv.Itoa(i), Fields: []metrics.Field{
			{Name: "ip", Value: metrics.Text(o.IP)},
			{Name: "port", Value: metrics.Int(int64(o.Port))},
			{Name: "state", Value: metrics.Text(o.State)},
			{Name: "offset", Value: metrics.Int(o.Acked)},
			{Name: "lag", Value: metrics.Int(o.Lag)},
		}}
		row.Labels = []string{o.IP, port, o.State}
		yield(&row)
	}
}

// replicas returns the replicas by their primary.Kind. The result stays the same within a reading.
func (r *reading) replicas() [][]*primary.Replica {
	if r.followers == nil {
		r.followers = make([][]*primary.Replica, primary.KindReader+1)
		for _, replica := range r.s.repl.primary.Replicas() {
			kind := replica.Kind()
			r.followers[kind] = append(r.followers[kind], replica)
		}
	}
	return r.followers
}

func (r *reading) identity() replication.Identity { return r.s.repl.Identity() }

func (r *reading) wantsReplicas() bool {
	return r.s.repl.primary.RequiresReplicas()
}

func (r *reading) primary() *replica.Stats {
	if r.above == nil {
		r.room.above = r.s.primaryView()
		r.above = &r.room.above
	}
	return r.above
}

// primaryView is whom the node follows. In a cluster that may not have been tried
// yet.
func (s *Server) primaryView() replica.Stats {
	v := s.repl.link.Stats()
	if !v.Follows {
		v = replica.Stats{State: replica.Connect, LastIO: -1, DownSince: -1}
		v.Host, v.Port, v.Follows = s.busPrimary()
	}
	return v
}

// isReplica: a node that was told to follow one whose address it does not know
// yet is one, too.
func (r *reading) isReplica() bool {
	return !r.standalone() && (r.primary().Follows || r.s.repl.Replica.Load())
}
func (r *reading) isSyncing() bool { return r.isReplica() && r.primary().Syncing }
func (r *reading) isCutOff() bool  { return r.isReplica() && !r.primary().Up }

func (r *reading) hasDiverged() bool { return r.s.repl.link.Diverged() != "" }

// replicaPriority is 0 while the data has diverged, so that no sentinel promotes the node.
func (r *reading) replicaPriority() int64 {
	if r.hasDiverged() {
		return 0
	}
	return r.s.cfg.Int("replica-priority")
}

func (r *reading) linkStatus() string {
	if r.primary().Up {
		return "up"
	}
	return "down"
}

// role as the wire calls it.
func (r *reading) role() string {
	if r.s.sentinel != nil {
		return "sentinel"
	}
	if r.isReplica() {
		return "slave"
	}
	return "master"
}

// primaryLink is the state of a replica's link to its primary, for Prometheus.
func (r *reading) primaryLink(yield func(*metrics.Row)) {
	if !r.isReplica() {
		return
	}
	v := r.primary()
	yield(&metrics.Row{Labels: []string{v.Host, strconv.Itoa(v.Port)}, Fields: []metrics.Field{
		{Name: "up", Value: metrics.Flag(v.Up)},
		{Name: "syncing", Value: metrics.Flag(v.Syncing)},
		{Name: "silent", Value: metrics.Int(v.LastIO)},
	}})
}
