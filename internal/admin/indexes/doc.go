// Package indexes reads and creates the definitions of search indexes, for restore, sync and compare.
//
// [Read] asks any one node of a server or cluster. clusternode returns its exact definitions. Those of Redis and
// Valkey are reconstructed from FT.INFO (foreign.go, info.go), which lacks a few options. [Copy] makes a target's definitions
// match others with ordinary FT commands, so it works for a standalone server, a cluster and a tenant alike.
package indexes
