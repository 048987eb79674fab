package meminfo

import (
	"fmt"
	"runtime"
	"strings"

	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
	"clusternode/resp"
)

// memoryField is one entry of MEMORY STATS: an int64, a float64, or the fields
// of a database.
type memoryField struct {
	name  string
	value any
}

// memoryFields are those of Redis 7.2, in its order.
func (m *Usage) memoryFields(ks *keyspace.Keyspace) []memoryField {
	startup := m.Startup
	out := []memoryField{
		{"peak.allocated", m.Peak},
		{"total.allocated", m.Total},
		{"startup.allocated", startup},
		{"replication.backlog", m.Backlog},
		{"clients.slaves", m.Replicas},
		{"clients.normal", m.Clients},
		{"cluster.links", m.ClusterLinks},
		{"aof.buffer", m.AOFBuffer},
		{"lua.caches", m.Scripts.Bytes},
		{"functions.caches", m.FunctionCode},
	}
	if m.IndexBytes > 0 {
		out = append(out, memoryField{"search.indexes", m.IndexBytes})
	}
	for db := range ks.AllDBs() {
		if of := ks.MemoryOf(db); of.Keys > 0 {
			out = append(out, memoryField{fmt.Sprintf("db.%d", db), []memoryField{
				{"overhead.hashtable.main", of.TableBytes},
				// What expires is marked in the same table, and slots are part of it.
				{"overhead.hashtable.expires", int64(0)},
				{"overhead.hashtable.slot-to-keys", int64(0)},
			}})
		}
	}
	return append(out,
		memoryField{"overhead.total", m.Total - m.EntryBytes},
		memoryField{"keys.count", m.Keys},
		memoryField{"keys.bytes-per-key", max(m.Total-startup, 0) / max(m.Keys, 1)},
		memoryField{"dataset.bytes", m.EntryBytes},
		memoryField{"dataset.percentage", 100 * ratio(m.EntryBytes, m.Total-startup)},
		memoryField{"peak.percentage", 100 * ratio(m.Total, m.Peak)},
		memoryField{"allocator.allocated", m.blocks()},
		memoryField{"allocator.active", m.pages()},
		memoryField{"allocator.resident", m.held()},
		memoryField{"allocator-fragmentation.ratio", ratio(m.pages(), m.blocks())},
		memoryField{"allocator-fragmentation.bytes", m.pages() - m.blocks()},
		memoryField{"allocator-rss.ratio", ratio(m.held(), m.pages())},
		memoryField{"allocator-rss.bytes", m.held() - m.pages()},
		memoryField{"rss-overhead.ratio", ratio(m.RSS, m.held())},
		memoryField{"rss-overhead.bytes", m.RSS - m.held()},
		memoryField{"fragmentation", ratio(m.RSS, m.Total)},
		memoryField{"fragmentation.bytes", m.RSS - m.Total},
	)
}

// WriteStats writes the reply of MEMORY STATS. ks provides the sizes of the databases.
func (m *Usage) WriteStats(w *resp.Writer, ks *keyspace.Keyspace) {
	writeMemoryFields(w, m.memoryFields(ks))
}

func writeMemoryFields(w *resp.Writer, fields []memoryField) {
	w.Map(len(fields))
	for _, f := range fields {
		w.BulkString(f.name)
		switch v := f.value.(type) {
		case int64:
			w.Int(v)
		case float64:
			w.Double(v)
		case []memoryField:
			writeMemoryFields(w, v)
		}
	}
}

// MallocStats prints the figures of the two allocators.
func MallocStats(ks *keyspace.Keyspace) string {
	var out strings.Builder
	line := func(name string, n int64) { fmt.Fprintf(&out, "%-24s %14d\n", name, n) }
	m := ks.Memory()
	house := ks.HouseStats()
	out.WriteString("___ Arena: keys, values and hash tables ___\n")
	line("blocks of entries", m.EntryBytes)
	line("blocks of tables", m.TableBytes)
	line("search indexes", m.IndexBytes)
	line("pages in use", m.HeldBytes)
	line("free within pages", max(m.HeldBytes-m.EntryBytes-m.TableBytes-m.IndexBytes, 0))
	line("spare pages", m.SpareBytes)
	line("reserved addresses", m.ReservedBytes)
	line("blocks moved", house.Moved)
	out.WriteString("Pages by database:\n")
	for db := range ks.AllDBs() {
		if of := ks.MemoryOf(db); of.Keys > 0 {
			fmt.Fprintf(&out, "  db%d: %d keys, %d bytes in blocks, %d in pages\n", db, of.Keys, of.EntryBytes+of.TableBytes, of.HeldBytes)
		}
	}
	var g runtime.MemStats
	runtime.ReadMemStats(&g)
	out.WriteString("___ Go runtime: buffers, metadata, stacks ___\n")
	line("heap objects", int64(g.HeapAlloc))
	line("heap in use", int64(g.HeapInuse))
	line("heap idle", int64(g.HeapIdle))
	line("heap released", int64(g.HeapReleased))
	line("stacks", int64(g.StackInuse))
	line("runtime metadata", int64(g.MSpanInuse+g.MCacheInuse+g.BuckHashSys+g.GCSys+g.OtherSys))
	line("total mapped", int64(g.Sys-g.HeapReleased))
	line("next GC heap target", int64(g.NextGC))
	line("collections", int64(g.NumGC))
	line("total GC pause (us)", int64(g.PauseTotalNs/1000))
	out.WriteString("___ Process ___\n")
	line("resident", osproc.ResidentBytes())
	return out.String()
}
