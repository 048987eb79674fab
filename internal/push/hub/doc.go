// Package hub delivers pub/sub messages and keyspace notifications to the subscribers of a node. Package pubsub
// stores the subscriptions, and package gossip carries messages between nodes.
//
// It knows a connection only as the type C, and the owner of connections as the type O. An owner is an event loop,
// or the goroutines of one connection. server/wire_hub.go implements [Host] and [Worker].
//
// # The path of a message
//
//  1. [Hub.Publish] or [Hub.Notify] finds the crowds of the channel. A crowd is the subscribers of one channel or
//     pattern that have the same owner.
//  2. It encodes the message once per crowd, in RESP2, into the buffer of that owner's [Queue].
//  3. If the queue was empty, it posts the queue to the owner.
//  4. The owner takes everything from the queue. Consecutive messages for one crowd form a run, which each subscriber
//     gets as one slice of the buffer. Nothing is allocated per subscriber.
//
// # Ordering
//
//   - A queue is first in, first out, so the messages of one publisher arrive in order.
//   - A message for the client whose command published it follows that command's reply, and skips the queue.
//   - A message that may reveal a write waits in its [Publisher] until that write is in the replication stream. So
//     does everything that the worker publishes after it.
//   - All messages of a script wait there until it ends, including those for other nodes.
//   - The server calls [Subscriber.DeliverQueued] before a command changes subscriptions. A client therefore gets no
//     message from before it subscribed, and loses none from before it unsubscribed. A pooled worker cannot do that
//     for the client of an event loop.
//   - The end of a shard subscription whose slot has left passes through the queue, behind the earlier messages.
//   - [Hub.PostBehindMessages] keeps other pushes, such as invalidations, behind the messages for an event loop.
//
// # Backpressure
//
// Redis delivers a message before it replies to PUBLISH, which limits publishers to the speed of delivery. Here,
// other threads deliver. When all queues together exceed [MaxBacklog], the server therefore parks each publisher after
// its reply, until half of the backlog is gone. The cluster bus stops reading messages above the same limit.
//
// # Locks
//
// Publishers may hold slot locks. Hub.mu and Queue.mu are short mutexes. They do not nest with each other, or with
// those of package pubsub. Host.Fits is called under Queue.mu, and may take the mutex of a mailbox. Host.Proxied and
// Host.Overflowed are called under these mutexes too, and must take none. No lock is held during delivery.
//
// # Files
//
//	host.go          what the package needs from the server
//	hub.go           the hub, and its queues by owner
//	subscriber.go    a connection's subscriptions; SUBSCRIBE and UNSUBSCRIBE
//	publish.go       PUBLISH and SPUBLISH, and the encoding of messages
//	notify.go        keyspace notifications
//	publisher.go     a worker's postponed messages
//	queue.go         queueing and delivery
//	backpressure.go  the limit on all queues
//	bus.go           messages from other nodes, and what this node asks them for
//	receivers.go     the receivers of a message on other nodes
//	query.go         the PUBSUB subcommands
package hub
