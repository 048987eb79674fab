// Package spool queues objects for a store, and uploads them in order. They wait in memory, and move to files when
// there are many or the store is slow. Files that were due for upload survive a restart.
//
// queue.go has the list, disk.go the goroutine that does all writes to files, and upload.go the one that empties it.
package spool
