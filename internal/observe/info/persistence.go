package info

import (
	"cmp"

	"clusternode/internal/appendonly"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/observe/health"
	"clusternode/internal/snapshot"
	"clusternode/metrics"
)

// persistenceSection is INFO persistence. The node does not fork, so the *_cow_* fields count the entries that
// writers have copied for a snapshot before changing them, and that are not yet written to it.
var persistenceSection = section{Title: "Persistence", Items: []item{
	flag("loading", func(s *sample) bool { return s.isLoading() && !s.load().Async }).As("loading_dump_file"),
	flag("async_loading", func(s *sample) bool { return s.isLoading() && s.load().Async }).As("async_loading"),
	gauge("current_cow_peak", func(s *sample) int64 { return s.saveProgress().Peak }).In(metrics.Bytes).
		Saying("The peak of `current_cow_size`."),
	gauge("current_cow_size", func(s *sample) int64 { return s.saveProgress().Queued + s.saveProgress().Spilled }).
		In(metrics.Bytes).Saying("Bytes that writers have copied for the running snapshot."),
	constant("current_cow_size_age", 0), // current_cow_size is always up to date
	decimal("current_fork_perc", 2, func(s *sample) float64 {
		return percent(s.saveProgress().Keys, s.saveProgress().Total)
	}),
	gauge("current_save_keys_processed", func(s *sample) int64 { return s.saveProgress().Keys }),
	gauge("current_save_keys_total", func(s *sample) int64 { return s.saveProgress().Total }),
	gauge("rdb_changes_since_last_save", func(s *sample) int64 {
		return max(s.totals().Keys.Dirty-s.Snapshots.Stats().SavedChanges, 0)
	}).As("rdb_changes_since_last_save"),
	flag("rdb_bgsave_in_progress", func(s *sample) bool { return s.Snapshots.SavingRDB() }).
		As("rdb_bgsave_in_progress"),
	gauge("rdb_last_save_time", func(s *sample) int64 { return s.Snapshots.Stats().LastSave }).
		In(metrics.UnixSeconds).As("rdb_last_save_timestamp_seconds"),
	status("rdb_last_bgsave_status", func(s *sample) bool { return !s.Snapshots.Stats().Failed }).
		As("rdb_last_bgsave_status"),
	gauge("rdb_last_bgsave_time_sec", func(s *sample) int64 { return s.Snapshots.Stats().LastSeconds }).
		As("rdb_last_bgsave_duration_sec"),
	gauge("rdb_current_bgsave_time_sec", func(s *sample) int64 { return s.saveProgress().Seconds }).
		As("rdb_current_bgsave_duration_sec"),
	counter("rdb_saves", func(s *sample) int64 { return s.Snapshots.Stats().Saves }).AsGauge("rdb_saves_total"),
	gauge("rdb_last_cow_size", func(s *sample) int64 { return s.Snapshots.Stats().LastPeak }).
		In(metrics.Bytes).As("rdb_last_cow_size_bytes").Saying("The peak of `current_cow_size` in the last snapshot."),
	gauge("rdb_last_load_keys_expired", func(s *sample) int64 { return s.Snapshots.Stats().ExpiredKeys }).
		As("rdb_last_load_expired_keys"),
	gauge("rdb_last_load_keys_loaded", func(s *sample) int64 { return s.Snapshots.Stats().LoadedKeys }).
		As("rdb_last_load_loaded_keys"),
	flag("aof_enabled", func(s *sample) bool { return s.Config.Bool("appendonly") }).As("aof_enabled"),
	flag("aof_rewrite_in_progress", func(s *sample) bool { return s.aof().Rewriting }).As("aof_rewrite_in_progress"),
	flag("aof_rewrite_scheduled", func(s *sample) bool { return s.aof().Scheduled }).As("aof_rewrite_scheduled"),
	gauge("aof_last_rewrite_time_sec", func(s *sample) int64 { return s.aof().LastSeconds }).
		As("aof_last_rewrite_duration_sec"),
	gauge("aof_current_rewrite_time_sec", func(s *sample) int64 { return s.aof().CurrentSeconds }).
		As("aof_current_rewrite_duration_sec"),
	status("aof_last_bgrewrite_status", func(s *sample) bool { return s.aof().RewriteFailures == 0 }).
		As("aof_last_bgrewrite_status"),
	counter("aof_rewrites", func(s *sample) int64 { return s.aof().Rewrites }),
	gauge("aof_rewrites_consecutive_failures", func(s *sample) int64 { return s.aof().RewriteFailures }),
	status("aof_last_write_status", func(s *sample) bool { return !s.aof().Failing }).As("aof_last_write_status"),
	constant("aof_last_cow_size", 0).As("aof_last_cow_size_bytes"),
	constant("module_fork_in_progress", 0).As("module_fork_in_progress"),
	constant("module_fork_last_cow_size", 0).As("module_fork_last_cow_size"),
	metrics.If((*sample).hasAOF,
		gauge("aof_current_size", func(s *sample) int64 { return s.aof().Size }).
			In(metrics.Bytes).As("aof_current_size_bytes"),
		gauge("aof_base_size", func(s *sample) int64 { return s.aof().BaseSize }).
			In(metrics.Bytes).As("aof_base_size_bytes"),
		flag("aof_pending_rewrite", func(s *sample) bool { return s.aof().Scheduled }).As("aof_pending_rewrite"),
		gauge("aof_buffer_length", func(s *sample) int64 { return s.AOF.Lag() }).
			In(metrics.Bytes).As("aof_buffer_length"),
		flag("aof_pending_bio_fsync", func(s *sample) bool { return s.aof().Syncing }).As("aof_pending_bio_fsync"),
		counter("aof_delayed_fsync", func(s *sample) int64 { return s.aof().Delayed }).AsGauge("aof_delayed_fsync"),
	),
	metrics.If(func(s *sample) bool { return s.Config.DefaultPersistence() },
		flag("write_log_enabled", func(s *sample) bool { on, _ := s.WriteLog.DefaultStats(); return on }).
			As("write_log_enabled").Saying("1 while the default write log has every acknowledged write."),
		gauge("write_log_size", func(s *sample) int64 { _, size := s.WriteLog.DefaultStats(); return size }).
			In(metrics.Bytes).As("write_log_size_bytes").Saying("Bytes of that log, including its base."),
	),
	metrics.If((*sample).hasRetainedFiles,
		gauge("retained_files_size", func(s *sample) int64 { return s.Link.Retained().Size() }).
			In(metrics.Bytes).As("retained_files_size_bytes").Saying("Bytes of all retained sets."),
		gauge("retained_files_expire_time", func(s *sample) int64 { return s.retained().ExpireTime() }).
			In(metrics.UnixSeconds).Saying("Unix time at which the set with the most lost keys expires, or -1."),
		text("retained_files_reason", func(s *sample) string { return s.retained().Reason }).
			Saying("Why that set was retained."),
		text("retained_files_dirs", func(s *sample) string {
			return health.FormatRetainedDirs(s.Link.Retained().Dirs())
		}).Saying("Directories of the sets, newest first."),
		text("retained_files_warning_dirs", func(s *sample) string {
			return health.FormatRetainedDirs(s.Link.Retained().WarningDirs())
		}).Saying("Directories of the sets that may be the last copy."),
	),
	metrics.If((*sample).isLoading,
		gauge("loading_start_time", func(s *sample) int64 { return s.load().Began.Unix() }).In(metrics.UnixSeconds),
		gauge("loading_total_bytes", func(s *sample) int64 { return max(s.load().Size, 0) }).In(metrics.Bytes),
		gauge("loading_rdb_used_mem", func(s *sample) int64 { return s.load().UsedMemory() }).In(metrics.Bytes),
		gauge("loading_loaded_bytes", func(s *sample) int64 { return s.load().LoadedBytes() }).In(metrics.Bytes),
		decimal("loading_loaded_perc", 2, func(s *sample) float64 { done, _ := s.load().Estimate(); return done }),
		gauge("loading_eta_seconds", func(s *sample) int64 { _, eta := s.load().Estimate(); return eta }),
	),
}}

func (s *sample) aof() *appendonly.Stats { return s.cache.aof.get(s.AOF.Stats) }
func (s *sample) hasAOF() bool           { return s.aof().On }

func (s *sample) hasRetainedFiles() bool { return s.Link.Retained().Current() != nil }

// retained never returns nil, although the files may have been deleted since hasRetainedFiles was called.
func (s *sample) retained() *retained.Set {
	return cmp.Or(s.Link.Retained().Current(), new(retained.Set))
}

// saveProgress returns the progress of the running snapshot.
func (s *sample) saveProgress() *snapshot.Progress {
	return s.cache.saveProgress.get(func() snapshot.Progress {
		progress, _ := s.Snapshots.Progress()
		return progress
	})
}

// load returns the load of a dataset that is in progress, or nil.
func (s *sample) load() *snapshot.Loading { return *s.cache.load.get(s.Snapshots.CurrentLoad) }

func (s *sample) isLoading() bool { return s.load() != nil }
