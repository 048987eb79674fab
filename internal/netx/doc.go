// Package netx opens a node's outgoing connections: cluster bus links,
// replication, MIGRATE and atomic slot migration all use its Dialer.
//
// One dialer applies bind-source-addr and the Control hook in the same way to all of
// them. Tests use that hook to partition nodes, so a connection that is opened in any
// other way would cross the partition.
package netx
