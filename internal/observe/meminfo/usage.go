package meminfo

import (
	"clusternode/internal/script"
	"clusternode/keyspace"
)

// Usage is the memory of a node at one moment. Sizes are in bytes. Total is the sum of logical
// bytes: entries, tables, accounting data and client buffers; the Go heap is reported separately.
type Usage struct {
	keyspace.MemoryStats
	Total, Peak, RSS    int64
	System              int64 // the memory of the machine
	Clients             int64
	Replicas            int64 // what the stream keeps for replicas, beyond the backlog
	GoObjects, GoMapped int64
	Startup             int64 // used before the first client
	NotCounted          int64 // not counted against maxmemory
	Backlog             int64
	ReplBuffers         int64 // the backlog and Replicas
	ClusterLinks        int64
	AOFBuffer           int64
	FunctionVM          int64
	FunctionCode        int64
	ScriptTotal         int64 // as used_memory_scripts

	Limit                             int64  // maxmemory
	Policy                            string // maxmemory-policy
	Connections, Functions, Libraries int64  // counts
	Scripts                           script.CacheStats
	Compression                       keyspace.CompressionStats
	House                             *keyspace.HouseStats // since CONFIG RESETSTAT
}

// blocks, pages and held are the three layers of the arenas: blocks in use, the
// pages that they lie in, and those with the pages kept for reuse.
func (m *Usage) blocks() int64 {
	data := m.EntryBytes + m.TableBytes
	return data + min(m.IndexBytes, max(m.HeldBytes-data, 0)) // a part of an index is on the Go heap
}
func (m *Usage) pages() int64 { return m.HeldBytes }
func (m *Usage) held() int64  { return m.HeldBytes + m.SpareBytes }
