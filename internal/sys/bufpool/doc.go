// Package bufpool reuses the I/O buffers of the Go heap, such as queued replies and the commands for replicas.
// New slices cost page faults and trigger garbage collections.
//
// The pool belongs to the process, so a slice that is used after [Put] exposes another client's data. Builds with
// the race detector overwrite slices in Put, so that tests find such a use.
//
// Slices of up to 64 KiB are cached per CPU, without a shared lock (small.go). Larger ones are in bounded lists,
// which release unused slices without waiting for collections, because an idle process runs none.
//
// Start reading at bufpool.go. large.go keeps the resident size of very large slices close to their length.
package bufpool
