// Package datasync is the engine of `clusternode cluster sync`. A [Shard] replicates one shard of the source with
// PSYNC, and applies its snapshot and its replication stream to the target as an ordinary client.
//
// A [Syncer] checks both sides (check.go, method.go, preflight.go) and runs a Shard for each shard of the source. Its
// main loop (sync.go) polls both sides (side.go) to notice failovers and resharding. host.go connects the shards,
// settings.go changes and restores directives, and cutover.go ends the synchronization while writes are stopped
// (pause.go, writes.go). The source then refuses writes (refusal.go, refusal_file.go), or after_cutover.go and tail.go
// look for late ones. interrupt.go ends it without a cutover. target_writes.go notices clients that write to the target
// too early. functions.go and indexes.go copy function libraries and search indexes.
//
// # Copying keys
//
// A copier (copier.go) replaces keys on the target with their current values. It has three users: stale.go, for
// commands that the target cannot apply; recopy.go, for commands that do not reproduce their keys exactly; and scan.go.
//
// # Without PSYNC
//
// A scanner (scan.go) then takes the place of the receiver. It copies all keys, and again those that the source reports
// (watch.go). Reports get lost, so nothing relies on them: passes.go compares both sides and repairs the target, and
// only such a pass without writes makes the result exact. Whole values may be sent twice and may expire on the target,
// so the next two sections apply only to PSYNC.
//
// # Exactly once
//
// Each full copy has a receiver and an applier. The receiver appends what the source sends to temporary files, so a
// slow target never fills the source's output buffer. After a disconnection it continues at the byte where it
// stopped, on whichever node is the primary then. The applier therefore sees one unbroken stream.
//
// Nothing is ever sent to the target twice. If the source cannot continue, or a connection to the target fails, the
// copy is abandoned: the shard's slots are deleted on the target and copied again. Errors that a new copy may
// resolve are marked with [Transient]. All others end the synchronization. What can be carried only
// approximately is reported as a [Difference].
//
// # Expiration
//
// The target must not expire a key that a command still on its way extends or changes. Only the source's deletions
// may remove keys. A target in import mode guarantees that. For other targets, expiration times are moved far into
// the future (expiry.go), and moved back at the end (ttl.go). leftover.go finds those that a killed sync has left.
//
// # Tenants
//
// A tenant on either side is a map of 16 databases (tenant.go). Import mode would affect a node's other tenants, so
// expiration times are moved instead, and an eviction ends the synchronization.
//
// Start reading at sync.go, then shard.go, receive.go and translate.go.
package datasync
