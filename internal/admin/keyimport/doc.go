// Package keyimport is the engine of `clusternode cluster import`. It moves or copies the keys of a standalone server
// to the primaries that own their slots.
//
// A caller opens the [Source] (source.go), gets an [Import] from [Plan], and runs its checks. None of that changes
// anything. [Import.Run] then transfers the keys, and [Import.CopyIndexes] the search indexes.
//
// send.go scans the source and batches the keys by their owner. The source sends each batch with MIGRATE. If it cannot,
// or must not see the target's password, the keys pass through this process with DUMP and RESTORE (relay.go).
//
// # No key is lost
//
// The source loses a key only after the target has stored it, and a key on the target is overwritten only with
// Options.Replace. After a lost connection, a key may be on both sides. retry.go compares such keys, and counts
// identical ones as imported, which also lets another run resume an interrupted import.
//
// If the target may evict, all keys are copied first, and deleted on the source at the end (delete.go).
// backup.ImportLosses fails an import whose target has evicted imported keys, restarted or failed over.
//
// Start reading at import.go.
package keyimport
