// Package sharedstate holds the settings, users and function libraries that a cluster shares. It has no clock, files or
// goroutines, and does not interpret names or values.
//
// A State is an immutable, sorted set of entries, identified by its Sum. Successive states share their unchanged
// entries, so keeping several costs little. A Patch leads from one state to another. Patches travel over the cluster
// bus in pieces, and are appended to the file in which a node keeps its states.
//
// Start reading at state.go. patch.go has the encoding of entries, and file.go the format of the file.
package sharedstate
