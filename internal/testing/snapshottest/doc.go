// Package snapshottest runs a [snapshot.Service] without a server, for tests of that package and of
// the packages that request snapshots or load RDB files.
//
// Start with [New]. It returns a [Node] with a real keyspace, configuration and replication state, a
// temporary directory, and a [Host] that only records what the service tells it. [Node.Set] and
// [Node.Get] take the gate, so they must not be called from a callback that runs under it.
package snapshottest
