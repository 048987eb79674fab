// Package migration plans who holds what in a cluster. It is pure: what the cluster looks like comes in, a plan goes out, and the same
// input gives the same plan.
//
// The code that runs a migration on a node, MIGRATE and CLUSTER MIGRATESLOTS, is in the subpackage [clusternode/migration/transfer].
// Its documentation follows a slot migration step by step.
//
// # Words
//
//   - Placement: which nodes of a new cluster become primaries, and whose replicas the others are (plan_placement.go).
//   - Move: slots that one primary gives to another (plan_slots.go).
//   - Share: how many slots a primary has when all have as much as their weight says.
//   - Orphan: a primary that has lost its replicas, and would take its slots with it if it failed next. A replica of another
//     primary moves to it (replicas.go). Package cluster asks on every replica which one that is; each does what concerns itself.
//   - Barrier: cluster-migration-barrier, how many working replicas a primary keeps at least.
//
// # Where to start
//
// plan_slots.go, then plan_placement.go and replicas.go.
package migration
