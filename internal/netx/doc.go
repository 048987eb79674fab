// Package netx opens a node's outgoing connections: cluster bus links,
// replication, MIGRATE and atomic slot migration all use its Dialer.
package netx
