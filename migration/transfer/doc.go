// Package transfer moves keys from a running node to another. Its API is unstable: it may change in any release.
//
// # MIGRATE
//
// [Keys] runs MIGRATE without blocking other clients. A key that changes in transit is sent again, and it is deleted only in the
// state that the target has. Start at migrate.go. Large values are sent in pieces (migrate_long.go), and only one command at a
// time may send a key (migrate_flight.go).
//
// # Locks
//
// The mutexes of this package come after the gate and the slot locks. No slot lock is held during network I/O; a MIGRATE inside
// a transaction holds the gate throughout.
package transfer
