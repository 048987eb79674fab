// Package primary is the primary's end of replication in a running node. It answers PSYNC and SYNC, sends snapshots
// and the replication stream to replicas, keeps the backlog, and counts acknowledgments for WAIT and
// min-replicas-to-write. A replica uses it too, for its own replicas.
//
// The server owns the connections. It reads and runs a replica's commands like those of any client, and lends the
// connection's writer goroutine to Replica.Feed. The protocol itself is in package replication.
//
// # Locks
//
// Sync, BeginBacklog, NewID and ShiftID need the gate. The cron takes the gate to free the backlog.
// A Sender's mutex is held during writes to its socket, so workers only try it. The other mutexes are short:
// the sync queue's is held while a snapshot is requested, and the acknowledgments' while the Host is asked about
// the AOF.
//
// # Where to start
//
// primary.go has the dependencies and attach.go the decision between partial and full resynchronization.
// sync.go and spool.go deliver a snapshot, feed.go is a replica's writer, and sender.go is the part of it that
// workers share at the reply barrier. acks.go serves WAIT, and cron.go handles pings and timeouts.
// catchup.go follows a full resynchronization until the replica has caught up. Meanwhile disk_buffer.go keeps its stream
// on disk, within the space that disk_budget.go allows. standby.go has what differs for a replica in a standby region.
package primary
