package server

import (
	"clusternode/internal/osproc"
	"clusternode/keyspace"
	"clusternode/metrics"
)

// memoryReading is the memory of the node at one moment, in bytes. used is the
// sum of logical bytes: entries, tables, books and client buffers; the Go heap
// stands beside it.
type memoryReading struct {
	keyspace.MemoryStats
	clients, used, rss, peak int64
	replicas                 int64 // what the stream keeps for replicas, beyond the backlog
	goObjects, goMapped      int64
}

func (r *reading) memory() *memoryReading {
	if r.mem == nil {
		m := &memoryReading{MemoryStats: r.s.ks.Memory(), clients: r.s.clientMemory(), rss: osproc.ResidentBytes()}
		m.replicas = r.s.repl.kept() - r.s.repl.backlogBytes()
		m.used = m.Used() + m.clients + r.s.notesMemory()
		r.s.peak.Raise(m.used)
		m.peak = r.s.peak.Load()
		m.goObjects, m.goMapped = osproc.GoHeap()
		r.mem = m
	}
	return r.mem
}

// blocks, pages and held are the three layers of the arenas: blocks in use, the
// pages that they lie in, and those with the pages kept for reuse.
func (m *memoryReading) blocks() int64 { return m.EntryBytes + m.TableBytes }
func (m *memoryReading) pages() int64  { return m.HeldBytes }
func (m *memoryReading) held() int64   { return m.HeldBytes + m.SpareBytes }

// memorySection is INFO memory.
var memorySection = section{Title: "Memory", Items: []item{
	memoryBytes("used_memory", func(m *memoryReading) int64 { return m.used }).ForPeople().As("memory_used_bytes"),
	memoryBytes("used_memory_rss", func(m *memoryReading) int64 { return m.rss }).ForPeople().As("memory_used_rss_bytes"),
	memoryBytes("used_memory_peak", func(m *memoryReading) int64 { return m.peak }).ForPeople().As("memory_used_peak_bytes"),
	percentage("used_memory_peak_perc", func(r *reading) float64 { m := r.memory(); return 100 * ratio(m.used, m.peak) }),
	memoryBytes("used_memory_overhead", func(m *memoryReading) int64 { return m.used - m.EntryBytes }).As("memory_used_overhead_bytes"),
	// What the node used before its first client is not the data's.
	level("used_memory_startup", func(r *reading) int64 { return r.s.startMemory }).In(metrics.Bytes).As("memory_used_startup_bytes"),
	memoryBytes("used_memory_dataset", func(m *memoryReading) int64 { return m.EntryBytes }).As("memory_used_dataset_bytes"),
	percentage("used_memory_dataset_perc", func(r *reading) float64 {
		m := r.memory()
		return 100 * ratio(m.EntryBytes, m.used-r.s.startMemory)
	}),
	memoryBytes("allocator_allocated", (*memoryReading).blocks).As("allocator_allocated_bytes"),
	memoryBytes("allocator_active", (*memoryReading).pages).As("allocator_active_bytes"),
	memoryBytes("allocator_resident", (*memoryReading).held).As("allocator_resident_bytes"),
	level("total_system_memory", func(*reading) int64 { return osproc.SystemMemory() }).ForPeople().As("total_system_memory_bytes"),
	level("used_memory_lua", func(r *reading) int64 { return r.s.scripts.Stats().VMBytes }).In(metrics.Bytes).As("memory_used_lua_bytes"),
	level("used_memory_vm_eval", func(r *reading) int64 { return r.s.scripts.Stats().VMBytes }).In(metrics.Bytes).As("memory_used_vm_eval_bytes"),
	label("used_memory_lua_human", func(r *reading) string { return metrics.Human(r.s.scripts.Stats().VMBytes) }),
	level("used_memory_scripts_eval", func(r *reading) int64 { return r.s.scripts.Stats().Bytes }).In(metrics.Bytes).As("memory_used_scripts_eval_bytes"),
	level("number_of_cached_scripts", func(r *reading) int64 { return r.s.scripts.Stats().Scripts }).As("number_of_cached_scripts"),
	level("number_of_functions", func(r *reading) int64 { _, n := r.s.functionCounts(); return int64(n) }).As("number_of_functions"),
	level("number_of_libraries", func(r *reading) int64 { n, _ := r.s.functionCounts(); return int64(n) }).As("number_of_libraries"),
	level("used_memory_vm_functions", func(r *reading) int64 { return r.s.functionVMMemory() }).In(metrics.Bytes).As("memory_used_vm_functions_bytes"),
	level("used_memory_vm_total", func(r *reading) int64 { return r.s.scripts.Stats().VMBytes + r.s.functionVMMemory() }).ForPeople().As("memory_used_vm_total"),
	level("used_memory_functions", func(r *reading) int64 { return r.s.functions.Load().CodeBytes() }).In(metrics.Bytes).As("memory_used_functions_bytes"),
	level("used_memory_scripts", func(r *reading) int64 { return r.s.scriptMemory() }).ForPeople().As("memory_used_scripts_bytes"),
	setting("maxmemory", "maxmemory").ForPeople().As("memory_max_bytes"),
	label("maxmemory_policy", func(r *reading) string { return r.s.cfg.String("maxmemory-policy") }),
	quotient("allocator_frag_ratio", (*memoryReading).pages, (*memoryReading).blocks).As("allocator_frag_ratio"),
	memoryBytes("allocator_frag_bytes", func(m *memoryReading) int64 { return m.pages() - m.blocks() }).As("allocator_frag_bytes"),
	quotient("allocator_rss_ratio", (*memoryReading).held, (*memoryReading).pages).As("allocator_rss_ratio"),
	memoryBytes("allocator_rss_bytes", func(m *memoryReading) int64 { return m.held() - m.pages() }).As("allocator_rss_bytes"),
	quotient("rss_overhead_ratio", func(m *memoryReading) int64 { return m.rss }, (*memoryReading).held),
	memoryBytes("rss_overhead_bytes", func(m *memoryReading) int64 { return m.rss - m.held() }),
	quotient("mem_fragmentation_ratio", func(m *memoryReading) int64 { return m.rss }, func(m *memoryReading) int64 { return m.used }).As("mem_fragmentation_ratio"),
	memoryBytes("mem_fragmentation_bytes", func(m *memoryReading) int64 { return m.rss - m.used }).As("mem_fragmentation_bytes"),
	level("mem_not_counted_for_evict", func(r *reading) int64 { return r.s.uncountedMemory() }).In(metrics.Bytes).As("mem_not_counted_for_eviction_bytes"),
	level("mem_replication_backlog", func(r *reading) int64 { return r.s.repl.backlogBytes() }).In(metrics.Bytes).As("mem_replication_backlog_bytes"),
	level("mem_total_replication_buffers", func(r *reading) int64 { return r.s.repl.kept() }).In(metrics.Bytes).As("mem_total_replication_buffers_bytes"),
	memoryBytes("mem_clients_slaves", func(m *memoryReading) int64 { return m.replicas }).In(metrics.Bytes).As("mem_clients_slaves"),
	memoryBytes("mem_clients_normal", func(m *memoryReading) int64 { return m.clients }).As("mem_clients_normal"),
	level("mem_cluster_links", func(r *reading) int64 { return int64(r.s.busStats().LinkBytes) }).In(metrics.Bytes).As("mem_cluster_links_bytes"),
	level("mem_aof_buffer", func(r *reading) int64 { return r.s.aof.lag() }).In(metrics.Bytes).As("mem_aof_buffer_bytes"),
	label("mem_allocator", func(*reading) string { return "arena" }),
	level("active_defrag_running", func(r *reading) int64 { return int64(r.housekeeping().EvacuateShare) }).As("active_defrag_running"),
	level("lazyfree_pending_objects", func(r *reading) int64 { return r.housekeeping().Unfreed }).As("lazyfree_pending_objects"),
	count("lazyfreed_objects", func(r *reading) int64 { return r.housekeeping().Freed }).AsGauge("lazyfreed_objects"),
	memoryBytes("mem_arena_held", func(m *memoryReading) int64 { return m.HeldBytes }).As("mem_arena_held_bytes"),
	memoryBytes("mem_arena_spare", func(m *memoryReading) int64 { return m.SpareBytes }).As("mem_arena_spare_bytes"),
	memoryBytes("mem_arena_reserved", func(m *memoryReading) int64 { return m.ReservedBytes }).As("mem_arena_reserved_bytes"),
	memoryBytes("mem_tables", func(m *memoryReading) int64 { return m.TableBytes }).As("mem_tables_bytes"),
	memoryBytes("go_heap_objects", func(m *memoryReading) int64 { return m.goObjects }).As("go_heap_objects_bytes"),
	memoryBytes("go_memory_mapped", func(m *memoryReading) int64 { return m.goMapped }).As("go_memory_mapped_bytes"),
}}

// memoryBytes is a part of the memory.
func memoryBytes(name string, read func(m *memoryReading) int64) *figure {
	return level(name, func(r *reading) int64 { return read(r.memory()) }).In(metrics.Bytes)
}

// quotient is a ratio of two numbers of bytes.
func quotient(name string, a, b func(m *memoryReading) int64) *figure {
	return fixed(name, 2, func(r *reading) float64 { m := r.memory(); return ratio(a(m), b(m)) })
}

// ratio is a/b, 0 for an empty b.
func ratio(a, b int64) float64 {
	if b <= 0 {
		return 0
	}
	return float64(a) / float64(b)
}
