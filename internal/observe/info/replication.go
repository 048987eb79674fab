package info

import (
	"slices"
	"strconv"

	"clusternode/internal/datasafety/lostwrites"
	"clusternode/internal/search"
	"clusternode/metrics"
	"clusternode/replication"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
)

// replicationSection is INFO replication. A cluster node that does not know the address of its primary yet is
// shown as a replica whose link is down.
var replicationSection = section{Title: "Replication", Items: []item{
	text("role", (*sample).role),
	metrics.If((*sample).isReplica,
		text("master_host", func(s *sample) string { return s.link().Host }),
		gauge("master_port", func(s *sample) int64 { return int64(s.link().Port) }),
		text("master_link_status", (*sample).linkStatus),
		gauge("master_last_io_seconds_ago", func(s *sample) int64 { return s.link().LastIO }),
		flag("master_sync_in_progress", func(s *sample) bool { return s.link().Syncing }),
		gauge("slave_read_repl_offset", func(s *sample) int64 { return s.link().ReadOffset }),
		gauge("slave_repl_offset", func(s *sample) int64 { return s.link().Offset }),
		metrics.If((*sample).isSyncing,
			gauge("master_sync_total_bytes", func(s *sample) int64 { return s.link().SyncTotal }).In(metrics.Bytes),
			gauge("master_sync_read_bytes", func(s *sample) int64 { return s.link().SyncRead }).In(metrics.Bytes),
			gauge("master_sync_left_bytes", func(s *sample) int64 { return s.link().SyncLeft }).In(metrics.Bytes),
			decimal("master_sync_perc", 2, func(s *sample) float64 {
				return percent(s.link().SyncRead, s.link().SyncTotal)
			}),
			gauge("master_sync_last_io_seconds_ago", func(s *sample) int64 { return s.link().SyncLastIO }),
		),
		gauge("master_link_down_since_seconds", func(s *sample) int64 { return s.link().DownSince }).
			When((*sample).isLinkDown),
		gauge("slave_priority", (*sample).replicaPriority).As("slave_priority"),
		flag("slave_read_only", func(s *sample) bool {
			return s.Config.Bool("replica-read-only") || s.Host.SynchronousReplica()
		}),
		flag("replica_announced", func(s *sample) bool { return s.Config.Bool("replica-announced") }),
		flag("replica_sync_no_room", func(*sample) bool { return true }).
			When(func(s *sample) bool { return s.Link.Health().NoRoom }).
			Saying("1 while the replica has no room for a snapshot."),
		flag("replica_never_synced", func(*sample) bool { return true }).
			When(func(s *sample) bool { return s.hasClusterBus() && s.view().HasForeignData() }).
			Saying("1 until a cluster replica has synchronized with its shard."),
	),
	metrics.If((*sample).hasDiverged,
		flag("replica_diverged", (*sample).hasDiverged).As("replica_diverged").
			Saying("1 while the replica has diverged from its primary."),
		text("replica_diverged_command", func(s *sample) string { return s.Link.Diverged() }).
			Saying("The command that it could not apply, or `edited-file`."),
	),
	metrics.If(func(s *sample) bool { return s.Link.Verifier().Status().Time != 0 },
		flag("replica_verify_mismatch", func(s *sample) bool { return s.Link.Verifier().Status().Mismatch }).
			As("replica_verify_mismatch").Saying("1 if the last verification found a difference."),
		gauge("replica_verify_last_time", func(s *sample) int64 { return s.Link.Verifier().Status().Time }).
			As("replica_verify_last_timestamp_seconds").Saying("Unix time of the last verification."),
	),
	metrics.If(func(s *sample) bool { return s.lostWrites().State != lostwrites.Serving },
		text("crash_recovery", (*sample).crashRecovery).
			Saying("While a standalone primary refuses writes after a crash: `waiting` for its replicas, `lost-writes` "+
				"if one has newer data, or `failover` if a sentinel should promote that one."),
	),
	metrics.If(func(s *sample) bool { return s.lostWrites().State == lostwrites.Lost },
		text("crash_recovery_replica", func(s *sample) string { return s.lostWrites().Ahead.Addr() }).
			Saying("Address of the replica with the newest data."),
		text("crash_recovery_replid", func(s *sample) string { return s.lostWrites().Ahead.ReplID }).
			Saying("Its replication ID."),
		gauge("crash_recovery_offset", func(s *sample) int64 { return s.lostWrites().Ahead.Offset }).
			Saying("Offset of its last write."),
	),
	connected("connected_slaves", primary.KindReplica).
		Saying("Replicas that count for WAIT, or will after their full resynchronization."),
	connected("connected_standbys", primary.KindStandby).Saying("Replicas in a standby region."),
	connected("connected_stream_readers", primary.KindReader).
		Saying("Tools such as `cluster sync` and `cluster backup`: they have acknowledged no write, " +
			"and announce no port, use SYNC or ask only for a snapshot."),
	gauge("min_slaves_good_slaves", func(s *sample) int64 { return s.Primary.GoodReplicas() }).
		When((*sample).requiresReplicas),
	replicaFamily,
	metrics.From(func(s *sample) *search.Service { return s.Search }, search.StateField()),
	text("master_failover_state", func(s *sample) string { return s.Failover.State().String() }),
	text("master_replid", func(s *sample) string { return s.identity().ID }),
	text("master_replid2", func(s *sample) string { return s.identity().ID2 }),
	gauge("master_repl_offset", func(s *sample) int64 { return s.Repl.Stream.Offset() }).As("master_repl_offset"),
	gauge("second_repl_offset", func(s *sample) int64 { return s.identity().Second }).As("second_repl_offset"),
	flag("repl_backlog_active", func(s *sample) bool { return s.Repl.Stream.Backlog().On }).
		As("repl_backlog_is_active"),
	setting("repl_backlog_size", "repl-backlog-size").As("replication_backlog_bytes"),
	gauge("repl_backlog_first_byte_offset", func(s *sample) int64 { return s.Repl.Stream.Backlog().First }).
		As("repl_backlog_first_byte_offset"),
	gauge("repl_backlog_histlen", func(s *sample) int64 { return s.Repl.Stream.Backlog().HistLen }).
		As("repl_backlog_history_bytes").
		Saying("Bytes in the backlog, without the writes that are kept for a slow replica."),
	metrics.If(func(s *sample) bool { return s.Primary.DiskBufferSize() > 0 },
		gauge("repl_disk_buffer_size", func(s *sample) int64 { return s.Primary.DiskBufferSize() }).
			In(metrics.Bytes).As("repl_disk_buffer_size_bytes").
			Saying("Disk space of the buffers for full resynchronizations."),
		gauge("repl_disk_buffer_pending", func(s *sample) int64 { return s.Primary.DiskBufferPending() }).
			In(metrics.Bytes).As("repl_disk_buffer_pending_bytes").Saying("Unsent bytes in the disk buffers."),
	),
	metrics.If((*sample).isSynchronous, durabilityFields...),
}}

// connected counts the replicas of one kind. Clients such as Redisson pass connected_slaves to WAIT, and would time out
// if it included the other kinds.
func connected(name string, kind primary.Kind) *field {
	return gauge(name, func(s *sample) int64 { return int64(len(s.replicas()[kind])) }).As(name)
}

// replicaFamily has one line for each replica of any kind. Those of connected_slaves come first, because some
// programs read only that many lines.
var replicaFamily = &family{
	Rows: (*sample).replicaRows,
	Series: []metrics.Series{
		{
			Name: "connected_slave_offset_bytes", Help: "Replication offset acknowledged by the replica.",
			Kind: metrics.Level, Labels: []string{"slave_ip", "slave_port", "slave_state"}, Field: "offset",
		},
		{
			Name: "connected_slave_lag_seconds", Help: "Seconds since the last acknowledgment from the replica.",
			Kind: metrics.Level, Labels: []string{"slave_ip", "slave_port", "slave_state"}, Field: "lag",
		},
	},
}

func (s *sample) replicaRows(yield func(*metrics.Row)) {
	for i, replica := range slices.Concat(s.replicas()...) {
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

// replicas returns the connected replicas, indexed by their primary.Kind.
func (s *sample) replicas() [][]*primary.Replica {
	return *s.cache.replicas.get(func() [][]*primary.Replica {
		byKind := make([][]*primary.Replica, primary.KindReader+1)
		for _, replica := range s.Primary.Replicas() {
			kind := replica.Kind()
			byKind[kind] = append(byKind[kind], replica)
		}
		return byKind
	})
}

func (s *sample) identity() replication.Identity { return s.Repl.Identity() }
func (s *sample) requiresReplicas() bool         { return s.Primary.RequiresReplicas() }
func (s *sample) link() *replica.Stats           { return s.cache.primaryLink.get(s.PrimaryLink) }

// PrimaryLink returns the state of the link to the node's primary, as INFO and ROLE show it. A cluster node may
// have a primary to which it has not tried to connect yet.
func (n *Node) PrimaryLink() replica.Stats {
	stats := n.Link.Stats()
	if stats.Follows {
		return stats
	}
	stats = replica.Stats{State: replica.Connect, LastIO: -1, DownSince: -1}
	if n.Cluster != nil {
		stats.Host, stats.Port, stats.Follows = n.Cluster.Primary()
	}
	return stats
}

// isReplica reports whether the client sees a replica. That includes a node that does not know the address of its
// primary yet.
func (s *sample) isReplica() bool {
	return !s.Standalone && (s.link().Follows || s.Repl.Replica.Load())
}

func (s *sample) isSyncing() bool  { return s.isReplica() && s.link().Syncing }
func (s *sample) isLinkDown() bool { return s.isReplica() && !s.link().Up }

func (s *sample) hasDiverged() bool { return s.Link.Diverged() != "" }

// replicaPriority is 0 while the data has diverged, so that no sentinel promotes the node.
func (s *sample) replicaPriority() int64 {
	if s.hasDiverged() {
		return 0
	}
	return s.Config.Int("replica-priority")
}

func (s *sample) crashRecovery() string {
	switch status := s.lostWrites(); {
	case status.Yields:
		return "failover"
	case status.State == lostwrites.Lost:
		return "lost-writes"
	}
	return "waiting"
}

func (s *sample) lostWrites() *lostwrites.Status { return s.cache.lostWrites.get(s.LostWrites.Status) }

func (s *sample) linkStatus() string {
	if s.link().Up {
		return "up"
	}
	return "down"
}

// role returns the name of the node's role in the Redis protocol.
func (s *sample) role() string {
	if s.Sentinel != nil {
		return "sentinel"
	}
	if s.isReplica() {
		return "slave"
	}
	return "master"
}
