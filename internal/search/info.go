package search

import (
	"clusternode/internal/access/fanout"
	"clusternode/internal/indexstate"
	"clusternode/internal/observe/health"
	"clusternode/internal/search/execute"
	"clusternode/internal/search/indexer"
	"clusternode/metrics"
)

// Info is one reading of the metrics of search.
type Info struct {
	indexes indexer.Totals
	queries execute.Stats
	fanout  fanout.Stats

	dictionaries int64
	skipped      int64
}

// Info takes no lock of the keyspace.
func (s *Service) Info() *Info {
	return &Info{indexes: s.Indexer.Totals(), queries: s.Executor.Stats(), fanout: s.options.Fanout.Stats(),
		dictionaries: int64(s.Definitions.Indexes().CountDictionaries()), skipped: s.Definitions.Skipped()}
}

// Health returns what the health checks judge.
func (i *Info) Health() health.Search {
	return health.Search{LongestBuild: i.indexes.LongestBuild, LongestQueue: i.indexes.LongestQueue, SaveError: i.indexes.SaveError, Skipped: i.skipped}
}

// StateField is the field of INFO replication by which sentinels and tools know to wait for indexes.
func StateField() metrics.Item[*Service] {
	return metrics.Label(indexstate.InfoField, func(s *Service) string { return s.Indexer.State().String() }).
		When(func(s *Service) bool { return s.Indexer.State() != indexstate.Ready })
}

// Metrics are the fields of INFO search. A node without indexes and dictionaries has only the first.
func Metrics() []metrics.Item[*Info] {
	used := func(i *Info) bool { return i.indexes.Indexes > 0 }
	gauge := func(name, series string, read func(*Info) int64) *metrics.Figure[*Info] {
		return metrics.Gauge("search_"+name, read).As("search_" + series).When(used)
	}
	counter := func(name, series string, read func(*Info) int64) *metrics.Figure[*Info] {
		return metrics.Counter("search_"+name, read).As("search_" + series + "_total").When(used)
	}
	return []metrics.Item[*Info]{
		metrics.Gauge("search_number_of_indexes", func(i *Info) int64 { return i.indexes.Indexes }).As("search_number_of_indexes"),
		metrics.Gauge("search_dictionaries", func(i *Info) int64 { return i.dictionaries }).As("search_dictionaries").
			When(func(i *Info) bool { return i.dictionaries > 0 }),
		metrics.Counter("search_skipped_definitions", func(i *Info) int64 { return i.skipped }).As("search_skipped_definitions_total").
			When(func(i *Info) bool { return i.skipped > 0 }),
		gauge("indexes_building", "indexes_building", func(i *Info) int64 { return i.indexes.Building }),
		gauge("documents", "documents", func(i *Info) int64 { return i.indexes.Documents }),
		gauge("queued_keys", "queued_keys", func(i *Info) int64 { return i.indexes.Queued }),
		gauge("used_memory_indexes", "used_memory_indexes_bytes", func(i *Info) int64 { return i.indexes.Memory }).In(metrics.Bytes),
		counter("errors_indexing_failures", "indexing_failures", func(i *Info) int64 { return i.indexes.Failures }),
		counter("write_delays", "write_delays", func(i *Info) int64 { return i.indexes.WriteDelays }),
		counter("indexes_saved", "indexes_saved", func(i *Info) int64 { return i.indexes.SegmentsSaved }),
		counter("indexes_loaded", "indexes_loaded", func(i *Info) int64 { return i.indexes.SegmentsLoaded }),
		counter("graphs_saved", "graphs_saved", func(i *Info) int64 { return i.indexes.GraphsSaved }),
		counter("graphs_loaded", "graphs_loaded", func(i *Info) int64 { return i.indexes.GraphsLoaded }),
		counter("total_query_commands", "query_commands", func(i *Info) int64 { return i.queries.Queries }),
		counter("total_query_execution_time_ms", "query_duration_seconds", func(i *Info) int64 { return i.queries.Time.Milliseconds() }).Times(0.001),
		counter("query_errors", "query_errors", func(i *Info) int64 { return i.queries.Errors }),
		counter("query_timeouts", "query_timeouts", func(i *Info) int64 { return i.queries.Timeouts }),
		gauge("cursors", "cursors", func(i *Info) int64 { return i.queries.Cursors }),
		gauge("used_memory_cursors", "used_memory_cursors_bytes", func(i *Info) int64 { return i.queries.CursorBytes }).In(metrics.Bytes),
		counter("fanout_repeats", "fanout_repeats", func(i *Info) int64 { return i.fanout.Repeats }),
		counter("fanout_failures", "fanout_failures", func(i *Info) int64 { return i.fanout.Failures }),
		counter("fanout_peer_errors", "fanout_peer_errors", func(i *Info) int64 { return i.fanout.PeerErrors }),
	}
}
