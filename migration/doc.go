// Package migration plans the placement of nodes, slots and replicas in a cluster. Its functions
// are pure: they take a description of the cluster and return a plan, and the same input gives the
// same plan. It also has the [Fence] of a key-by-key migration, which a node and the simulation share.
//
// The code that runs a migration on a node, MIGRATE and CLUSTER MIGRATESLOTS, is in the subpackage
// [clusternode/migration/transfer]. Its documentation follows a slot migration step by step.
//
// # Terms
//
//   - Placement: which nodes of a new cluster become primaries, and which primary each other node
//     replicates.
//   - Move: a set of slots to migrate from one primary to another.
//   - Cost: the load of a slot, such as its keys, bytes or CPU time.
//   - Share: the part of the total cost that a primary should have, according to its weight.
//   - Orphan: a primary that has lost its replicas, so that its slots would become unavailable if
//     it failed.
//   - Barrier: cluster-migration-barrier, the minimum number of working replicas that a primary
//     keeps.
//
// # Where to start
//
//   - plan_slots.go plans resharding, rebalancing and draining. Start there.
//   - plan_placement.go spreads a new cluster over hosts, and plan_zones.go over availability
//     zones.
//   - replicas.go chooses the replica that migrates to an orphan, and the delay (patience) before
//     it does. Package cluster runs this on every replica, and only the chosen one acts.
package migration
