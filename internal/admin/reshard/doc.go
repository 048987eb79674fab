// Package reshard migrates slots and their keys between primaries. It is the engine of `clusternode cluster reshard`,
// `rebalance` and `del-node --drain`. Package migration chooses the slots, [Plan] checks those moves and counts their
// keys, and [Run] executes them.
//
// # Two methods
//
// If both nodes support CLUSTER MIGRATESLOTS, they migrate the slots atomically (atomic.go). A failed or interrupted
// atomic migration leaves the slots on the source, so it can be retried.
//
// Otherwise, slots migrate key by key with CLUSTER SETSLOT and MIGRATE (keybykey.go). An interrupt takes effect between
// two groups of slots, so it leaves no slot open. A key that cannot migrate leaves its slot open, and clients are still
// served. Package fix completes such a migration with a [Mover].
//
// migrate.go builds the MIGRATE command, which package keyimport also sends.
//
// Start reading at reshard.go, then mover.go, which chooses the method.
package reshard
