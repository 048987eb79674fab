// Package bufpool reuses large byte slices of the Go heap, such as long replies and their copies
// for replicas. A new slice of that size costs page faults and triggers garbage collections.
//
// The pool belongs to the process. Unlike sync.Pool, it is bounded, and it releases unused
// slices without waiting for collections, which an idle process does not run.
//
// Start reading at bufpool.go. large.go keeps the resident size of very large slices close to their length.
package bufpool
