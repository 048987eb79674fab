// Package vfs is the part of a file system that durable files need: what is
// written, brought to the disk, renamed and removed. The node's files (AOF, dump
// file, nodes.conf) are written through it, so that tests can take the machine's
// power away at any point and look what is left.
//
// # Words
//
//   - FS: a file system. OS is the machine's; Disk (disk.go) is one in memory that
//     forgets at a cut what was not synced, as a machine does that loses its power.
//   - Sync: of a file: its bytes and its length are on the disk. Of a folder: the
//     names in it are. A file whose name was not synced may be gone after a cut,
//     however often its bytes were synced.
//   - Cut: the end of the power. What was written and not synced is there whole, in
//     part, or not at all.
//   - State: what a cut may leave (disk_cut.go). A test does its work on a Disk, and
//     then looks at the states after each operation of it.
//   - Log: the operations of a Disk, one a line. Tests compare it with a file in
//     testdata, so that a change of their order is seen.
//
// A [Stopwatch] lets other goroutines see that an operation hangs.
//
// Nothing here is a general file system: reading at random, links and permissions
// are not needed. Start reading at vfs.go, then disk.go.
package vfs
