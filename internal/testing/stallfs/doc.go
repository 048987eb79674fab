// Package stallfs is the real file system, except that a test can stall or fail operations on the files of an AOF:
// writes to incremental files, their fsyncs, and the creation of base files.
//
// Start with [New], and give the result to the code under test as its [vfs.FS]. Each kind of operation passes through
// a [Point], which the test controls from any goroutine.
package stallfs
