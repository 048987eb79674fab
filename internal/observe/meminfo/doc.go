// Package meminfo reports the memory use of a node: INFO memory, MEMORY STATS, MEMORY DOCTOR and
// MEMORY MALLOC-STATS.
//
// The server collects a Usage once for each request, and the reports are computed from it, so
// their numbers agree. The package has no state and no locks. MEMORY STATS and MALLOC-STATS also
// read the statistics of the keyspace.
//
// Start reading at usage.go.
package meminfo
