package server

import (
	"cmp"

	"clusternode/internal/appendonly"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/observe/health"
	"clusternode/internal/snapshot"
	"clusternode/metrics"
)

// persistenceSection is INFO persistence. There is no copy on write by pages: the
// cow figures are the entries that writers had to save for the snapshot before
// they changed them, and that are not in it yet.
var persistenceSection = section{Title: "Persistence", Items: []item{
	yes("loading", func(r *reading) bool { return r.loadingNow(false) != nil }).As("loading_dump_file"),
	yes("async_loading", func(r *reading) bool { return r.loadingNow(true) != nil }).As("async_loading"),
	level("current_cow_peak", func(r *reading) int64 { return r.snapshot().Peak }).In(metrics.Bytes),
	level("current_cow_size", func(r *reading) int64 { return r.snapshot().Queued + r.snapshot().Spilled }).In(metrics.Bytes),
	none("current_cow_size_age", 0), // it is of this moment
	fixed("current_fork_perc", 2, func(r *reading) float64 { return 100 * ratio(r.snapshot().Keys, r.snapshot().Total) }),
	level("current_save_keys_processed", func(r *reading) int64 { return r.snapshot().Keys }),
	level("current_save_keys_total", func(r *reading) int64 { return r.snapshot().Total }),
	level("rdb_changes_since_last_save", func(r *reading) int64 { return max(r.totals().keys.Dirty-r.s.snaps.Stats().SavedChanges, 0) }).As("rdb_changes_since_last_save"),
	yes("rdb_bgsave_in_progress", func(r *reading) bool { return r.s.snaps.SavingRDB() }).As("rdb_bgsave_in_progress"),
	level("rdb_last_save_time", func(r *reading) int64 { return r.s.snaps.Stats().LastSave }).In(metrics.UnixSeconds).As("rdb_last_save_timestamp_seconds"),
	metrics.Of("rdb_last_bgsave_status", metrics.Word, func(r *reading) metrics.Value { return metrics.Status(!r.s.snaps.Stats().Failed) }).As("rdb_last_bgsave_status"),
	level("rdb_last_bgsave_time_sec", func(r *reading) int64 { return r.s.snaps.Stats().LastSeconds }).As("rdb_last_bgsave_duration_sec"),
	level("rdb_current_bgsave_time_sec", func(r *reading) int64 { return r.snapshot().Seconds }).As("rdb_current_bgsave_duration_sec"),
	count("rdb_saves", func(r *reading) int64 { return r.s.snaps.Stats().Saves }).AsGauge("rdb_saves_total"),
	level("rdb_last_cow_size", func(r *reading) int64 { return r.s.snaps.Stats().LastPeak }).In(metrics.Bytes).As("rdb_last_cow_size_bytes"),
	level("rdb_last_load_keys_expired", func(r *reading) int64 { return r.s.snaps.Stats().ExpiredKeys }).As("rdb_last_load_expired_keys"),
	level("rdb_last_load_keys_loaded", func(r *reading) int64 { return r.s.snaps.Stats().LoadedKeys }).As("rdb_last_load_loaded_keys"),
	yes("aof_enabled", func(r *reading) bool { return r.s.cfg.Bool("appendonly") }).As("aof_enabled"),
	yes("aof_rewrite_in_progress", func(r *reading) bool { return r.append().Rewriting }).As("aof_rewrite_in_progress"),
	yes("aof_rewrite_scheduled", func(r *reading) bool { return r.append().Scheduled }).As("aof_rewrite_scheduled"),
	level("aof_last_rewrite_time_sec", func(r *reading) int64 { return r.append().LastSeconds }).As("aof_last_rewrite_duration_sec"),
	level("aof_current_rewrite_time_sec", func(r *reading) int64 { return r.append().CurrentSeconds }).As("aof_current_rewrite_duration_sec"),
	metrics.Of("aof_last_bgrewrite_status", metrics.Word, func(r *reading) metrics.Value { return metrics.Status(r.append().RewriteFailures == 0) }).As("aof_last_bgrewrite_status"),
	count("aof_rewrites", func(r *reading) int64 { return r.append().Rewrites }),
	level("aof_rewrites_consecutive_failures", func(r *reading) int64 { return r.append().RewriteFailures }),
	metrics.Of("aof_last_write_status", metrics.Word, func(r *reading) metrics.Value { return metrics.Status(!r.append().Failing) }).As("aof_last_write_status"),
	none("aof_last_cow_size", 0).As("aof_last_cow_size_bytes"),
	none("module_fork_in_progress", 0).As("module_fork_in_progress"),
	none("module_fork_last_cow_size", 0).As("module_fork_last_cow_size"),
	metrics.If((*reading).appends,
		level("aof_current_size", func(r *reading) int64 { return r.append().Size }).In(metrics.Bytes).As("aof_current_size_bytes"),
		level("aof_base_size", func(r *reading) int64 { return r.append().BaseSize }).In(metrics.Bytes).As("aof_base_size_bytes"),
		yes("aof_pending_rewrite", func(r *reading) bool { return r.append().Scheduled }).As("aof_pending_rewrite"),
		level("aof_buffer_length", func(r *reading) int64 { return r.s.aof.Lag() }).In(metrics.Bytes).As("aof_buffer_length"),
		yes("aof_pending_bio_fsync", func(r *reading) bool { return r.append().Syncing }).As("aof_pending_bio_fsync"),
		count("aof_delayed_fsync", func(r *reading) int64 { return r.append().Delayed }).AsGauge("aof_delayed_fsync"),
	),
	metrics.If((*reading).retains,
		level("retained_files_size", func(r *reading) int64 { return r.s.repl.link.Retained().Size() }).In(metrics.Bytes).As("retained_files_size_bytes"),
		level("retained_files_expire_time",
			func(r *reading) int64 { return r.retained().ExpireTime() }).In(metrics.UnixSeconds),
		label("retained_files_reason", func(r *reading) string { return r.retained().Reason }),
		label("retained_files_dirs", func(r *reading) string { return health.FormatRetainedDirs(r.s.repl.link.Retained().Dirs()) }),
		label("retained_files_warning_dirs", func(r *reading) string {
			return health.FormatRetainedDirs(r.s.repl.link.Retained().WarningDirs())
		}),
	),
	metrics.If((*reading).loads,
		level("loading_start_time", func(r *reading) int64 { return r.load().Began.Unix() }).In(metrics.UnixSeconds),
		level("loading_total_bytes", func(r *reading) int64 { return max(r.load().Size, 0) }).In(metrics.Bytes),
		level("loading_rdb_used_mem", func(r *reading) int64 { return r.load().UsedMemory() }).In(metrics.Bytes),
		level("loading_loaded_bytes", func(r *reading) int64 { return r.load().LoadedBytes() }).In(metrics.Bytes),
		fixed("loading_loaded_perc", 2, func(r *reading) float64 { percent, _ := r.load().Estimate(); return percent }),
		level("loading_eta_seconds", func(r *reading) int64 { _, eta := r.load().Estimate(); return eta }),
	),
}}

func (r *reading) append() *appendonly.Stats {
	if r.aofStats == nil {
		r.room.aof = r.s.aof.Stats()
		r.aofStats = &r.room.aof
	}
	return r.aofStats
}

func (r *reading) retains() bool { return r.s.repl.link.Retained().Current() != nil }

// retained is never nil, although the set may have been deleted since retains was called.
func (r *reading) retained() *retained.Set {
	return cmp.Or(r.s.repl.link.Retained().Current(), new(retained.Set))
}

// appends reports whether there is an append-only file.
func (r *reading) appends() bool { return r.append().On }

// snapshot is how far the snapshot is that is being taken.
func (r *reading) snapshot() *snapshot.Progress {
	if r.snap == nil {
		r.room.snap, _ = r.s.snaps.Progress()
		r.snap = &r.room.snap
	}
	return r.snap
}

// loadingNow is the load under way, if it is one of that kind.
func (r *reading) loadingNow(async bool) *snapshot.Loading {
	if !r.looked {
		r.looked, r.loadNow = true, r.s.snaps.CurrentLoad()
	}
	if l := r.loadNow; l != nil && l.Async == async {
		return l
	}
	return nil
}

// load is the load under way; see loads.
func (r *reading) load() *snapshot.Loading { return r.loadNow }

// loads reports whether there is a load under way.
func (r *reading) loads() bool { return r.loadingNow(false) != nil || r.loadingNow(true) != nil }
