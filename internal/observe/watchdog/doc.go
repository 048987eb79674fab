// Package watchdog detects that a node cannot execute commands, whatever the cause, and ends
// such a node when it is asked to shut down, unless waiting can still save its data.
//
// A node is stalled when a slot lock, the global lock or an event loop makes no progress.
// The watchdog samples them from its own goroutine, which takes none of those locks. It adds up
// the intervals between its samples and does not read a clock, so the time in which the
// whole process was suspended or had no CPU does not count.
//
// judge.go has the rules, work.go tells a slow command from a deadlock, and watchdog.go has the goroutine.
package watchdog
