// Package archive writes a node's base snapshots and its replication stream to a store, for point-in-time restores.
// docs/internals/archive.md has the design and its terms.
//
// The [Service] follows the directives, and runs one archiver (archiver.go) while archive-url is set. On a primary,
// that puts marks into the stream (primary.go, message.go). On a replica, it reads them (replica.go). Either way, a
// recorder (recorder.go) cuts the stream into segments at those marks, and queues them in package spool. base.go and
// turn.go take base snapshots, and upkeep.go audits the store and applies the retention.
//
// # Locks
//
// The archiver's mutex comes after the gate and the slot locks, and before the mutexes of a recorder, the spool and
// the stream. None is held while the store or the spool's files are accessed. Marks are appended inside the keyspace,
// where the node's role cannot change.
package archive
