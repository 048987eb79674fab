// Package snapshot takes point-in-time snapshots of a keyspace, and saves and loads RDB files.
//
// A [Service] takes one snapshot at a time. [Service.Request] streams one to a writer: a replica,
// the base file of the AOF, or the target of a slot migration. [Service.RequestFile] writes one to
// dbfilename. Waiting requests with the same [Form] share a snapshot. [Service.Load] reads an RDB
// into staged data, which the caller installs or discards.
//
// # Locks
//
// A snapshot begins under the keyspace's global lock (the gate), which fixes the data and the
// replication offset together; Begin callbacks run there. It is written without the gate, on a
// goroutine that turn.go paces, and Done callbacks run with no lock held. The mutexes of the
// queue and of the running snapshot are taken after the gate. The latter is held during
// [FileRequest].Join. [Host] says which of its methods run under the gate.
//
// # Where to start
//
// queue.go orders the requests, run.go runs one snapshot, and image.go encodes it. save_file.go
// replaces the RDB file atomically, and save_rules.go implements the save directive. load.go parses
// an RDB while load_insert.go stores its keys in parallel. scan.go reads the keys for a verification.
// header.go tells where a file ends before it is loaded.
package snapshot
