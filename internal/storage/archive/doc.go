// Package archive writes a node's base snapshots and its replication stream to a store, for point-in-time restores.
// docs/internals/archive.md has the design and its terms.
//
// The [Service] follows the directives, and runs one archiver (archiver.go) while archive-url is set. Package machine
// makes its decisions, and these files execute them:
//
//	driver.go, recorder.go       append marks to the stream, cut it into segments, and queue those in package spool
//	recovery.go                  records the end of the AOF after a crash
//	tasks.go, base.go, turn.go   base snapshots, audits and the retention
//	saved.go, old_spools.go      the node's files
//
// sim_test.go runs machines, drivers and the catalog in a seeded simulation.
//
// # Locks
//
// The driver's mutex comes after the gate and the slot locks, and before the mutexes of the spool and the stream. None is
// held while the store or the spool's files are accessed. Marks are appended inside the keyspace, where the node's role
// cannot change.
package archive
