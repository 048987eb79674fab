// Package backup is the engine of `clusternode cluster backup` and `restore`.
//
// [Write] asks each shard for a snapshot as a replica does (shard.go), and copies the bytes to an RDB file. It writes
// backup.json last (index.go), so a directory that has it holds a complete backup. A snapshot counts only for the
// slots that its shard certainly owned at that time (ownership.go), and further rounds get the others (rounds.go).
// The files go to a directory or a store (destination.go).
//
// [Restore] verifies the files against backup.json before it connects (restore_verify.go), and looks for existing keys
// before it writes (restore_conflicts.go). Its RESTORE payloads have the bytes of the file. A value is decoded only if
// a node does not read its encoding; package dumpconv then converts it.
//
// restore_write.go has the steps that change the target, and repeats them after a failover. restore_target.go finds the
// new primaries. restore_ledger.go accounts for each key, and restore_check.go looks the keys up when evictions have
// ended (evictions.go). A dry run takes the same steps (restore_forecast.go). [ImportLosses] does that lookup for
// `clusternode cluster import`.
//
// restore_source.go decides which files of a directory count. An AOF is first replayed into a temporary RDB file
// (restore_aof.go).
//
// A point of an [Archive] becomes temporary RDB files too (archive.go): archive_plan.go chooses its objects,
// archive_fetch.go downloads them, and a [Loader] replays them. The other archive_*.go files are the engine of
// `clusternode cluster archive`.
//
// A cluster's shared settings, users and libraries have a file of their own (shared.go, restore_shared.go).
// The definitions of search indexes are in the RDB files (restore_indexes.go).
//
// Data files have only the numbers of tenants, which differ between clusters. tenants.go records and reads whose they
// are, and restore_tenants.go maps them to the target's by ID. export.go writes the backup of one tenant.
//
// Start reading at backup.go and restore.go.
package backup
