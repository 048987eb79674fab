// Package indexer keeps the search indexes of a node in step with its keys.
//
// A write only adds its key to the queue of each index that covers it. The index's writer, a
// goroutine that runs while there is work, copies queued keys under their slot locks, indexes them
// without a lock, and publishes a view. A query first waits until the changes before it are
// published. Inside a transaction or a script it cannot wait, so it lays the queued keys over the
// view privately. Nobody waits for a writer while holding a slot.
//
// # Terms
//
//   - Change: a queued key. It is pending until the writer copies the key, and then taken until it is
//     published. Further writes to a pending key add nothing.
//   - Group: changes that must be published together, because transactions connect them.
//   - Build: the scan that queues existing keys, for a new index and after the data was replaced. It begins
//     with the index's file, if there is one (segments.go).
//   - Extension: the scan after FT.ALTER. Queries that name no new field do not wait for it (extend.go).
//
// # Locks
//
// The order is the gate, slots, Indexer.mu, and the mutex of a liveIndex. Both mutexes are short.
//
// Start reading at queue.go and live.go, then writer.go and reader.go.
package indexer
