package server

import (
	"strings"

	"clusternode/cluster"
	"clusternode/metrics"
)

// commitItems are the fields of INFO replication about synchronous replication. An asynchronous shard has none.
var commitItems = []item{
	label("cluster_durability", func(r *reading) string { return r.durability().Mode }),
	yes("in_sync_member", func(r *reading) bool { return r.durability().Member }).As("in_sync_member"),
	level("in_sync_replicas", func(r *reading) int64 { return int64(len(r.durability().Replicas)) }).As("in_sync_replicas"),
	label("in_sync_replica_ids", func(r *reading) string { return strings.Join(r.durability().Replicas, ",") }),
	level("in_sync_queue_bytes", func(r *reading) int64 { return max(r.s.repl.link.Promised()-r.s.repl.Stream.Offset(), 0) }).In(metrics.Bytes).As("in_sync_queue_bytes"),
	yes("in_sync_single_copy", func(r *reading) bool {
		return len(r.durability().Replicas) == 0 && r.s.bus.OwnsSlots() // a spare has nothing to copy
	}).When((*reading).commits).As("in_sync_single_copy"),
	level("commit_offset", (*reading).commitOffset).When((*reading).commits).As("commit_offset"),
	level("commit_lag_bytes", (*reading).commitLag).In(metrics.Bytes).When((*reading).commits).As("commit_lag_bytes"),
	yes("in_sync_waiting", func(r *reading) bool { return r.durability().WaitsFor != "" }).When((*reading).commits).As("in_sync_waiting"),
	label("in_sync_waiting_for", func(r *reading) string { return r.durability().WaitsFor }).When((*reading).commits),
}

func (r *reading) durability() *cluster.Durability { return r.s.bus.node.View().Durability() }
func (r *reading) isSynchronous() bool             { return r.s.bus != nil && !r.durability().Async() }
func (r *reading) commits() bool                   { return r.isSynchronous() && !r.s.busReplica() }

// commitOffset is -1 while nothing is committed.
func (r *reading) commitOffset() int64 {
	end := r.s.repl.Stream.Offset()
	return min(end, r.s.repl.Commits.Offset())
}

func (r *reading) commitLag() int64 {
	committed := max(r.commitOffset(), 0)
	return max(r.s.repl.Stream.Offset()-committed, 0)
}
