// Package commit tracks the commit offset of synchronous replication: the position in a primary's replication stream up
// to which every replica of its in-sync set has received the writes. A reply leaves the node only when all writes that
// it may reveal are committed.
//
// Package cluster decides which replicas count, and publishes that as a [Rule]. The server gives a [Tracker] the rule
// and the replicas' acknowledgements, and returns their [Progress] to the cluster. The package has no clock and does no
// I/O, so the cluster simulation runs the same code.
//
// Start at tracker.go. queue.go slows down the tenants whose writes fill the queue of a replica.
// docs/internals/durability.md explains the protocol.
package commit
