// Package cmdstats counts the calls, durations and errors of one tenant's commands on one node.
//
// The node's own statistics belong to its workers, which would need a copy for every tenant. These counters are shared
// and atomic instead. A command gets its counters at its first call, so an unused tenant has none.
package cmdstats
