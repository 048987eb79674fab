// Package slots implements the 16384 hash slots of Redis Cluster: the slot of a key, sets and
// ranges of slots, the table of their owners, and the routing of commands. It does no I/O and takes
// no locks. Package cluster decides which node owns a slot.
//
// It follows the Redis Cluster specification on key distribution and on MOVED and ASK redirection.
//
// # Terms
//
//   - Slot: the CRC16/XMODEM of a key's hash part, modulo 16384. The hash part is the text between
//     the first '{' and the next '}'. If that is missing or empty, it is the whole key.
//   - Range: the slots from First to Last inclusive, printed as "0-5460" or "7".
//   - Set: a bitmap of slots, 2 KiB in size.
//   - Table: each slot's owner, importing source and migrating target, and the addresses of those
//     nodes. A table is immutable, so readers need no lock. A [Builder] creates a new one.
//   - Verdict: the result of routing a command, which is to serve it, redirect it or reply with an
//     error.
//   - Pinned database: one whose keys all belong to one slot, whatever their names.
//   - Folding: the mapping of several hash slots to one, which a standalone node uses to save memory.
//   - Weight: a checksum of a range. The sum over several ranges shows whether they cover each slot
//     exactly once.
//
// # Where to start
//
// Start with slot.go, which hashes keys. route.go has the routing checks, in Redis' order, and
// formats redirects. table.go and owners.go implement the table, set.go sets and ranges, pinning.go
// pinned databases, folding.go foldings, tenant.go the numbers of tenants' databases, and weight.go
// the checksum.
package slots
