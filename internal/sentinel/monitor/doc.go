// Package monitor is the state machine of a sentinel. It does no I/O and reads no clock, so the same code runs in
// a sentinel process and in a seeded simulation.
//
// A driver repeats these steps on one goroutine:
//
//  1. Advance, with the current time.
//  2. Any number of inputs: Connected, Received, Disconnected, Resolved, Hello, Command and the script results.
//  3. Ready, and what it asks for, until it is empty.
//  4. Wait for an input or for the time that Wake returns.
//
// A group is one monitored primary with its replicas and the other sentinels. An instance is one of those servers.
// A link holds the connections to an instance; all groups share one link to each sentinel.
//
// Start reading at machine.go. detect.go, elect.go and failover.go follow a failover in order, and repair.go
// reconfigures the instances that missed it. data.go decides whether a replica has the primary's data, and demote.go
// stops a replaced primary from accepting writes. lost_writes.go replaces a primary that has crashed and is back.
package monitor
