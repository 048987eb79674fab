// Package keyspace stores a node's keys. It provides the hash tables, the slot locks and the gate,
// expiration, eviction, SCAN, WATCH and snapshots. Package object implements the collections, and
// package arena allocates the memory.
//
// # Terms
//
//   - Partition ([Part]): the keys of one of the 16384 slots in one database. A standalone node
//     may fold its keys into fewer slots ([FoldingFor]).
//   - Shard: the slots that are equal modulo 64. They share an arena.
//   - Sparse database: one that creates its shards and partitions on first use.
//   - Tenant: the owner of 16 sparse databases with very high numbers (slots.Tenant). The other
//     databases are ordinary.
//   - Entry: a key and its value, stored in one arena block with an 8-byte header. A [Cell] is an
//     entry that is open for modification.
//   - Bucket: one cache line of a hash table, with twelve places for references to entries. A key's
//     home is the bucket in which its lookup starts.
//   - Segment: a hash table of up to 2,040 places. A partition that outgrows one segment has a
//     directory of them.
//   - Prefix: the first 32 bits of a key's hash, which determine its home. A SCAN cursor is a slot
//     and a prefix.
//   - Volatile: having a TTL. A victim is a key that is chosen for eviction.
//   - Gate: the global lock. It stops all executors ("the world") for an operation on the whole
//     keyspace.
//   - Executor: a goroutine's registration with the gate. Call Enter before using keys, and Leave
//     before blocking. A pinned executor is running a long command; a request for the gate waits
//     for it without stopping the others.
//   - Waiter: an element of the queue for a slot lock.
//   - Housekeeping: the background work of active expiration, compression, evacuation
//     (defragmentation), collection (freeing the remains of flushed or deleted data) and pruning
//     (freeing empty partitions, under the gate).
//   - Staged: data that is being loaded and is not served yet.
//   - Guest: a handle for building a large value in its key's arena before the key exists.
//   - Hidden: a slot that is being imported from another node and is not served yet.
//   - Coded value: a value of a registered data type that has its own RDB type code.
//
// # Layout
//
//	Part (64 bytes, Go heap)       segment (arena)            entry (arena)
//	+--------------------+         +-----------------+        +---------------+
//	| arena, counts      |    +--> | bucket 0        |   +--> | header      8 |
//	| watchers           |    |    |  12 tags        |   |    | expiry      8 |  only if it has one
//	| seg, base ---------|----+    |  meta           |   |    | key           |
//	+--------------------+         |  12 references -|---+    | value         |
//	                               | bucket 1 ...    |        +---------------+
//	                               +-----------------+
//
// A bucket's meta word records which of its entries were displaced from another bucket, which are
// volatile, and how many entries overflowed past it. Home buckets are in prefix order, whatever the
// table size. A prefix therefore stays valid as a cursor when a table grows, shrinks or splits: all
// keys before it have been visited.
//
// A segment grows and shrinks by quarters and splits at its maximum size, so no write moves more
// than about 2,000 references, however many keys the slot has.
//
// # Memory
//
// Entries, segments and directories are blocks in the shard's arena. The Part owns them, and the
// slot lock guards the Part. Blocks are freed, reused and moved, so an [Entry] and the slices that
// it returns are invalid after the next write to the partition, and after the slot is unlocked.
//
// A flush runs under the gate. It empties a small database in place and replaces a larger one,
// whose arenas housekeeping then frees page by page. Staged data has its own databases, which
// replace the served ones in the same way. The flush of a pinned tenant needs only the lock of its
// slot, and clears that partition.
//
// # Expiration
//
// A deadline is the last millisecond in which a key, a hash field or a stream's idempotency record
// exists. Three levels keep lower bounds of the deadlines:
//
//	deadlineQueue   the databases of the node       heap
//	deadlineIndex   the slots of a database         radix tree, created on first use
//	rangeTree       the hash ranges of a slot       tree of minimums in the arena; a small slot has none
//
// A writer lowers the bounds when it sets an earlier deadline. Deleting or postponing one leaves them
// too low, which costs one visit. A visit reads the volatile entries of a range whose bound has
// passed, removes what has expired, and makes the bound exact. Bounds are Unix times and ranges depend
// only on hashes, so both stay valid when the clock jumps or a table is resized.
//
// # Snapshots
//
// A snapshot is a point-in-time view of the data for files and replicas. It is read while writes
// continue. It starts under the gate, where it visits each partition once and copies no data.
//
//	           walker --- a few buckets per lock hold ---> batch ---+
//	tables <                                                        +--> emit
//	           writer --- what it is about to change ----> queue ---+
//	                                                        |       |
//	                                                     spiller-> file
//
// Each entry and each partition has a parity bit.
// An entry is unsaved while the snapshot still needs it: its partition is marked open, and their
// parity bits differ. Each entry reaches the emit callback once. Either the walker copies it, or a
// writer queues a copy, the pre-image, before it changes the entry. Call [Part.Own] before changing
// an entry in place.
//
//   - Long strings are passed by reference. One of many megabytes that changes in place is copied
//     to the spill file in pieces.
//   - Trees are passed by their roots. A writer copies the tree nodes that are older than the
//     snapshot (object.Space.Freeze).
//   - Flushed databases, and the tables of cleared slots (orphans), go to the walker before
//     housekeeping frees them.
//
// emit runs without locks, and no writer waits for it: a long queue spills to a file. If memory or
// disk space runs out, only the snapshot fails. Even an abandoned snapshot finishes its walk, so
// that all entries have their partition's parity again. The trees are then unfrozen under the gate,
// and housekeeping frees the blocks that only the snapshot needed. Until then they count as
// pending.
//
// # Locks
//
// The lock order is the gate, slots in ascending order, an arena, and the pool. A slot lock covers
// the slot's partitions in all databases. Code that holds the gate needs no slot lock. A snapshot's
// mutexes come after the slot lock: first that of a stripe of the queue, then that of the queue or
// of the snapshot. So do the mutexes of a deadlineIndex and then of its deadlineQueue, and
// those of compression: first that of a tour, then that of the queue or the library. So does that
// of a listing. Only the holder of [CrossSlot] may sleep for a slot while it holds others.
//
// A goroutine that sleeps for a slot ([Executor.LockSlot]) leaves the keyspace while it sleeps. An
// event loop never sleeps for a slot; it queues a Waiter ([Keyspace.LockOrWait]).
//
// Housekeeping is an ordinary executor, and locks one slot for a few buckets at a time. ExpireNow,
// Evacuate and Collect do its work synchronously and may wait for it, so their caller must neither
// have entered the keyspace nor hold the gate.
//
// # Where to start
//
// Start with entry.go for the format of an entry, and part.go for the operations on keys.
//
//   - Hash tables: bucket.go, segment.go, grow.go (resizing) and directory.go. presize.go sizes
//     them for an expected number of keys.
//   - Changing a value in place: cell.go and value_grow.go. value_build.go builds a large
//     value before its key exists.
//   - Databases: keyspace.go, database_parts.go, database_prune.go, flush.go (flush and swap),
//     staged.go and hide.go.
//     database_table.go finds them by number, and tenant.go has the accounting of tenants.
//   - Locks: gate.go, pin.go, lock.go and lockqueue.go. probe.go detects locks that make no
//     progress.
//   - SCAN and RANDOMKEY: scan.go for a partition, walk.go for a database.
//   - DBSIZE and KEYS, which see no half of a command: settle.go and listing.go.
//   - WATCH: watch.go. Clients that are blocked on keys: queue.go.
//   - Indexes: observer.go reports changes to them, and index_account.go counts their memory.
//   - Values that link to other keys: links.go.
//   - Eviction: evict.go for the policies, evict_sample.go and evict_sweep.go for sampling,
//     evict_best.go for scoring, evict_random.go for the random policies, and access.go for the LRU
//     and LFU data.
//   - Housekeeping: housekeeping.go schedules expire.go, evacuate.go and collect.go.
//     housekeeping_idle.go slows it down on an idle node.
//   - Expiration: deadline_*.go for the bounds; expire_visit.go, fields.go and streams.go for the
//     removal; expire_pace.go for its timing; expire_demand.go at a memory limit; expire_sample.go
//     for INFO. marks.go finds the values that need a newer RDB version.
//   - Snapshots: snapshot_save.go first, then snapshot.go, snapshot_walk.go, snapshot_queue.go,
//     snapshot_spill.go and snapshot_big.go (large strings).
//   - value-compression: compressed*.go for the entries, compression*.go for when they are made.
//   - Memory statistics: memory.go and slot_bytes.go.
package keyspace
