// Package activity marks what a goroutine is doing, so that the watchdog can tell slow work
// from a deadlock before it abandons a final save.
//
// Command, File and Gate each run a function under a marker. The marker is their own stack
// frame, so it costs one call, shares no memory and ends with the function. Markers nest.
// A new goroutine does not inherit them.
//
// Mark every goroutine that takes keyspace locks, saves or loads, near the start of its work.
// An extra marker can only delay the exit of a deadlocked node, but a missing one can lose data.
// Marked code may be idle on a channel or in a select, but not in a sleep or a read, which count as work.
//
// marker.go has the markers, and sample.go reads them.
package activity
