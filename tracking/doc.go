// Package tracking records which clients may have cached which keys, for CLIENT TRACKING. It sends
// nothing. After a write, internal/push/invalidation removes the key's clients from the table and
// sends them invalidation messages.
//
// # Terms
//
//   - Client: a number that identifies a tracking connection. Its caller does not reuse a number
//     while that could matter, so the items of a closed connection need not be removed at once.
//   - Sweep: a pass that removes the items of all clients that have disconnected or turned tracking
//     off. It runs when those items may take a quarter of the table (sweep.go).
//   - Table: the clients of each key, for the default mode. As in Redis, keys are tracked by name,
//     regardless of the database.
//   - Item: one client of one key.
//   - Prefixes: the clients of each prefix, for broadcasting mode (BCAST).
//   - Space: the table and the prefixes of one tenant, or of the clients that are no tenant.
//   - Changes: the keys that an executor has changed in one batch of commands (a round), grouped by
//     prefix.
//
// # Layout
//
//	shard      index                      log
//	           +------------------+      +-----------------------------------+
//	  hash --> | tag 24 | place 40 | --> | key length | items | items' places |
//	           | 0                |      | key, padded to 4 bytes            |
//	           | tag    | place   |      +-----------------------------------+
//	           +------------------+      | ... dead block ...                |
//
// A table has 256 shards, each with a mutex. A shard stores one block for each key in a byte slice,
// the log, and a place is an offset in it. The log has no pointers, so tracked keys add no work for
// the garbage collector. A block that is removed or outgrows its space leaves a hole. The log is
// compacted when it is full or has too many holes. Items take four bytes each and are sorted by
// client number.
//
// # Invariants
//
// [Table] and [Prefixes] are safe for concurrent use. Their mutexes are held briefly, and no other
// lock is taken under them. A [Changes] belongs to one executor.
//
// A read must add its client to the table before it releases the slot lock. A write must take the
// clients from the table after the change, under the same lock. Otherwise a client could keep a
// stale value.
//
// # Where to start
//
// Start with table.go for the default mode, then shard.go for its storage. prefix.go and changes.go
// implement broadcasting mode.
package tracking
