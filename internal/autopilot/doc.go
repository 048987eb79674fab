// Package autopilot plans how a cluster forms, repairs and resizes itself. It is pure: a State goes in, and the next Step
// comes out. Package cluster commits that step to the cluster document, carries it out, and asks again.
//
// The planner keeps no memory between steps, so a new Raft leader continues where the last one stopped. The order of
// work is missing replicas and standbys, retiring nodes, surplus replicas, the spread over zones, the number of shards,
// balance, and forgetting. Work that has to wait does not hold up later work.
// Package cluster moves the votes before all of it.
//
// # Words
//
//   - Spare: a reachable, empty primary without slots or replicas.
//   - Successor: the only reachable node with the name of an unreachable one, which it has replaced.
//   - Retiring: a node that gives up all its roles, and is forgotten when it stops.
//   - Draining: a shard that gives up all its slots.
//   - Home: the region in which the primaries belong. A replica is in that region, and a standby is in another.
//
// Start reading at plan.go. rescale.go changes the goal, and preview.go plays a whole plan. standbys.go places the
// standbys, and regions.go has the other rules for regions.
package autopilot
