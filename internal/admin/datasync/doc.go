// Package datasync is the engine of `clusternode cluster sync`. A [Shard] replicates one shard of the source with
// PSYNC, and applies its snapshot and its replication stream to the target as an ordinary client. Package cli finds
// the nodes, prepares the target and performs the cutover; the engine sees it as a [Host].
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
// the future (expiry.go), and package cli moves them back at the end.
//
// Start reading at shard.go, then receive.go and translate.go.
package datasync
