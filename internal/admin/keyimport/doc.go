// Package keyimport is the engine of `clusternode cluster import`. It copies the keys of a standalone server
// to the primaries that own their slots.
//
// A caller opens the [Source] (source.go), gets an [Import] from [Plan], and runs its checks. None of that changes
// anything. [Import.CopyFunctions] then transfers the function libraries, [Import.Run] the keys, and
// [Import.CopyIndexes] the search indexes.
//
// send.go scans the source and batches the keys by their owner. The source sends each batch with MIGRATE. If it cannot,
// or must not see the target's password, the keys pass through this process with DUMP and RESTORE (relay.go).
//
// # No key is lost
//
// A key on the target is overwritten only with Options.Replace. After a lost connection, the target may already have
// some keys. retry.go counts identical ones as imported, which also lets another run resume an interrupted import.
// backup.ImportLosses fails an import whose target has evicted imported keys, restarted or failed over.
//
// With Options.Move, all keys are copied first. When the target has saved and replicated them (save.go), those that
// are still identical on both sides are deleted on the source (delete.go).
//
// Start reading at import.go.
package keyimport
