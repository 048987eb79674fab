// Package machine makes the decisions of a node's archiver: when a branch begins and ends, where marks go, what a
// replica keeps, and when a base snapshot, an audit or the retention is due. docs/internals/archive.md has the terms.
//
// It has no files, goroutines or clock. Each call gets the time and the state of the node as an [Input], IDs come from
// a seed, and all work is returned as an [Action], which package archive executes. The simulation in that package runs
// the same code.
//
// Read input.go and action.go for the contract with the driver, and then machine.go:
//
//	branch.go                    branches, and the forks at which one continues another
//	primary.go, marks.go         a primary's branch, and its marks and layouts
//	replica.go, message.go       a replica's copy of that branch; marks in the replication stream
//	restart.go                   what a node saves, and how it continues after a restart
//	tasks.go, base_schedule.go   background work
//	progress.go, status.go       the latest restore point, for INFO
//
// A Machine is not safe for concurrent use.
package machine
