// Package pubsub records which clients of a node subscribe to which channels, patterns and shard
// channels. It finds the recipients of a message, grouped by the owner of their connections. It
// delivers nothing: internal/push/hub does that, and package gossip carries messages between nodes.
//
// # Terms
//
//   - Topic: a channel, pattern or shard channel that has at least one subscriber.
//   - Outlet: the owner of some connections, such as an event loop. This package only compares
//     outlets for equality.
//   - Crowd: the subscribers of one topic that have the same outlet. A publisher queues one message
//     for each crowd, and the outlet delivers it to the clients that are in the crowd at that time.
//   - Member: one client and its subscriptions, in the order in which it made them.
//   - Bucket: the patterns that have the same literal prefix. A message is matched only against the
//     buckets whose prefix starts its channel name, so its cost does not depend on the total number
//     of patterns.
//
// # Locks
//
// The lock order is:
//
//	Member.mu  ->  tableShard.mu  ->  bucketShard.mu
//	                              ->  Crowd.mu
//
// Member.mu guards a client's subscriptions. The client's owner takes it, and so does the goroutine
// that drops a shard channel when the node loses its slot. The tables are sharded by the hash of
// the name. Each shard's mutex guards its map and topics, so operations on different topics rarely
// contend. A crowd has its own mutex because its outlet reads it while other clients subscribe. No
// lock is held while a message is sent.
//
// # Memory
//
// The tables and all members share a topic's strings. A topic with one subscriber takes one
// allocation in addition to its name, its map entry and the subscription. A topic is removed with
// its last subscriber.
//
// # Where to start
//
// Start with registry.go, which has the tables and finds recipients. member.go subscribes,
// unsubscribes and accounts for a client's memory. prefix.go indexes the patterns.
// namespaces.go gives each tenant a registry of its own.
package pubsub
