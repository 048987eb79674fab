// Package aof reads and writes the append-only file (AOF) in the multi-part format of Redis 7. It
// defines the files and the order in which they are created, synced and removed. It executes no
// commands, and internal/appendonly decides when to write, sync and rewrite.
//
//	appendonlydir/
//	  appendonly.aof.manifest        lists the files in load order
//	  appendonly.aof.3.base.rdb      the data set at the start of increment 5
//	  appendonly.aof.5.incr.aof      the writes since then
//	  appendonly.aof.6.incr.aof      opened by a rewrite that is in progress; the next
//	                                 base is the data set at the start of this file
//	  appendonly.aof.seal-<secret>   the marker
//
// The format follows Redis' persistence documentation and files written by Redis 7.0, 7.2 and 8.0.
//
// # Terms
//
//   - Manifest: a text file with one line for each file, replaced by an atomic rename. Files that
//     it does not list are not loaded. Strays are AOF files in a directory that has no manifest.
//   - Base: a point-in-time snapshot, in RDB format or, with aof-use-rdb-preamble no, as commands.
//   - Increment: a file of commands in RESP, as replicas receive them.
//   - Rewrite: writing a new base, so that the older files can be removed. Until then, the manifest
//     lists those as history.
//   - Annotation: a line between commands that starts with '#'. Loaders skip unknown annotations.
//     "#TS:" holds a Unix time in seconds (aof-timestamp-enabled), "#REPL:" a place, and "#CRC:" a
//     seal.
//   - Place: the replication ID and offset at which the following commands start. It is repeated
//     every MiB or so, and a clean shutdown ends the file with a place and a seal.
//   - Seal: a checksum of the bytes since the previous seal, written before every sync and
//     periodically in between. The manifest records where the node began to write seals. After a
//     power failure, a loader uses both to distinguish synced data from torn writes.
//   - Prefix: the beginning of a file, whose length and checksum are in the manifest.
//   - Marker: an empty file that stays in the manifest until another server, which writes no seals,
//     uses the directory.
//
// # Invariants
//
// A [Log] owns the directory while the node writes. Each step is synced before any step that
// depends on it:
//
//   - The manifest lists an increment before the first command is written to it.
//   - A base is complete before the manifest lists it.
//   - A file is removed only after the manifest has stopped listing it as data.
//
// Everything that was synced can therefore be loaded after a power failure at any point.
// log_crash_test.go tests every such point.
//
// A [Reader] never uses more memory than the length of its file, whatever the file contains.
//
// # Where to start
//
// Start with log.go, which opens, appends and syncs.
//
//   - log_sync.go syncs in the background. base.go installs a new base and removes old files.
//   - manifest.go, marker.go and annotation.go define those formats. upgrade.go converts the
//     single-file AOF of Redis 6.
//   - reader.go splits a file into commands and reports how much of it is valid, for the loader and
//     check-aof. tail.go detects torn writes. errors.go has Redis' log messages for bad files.
//     place.go finds the last place without reading the files.
//   - verify.go tells damage from edits, with seal_scan.go and prefix.go. mismatch.go finds the
//     cause of a wrong checksum. cut.go truncates an incomplete or torn tail.
//   - commands.go and commands_*.go write a base as commands. [CommandWriter] accepts keys as
//     rdb.FileWriter does and emits the same commands as Redis. The repository's testdata/aof has
//     the output of real servers for the files in testdata/rdb. slot_commands.go writes a more
//     compact form for slot migration.
package aof
