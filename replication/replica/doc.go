// Package replica is the replica's end of replication. A [Link] connects to the primary, sends PSYNC, performs a
// full resynchronization if it must, reads the replication stream and acknowledges it. The server runs the commands
// of the stream, through an [Applier]. The wire protocol is in package replication.
//
// Each primary that the node is told to replicate gets one goroutine, a follower, which reconnects until it is
// replaced or stopped. It starts only after the previous follower has ended.
//
// # Locks
//
// Role changes and everything that a follower changes happen under the gate, or, for commands, inside the keyspace.
// [Link.Leave] marks the follower as over under the gate, and from then on it changes no data, even if it needs
// some time to notice. A full resynchronization replaces the data, the replication ID and the offset under one gate,
// so no snapshot sees one without the others. [Host] and [Dataset] say which callbacks run there. The link's two
// mutexes, for the primary's address and for the TTLs of a writable replica, are taken last.
//
// # Where to start
//
// link.go has the state, and follow.go the life of a connection. sync.go and file.go perform a full
// resynchronization, and sync_replace.go and sync_room.go that of a synchronous replica.
// input.go reads the stream, and read_ahead.go queues it during a client pause or a slow command.
// batching.go lets an unused replica read less often. receipts.go acknowledges that queue in a synchronous shard. guard.go asks whether data may be replaced, and
// retain.go keeps the files of replaced data. expiry.go expires the keys that clients write to a writable
// replica. stats.go and data_age.go report to INFO and to the cluster. verify.go connects package verify.
// lost_writes.go is for a primary that has crashed outside a cluster.
// diverged.go handles a command that fails, and diverged_resync.go the resynchronization under the autopilot.
package replica
