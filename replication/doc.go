// Package replication holds what primaries and replicas need to follow each
// other as Redis does (PSYNC2), without the server around it: the stream of
// changes, the identity of a history, the decision between partial and full
// resynchronization, and both ends of the conversation.
//
// # Words
//
//   - Stream: every change as a command in RESP, one after the other. Offset n
//     is the n-th byte since the history began; a node that has offset n asks
//     for n+1.
//   - Block: 64 KiB of the stream. The backlog and every replica that lags share
//     them; a block is freed when the backlog and all cursors are past it.
//   - Run: blocks that were filled before they became part of the stream (run.go).
//   - Backlog: the last part of the stream, kept for replicas that come back.
//   - Cursor: a position in the stream from which one replica is fed.
//   - Replid: 40 hex digits that name a history. A promoted replica begins a new
//     one and keeps the old name (replid2) for what it had received under it.
//   - Wire: the replica's end of the connection to its primary.
//   - Payload: the RDB of a full resynchronization, of known length or ended by a
//     mark.
//
// # The way of a change
//
// The server appends the bytes under its slot locks (Append), gives the locks
// back, and calls Wake. A goroutine for each replica writes from its cursor's
// block to the connection. A replica applies what it reads and appends
// the same bytes to its own stream (AppendRaw), so that offsets are equal
// everywhere in a chain.
//
// # Purity
//
// Nothing here logs or knows the keyspace, and only the wire, which sets
// deadlines, reads a clock. Other times come as arguments, and what Redis would
// log comes back as Lines.
//
// Source: Redis' documentation of replication ("Redis replication", "PSYNC"),
// and what Redis 7.2 does on the wire.
//
// A running node does the I/O in two subpackages, whose APIs are unstable:
// replication/primary serves replicas, and replication/replica replicates a
// primary. They share the stream and the IDs in replication/replstate.
//
// Start reading at stream.go and cursor.go, then decide.go; handshake.go and
// payload.go for the replica's side, replconf.go and acks.go for the primary's.
package replication
