package keyspace

import (
	"math"

	"clusternode/arena"
)

// MemoryOf is Memory for one database; what the databases share is left out.
func (ks *Keyspace) MemoryOf(db int) (m MemoryStats) {
	d := ks.dbs.get(db)
	if d == nil {
		return m
	}
	m.PartitionBytes = d.fixed.Load()
	m.FixedBytes = m.PartitionBytes
	for _, sh := range d.allShards() {
		s := sh.space.Arena.Stats()
		m.EntryBytes += s.Entries
		m.TableBytes += s.Tables
		m.HeldBytes += s.Held
		m.Keys += sh.keys.Load()
	}
	return m
}

// Pool is the source of the keyspace's memory. Buffers from it do not count in UsedMemory, and
// must not be used after Close.
func (ks *Keyspace) Pool() *arena.Pool { return ks.pool }

// GiveBack returns all spare memory to the system, beyond what housekeeping
// does, and reports how many bytes that were. Anybody may call it.
func (ks *Keyspace) GiveBack() int64 { return ks.pool.Trim(0, math.MaxInt64) }
