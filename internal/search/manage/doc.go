// Package manage declares the FT commands, and implements those that create, change, describe and drop indexes.
//
// A [Manager] holds the node's current catalog.Set, and reports each new one to whoever builds the indexes.
// Where a change goes depends on the server:
//
//   - A standalone server applies it under the gate, and sends it to its replicas and its AOF (standalone.go).
//   - A cluster node commits it to the shared state, and applies it when it comes back from there, as all
//     other nodes do (cluster.go). It ignores definitions in files and in the replication stream.
//
// table.go and docs.go declare the commands, and edit.go is the path of a change. info.go and documents.go
// ask all shards, for FT.INFO and for FT.DROPINDEX with DD.
package manage
