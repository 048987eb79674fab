// Package replication implements Redis' replication protocol (PSYNC2) independently of the server:
// the replication stream, replication IDs, the choice between partial and full resynchronization,
// and both sides of the handshake. It follows Redis' documentation and the observed behavior of
// Redis 7.2.
//
// A running node uses it through subpackages. replication/primary feeds
// replicas, and replication/replica replicates a primary. They share the stream and the IDs in
// replication/replstate. replication/failover implements FAILOVER.
//
// # Terms
//
//   - Stream: all writes in order, as commands in RESP. Offset n is its n-th byte, and a replica at
//     offset n requests n+1.
//   - History: a stream as identified by its replication ID (replid) of 40 hex digits. A promoted
//     replica takes a new ID, and keeps the old one (replid2) for the bytes that it had received.
//     An [Identity] holds both.
//   - Backlog: the most recent part of the stream, kept for replicas that reconnect.
//   - Cursor: the position of one reader of the stream, such as a replica.
//   - Block: 64 KiB of the stream, shared by the backlog and all cursors. It is freed when all have
//     passed it.
//   - Run: blocks that are filled first and then linked into the stream, so that copying a large
//     command delays no other writer.
//   - Wire: the replica's end of the connection to its primary.
//   - Payload: the RDB data of a full resynchronization, delimited by a length or an EOF mark.
//
// # Invariants
//
// The server calls [Stream.Append] while it holds the slot locks, releases them, and then calls
// [Stream.Wake]. Each replica is sent the bytes at its cursor. It applies them and appends the same
// bytes to its own stream with [Stream.AppendRaw], so offsets are equal throughout a chain of
// replicas.
//
// This package does not log or access the keyspace. It returns Redis' log messages as [Line]
// values. Only the Wire reads the clock, to set deadlines; other code takes the time as an
// argument.
//
// # Where to start
//
// Start with stream.go, which appends, and cursor.go, which reads.
//
//   - Memory: backlog.go, block.go and run.go.
//   - The primary's side: decide.go (partial or full resynchronization), replconf.go (REPLCONF and
//     PSYNC arguments) and acks.go (acknowledgments and WAIT). types.go and version.go determine
//     which data a replica can load.
//   - The replica's side: handshake.go, verify.go (the primary's node ID), payload.go and wire.go.
//   - identity.go changes the replication IDs. rawwait.go waits briefly without the Go scheduler.
package replication
