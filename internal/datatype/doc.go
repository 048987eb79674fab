// Package datatype is the registry of the data types beyond strings, lists, sets, sorted sets,
// hashes and streams.
//
// A Type describes how values are stored: their trees, their RDB formats, the commands that
// recreate them, and their digest. Packages rdb, aof and command look a type up in the default case
// of their switches, once per value. Package object frees, copies and defragments its trees, and
// keeps them for snapshots.
//
// Each type is a package below this one that exports a Type and a core.Family. Package all
// registers both. The registry does not change after the program is initialized, so it has no lock.
//
// Start reading at type.go. format.go has the RDB formats, and docs/internals/extending.md the
// steps to add a type.
package datatype
