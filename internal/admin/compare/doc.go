// Package compare finds the differences between the data of two clusters or standalone servers, for `cluster compare`.
//
// It scans each side (side.go) and reduces every key to a summary of its content (read.go, stream.go, summary.go).
// Values are read in pages and long strings are hashed (pipeline.go), so memory does not depend on their size. A key
// that differs is read again before it is reported, because clients may still be writing. A value of a
// registered type is read whole, with DUMP (registered.go), or as JSON text where DUMP is of no use (document.go).
//
// Start reading at compare.go. tenant.go chooses the databases. keys.go compares given keys, for `cluster import`.
// sync.go has the keys that differ copied again, for `cluster sync` without PSYNC.
//
// replicas.go compares replicas with their primaries, for `cluster verify`. There the nodes compute the summaries, at
// one replication offset. replicas_scan.go asks them, replicas_keys.go names the keys, and replicas_repair.go repairs.
package compare
