// Package timeline holds a node's recent cluster events, which CLUSTER EVENTS returns.
//
// Several nodes usually record the same event, so that it survives the node that acted. Their entries have the same ID,
// and a reader keeps the one with the highest rank. Package cluster detects the events, internal/observe/audit adds
// the changes that clients make, and internal/admin/monitor merges them.
//
// Start reading at Entry in log.go.
package timeline
