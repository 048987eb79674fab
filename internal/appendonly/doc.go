// Package appendonly runs a node's append-only file (AOF): it writes the replication stream to the file, calls
// fsync as appendfsync says, rewrites the file, and reads it at the start. Package aof has the file formats.
// Package server executes the loaded commands and holds back replies.
//
// The Writer is one more reader of the replication stream, so the file gets what replicas get. A reply may leave
// when ClearedOffset has reached the stream offset at which it was produced. A fresh writer has no base file yet:
// what it writes does not count, and replies do not wait for it. On a promoted replica with appendfsync always,
// writes wait for that base instead (Throttle).
//
// Where to start:
//
//   - aof.go: the state, and turning appendonly on and off.
//   - host.go: what the package needs from the node.
//   - writer.go, sync.go, policy.go: the writer goroutine, fsync and failures.
//   - barrier.go: the AOF's part of the reply barrier. Workers call it in every round.
//   - rewrite.go: rewrites; dir.go: the lock on the directory.
//   - received.go, received_only.go: the base after a full resynchronization.
//   - covers.go: what a restart would recover.
//   - proof.go, proof_file.go: the proof that the AOF of an in-sync member has every write that it acknowledged.
//     proof_boot.go and proof_shutdown.go have the proofs that need no appendfsync always.
//   - load.go, reload.go: reading and checking the files; tail.go: reading them again for the archive.
//   - write_log.go: the AOF that belongs to the RDB file, by default or during an import. write_log_*.go have its
//     files, its start, saves, imports, periodic work, and the changes that other programs make to the RDB file.
//     linked_base.go makes an RDB file its base.
//
// Lock order: WriteLog.mu, AOF.switching, Writer.mu, AOF.mu.
// Writer.mu is held during I/O; workers only try it, and hold no slot lock then. AOF.mu is a short mutex that may be
// taken under the gate, and under which a snapshot is requested.
// DEBUG LOADAOF executes commands while Writer.mu is held, when clients get LOADING.
package appendonly
