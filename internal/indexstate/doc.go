// Package indexstate says whether a node's search indexes can answer queries. Readiness and planned
// failovers wait for a build, and other failovers prefer a replica without one.
//
// The indexer computes the State. Other cluster nodes learn it from the node's record on the bus, a
// primary from a notice in its replica's acknowledgements, and sentinels and tools from INFO replication.
// Older releases and Redis never report it, and count as Ready.
package indexstate
