package keyspace

import (
	"slices"
	"unsafe"
)

// MemoryStats says where the memory is, in bytes.
type MemoryStats struct {
	Keys          int64 // number of entries
	EntryBytes    int64 // blocks of entries
	TableBytes    int64 // tables that find them
	FixedBytes    int64 // partitions, locks, books and dictionaries, on the Go heap
	HeldBytes     int64 // pages and large blocks in use, with the free blocks in them
	SpareBytes    int64 // kept for reuse, not given back yet
	ReservedBytes int64 // address space

	// PartitionBytes is the part of FixedBytes that belongs to databases. It is not in Used: a
	// lookup may create partitions, and eviction cannot free them.
	PartitionBytes int64
	// IndexBytes is the memory of search indexes; see IndexAccount.
	IndexBytes int64
}

// Used is the logical total: what INFO calls used_memory of the data set.
func (m MemoryStats) Used() int64 {
	return m.EntryBytes + m.TableBytes + m.IndexBytes + m.FixedBytes - m.PartitionBytes
}

const fixedBytes = int64(unsafe.Sizeof(lockTable{}))

// fixedBytes is the part of MemoryStats.FixedBytes that counts as used.
func (ks *Keyspace) fixedBytes() int64 { return fixedBytes + ks.compression.library.Bytes() }

// Memory sums up the memory of all databases, and of what is staged. Memory of
// flushed ones that is on its way back counts as held only.
func (ks *Keyspace) Memory() MemoryStats {
	m := MemoryStats{FixedBytes: ks.fixedBytes(), IndexBytes: ks.indexes.used.Load()}
	ks.eachDB(func(d *database) {
		m.PartitionBytes += d.fixed.Load()
		for _, sh := range d.allShards() {
			s := sh.space.Arena.Stats()
			m.EntryBytes += s.Entries
			m.TableBytes += s.Tables
			m.Keys += sh.keys.Load()
		}
	})
	m.FixedBytes += m.PartitionBytes
	s := ks.pool.Stats()
	m.HeldBytes, m.SpareBytes, m.ReservedBytes = s.Used, s.Spare, s.Reserved
	return m
}

// eachDB calls f with every database, those that are staged included.
func (ks *Keyspace) eachDB(f func(d *database)) {
	ks.eachTable(func(t *dbTable) {
		for _, d := range t.all() {
			f(d)
		}
	})
}

func (ks *Keyspace) eachTable(f func(*dbTable)) {
	ks.mu.Lock()
	staged := slices.Clone(ks.staged)
	ks.mu.Unlock()
	f(&ks.dbs)
	for _, st := range staged {
		f(&st.dbs)
	}
}

// KeepSum makes UsedMemory cheap from now on, at the price of an atomic addition
// per block that is made or freed.
func (ks *Keyspace) KeepSum() {
	ks.mu.Lock() // an arena that is made meanwhile either sees that, or is seen here
	ks.pool.KeepSum()
	ks.mu.Unlock()
	ks.eachDB((*database).keepSum)
}

func (d *database) keepSum() {
	for _, sh := range d.allShards() {
		sh.space.Arena.KeepSum()
	}
}

// retire takes a database out of the books: it is on its way back.
func (d *database) retire() {
	for _, sh := range d.allShards() {
		sh.space.Arena.Retire()
		sh.space.LeaveKept()
	}
}

// UsedMemory is Memory().Used(). After KeepSum it is cheap enough to
// be asked before every command.
func (ks *Keyspace) UsedMemory() int64 {
	return ks.fixedBytes() + ks.indexes.used.Load() + ks.blockBytes()
}

// EstimatedMemory is UsedMemory with the error of arena.Pool.EstimatedSum. Event loops that ask for it before each
// write do not slow each other down.
func (ks *Keyspace) EstimatedMemory() int64 {
	if !ks.pool.Summing() {
		return ks.UsedMemory()
	}
	return ks.fixedBytes() + ks.indexes.used.Load() + ks.pool.EstimatedSum()
}

// blockBytes is the size of the live blocks of all databases.
func (ks *Keyspace) blockBytes() (used int64) {
	if ks.pool.Summing() {
		return ks.pool.Sum()
	}
	for _, o := range ks.dbs.allTenants() { // much faster than visiting their arenas
		used += o.used.Load()
	}
	ks.eachTable(func(t *dbTable) {
		for _, d := range t.of(0) {
			for _, sh := range d.allShards() {
				s := sh.space.Arena.Stats()
				used += s.Entries + s.Tables
			}
		}
	})
	return used
}

// PendingFree is the bytes of values that are deleted and that housekeeping has
// not freed yet, and the pending bytes of indexes; they still count in UsedMemory.
func (ks *Keyspace) PendingFree() int64 { return ks.house.pending.Load() + ks.indexes.pending.Load() }

func (d *database) addPending(n int64) {
	d.pending.Add(n)
	d.ks.house.pending.Add(n)
}
