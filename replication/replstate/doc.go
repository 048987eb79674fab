// Package replstate holds a running node's place in replication: its stream, its replication IDs and its role.
// Both ends of replication, snapshots, the AOF and slot migrations read it, and package server changes it.
//
// The role and the IDs change only under the gate, so code that holds the gate or a slot lock sees them together
// with the data that they describe. Other code may read each of them at any time.
//
// Timeout applies repl-timeout, and follows CONFIG SET during a wait.
package replstate
