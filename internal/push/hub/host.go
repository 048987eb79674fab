package hub

import (
	"iter"

	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
)

// Host is the server.
type Host[C, O any] interface {
	// Any goroutine may call the following methods. None of them blocks.

	// Post sends pushes to the owner of their connections, which iterates over them on its own goroutine.
	Post(owner O, pushes iter.Seq2[C, []byte])
	// Resume continues a publisher that was passed to [Hub.Hold].
	Resume(c C)
	// Fits reports whether n bytes of messages are within the client's output buffer limit. If not, the client is
	// overflowed from then on.
	Fits(c C, n int) bool
	// Overflowed reports whether the client has exceeded that limit, and must get nothing more.
	Overflowed(c C) bool
	// Proxied reports whether the connection subscribes for a proxy client.
	Proxied(c C) bool
	// Replica reports whether the node is a replica.
	Replica() bool
	// Go runs f on a goroutine that the server's teardown waits for.
	Go(f func())

	// Only the connection's owner, or the worker that runs its command, may call the following methods.

	// Protocol returns the connection's RESP version together with Overflowed, which saves a call per subscriber.
	Protocol(c C) (version int, overflowed bool)
	// SendNow writes the last data of this round to a connection on an event loop. It copies only what the socket
	// does not take.
	SendNow(c C, data []byte)
	// Client returns the connection's client, or nil while its command is offloaded.
	Client(c C) *core.Client
	// Mover returns the state of a proxy client's moving subscriptions, or nil for another connection.
	Mover(c C) *proxy.Mover
}

// Worker executes the commands that publish. It may hold slot locks.
type Worker[C, O comparable] interface {
	// Selves returns the clients that get messages together with their replies. Either may be nil.
	Selves() [2]*Subscriber[C, O]
	// Push sends a message to one of those clients.
	Push(c C, data []byte)
	// Post is like Host.Post, but wakes the owner only at the end of the worker's batch.
	Post(owner O, pushes iter.Seq2[C, []byte])
	// HasPendingWrites reports whether the worker has changed keys, or may be changing them, without having
	// appended the effects to the replication stream.
	HasPendingWrites() bool
	// Backpressure says that the worker has published while the hub is congested.
	Backpressure()
}
