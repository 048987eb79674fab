// Package spill keeps data that would take too much memory in temporary files.
//
// The files have no name, so the system frees them when the process ends, even in a crash. They are never synced.
// Checksums stay in memory, so that a read also detects lost and misplaced writes.
//
// file.go creates the files. log.go has [Log], which stores a part of a byte stream.
package spill
