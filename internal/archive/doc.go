// Package archive writes a node's base snapshots and its replication stream to a store, for point-in-time restores.
// docs/internals/archive.md has the design and its terms.
package archive
