package hub

import (
	"sync"
	"sync/atomic"

	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/pubsub"
)

// Hub is the pub/sub of a node. Any goroutine may call its methods, unless they say otherwise.
type Hub[C, O comparable] struct {
	*pubsub.Namespaces[*Subscriber[C, O], *Queue[C, O]]
	host Host[C, O]
	env  *core.Env

	// A proxy needs these to move a subscriber to another node without losing messages.
	Replays   proxy.ReplayLog
	Moves     proxy.MoveClock
	Fence     proxy.BusFence
	publishes proxy.Publishes

	// These count the receivers of a proxy client's message on other nodes.
	Remote     RemoteReceivers
	deliveries deliveries

	interest    busInterest
	subscribers atomic.Int64 // connections in subscriber mode
	backlog     atomic.Int64 // bytes in all queues
	heldCount   atomic.Int64 // len(held)

	mu     sync.Mutex
	queues map[O]*Queue[C, O] // of the event loops; guarded by mu
	held   []C                // publishers that wait for the backlog to shrink; guarded by mu
}

// New returns a hub without subscriptions.
func New[C, O comparable](host Host[C, O], env *core.Env) *Hub[C, O] {
	return &Hub[C, O]{
		Namespaces: pubsub.NewNamespaces[*Subscriber[C, O], *Queue[C, O]](),
		host:       host,
		env:        env,
		queues:     make(map[O]*Queue[C, O]),
	}
}

// Clients returns the number of connections in subscriber mode.
func (h *Hub[C, O]) Clients() int64 { return h.subscribers.Load() }

// openQueue returns the queue of an owner. An event loop keeps one for all its connections.
func (h *Hub[C, O]) openQueue(owner O, isLoop bool) *Queue[C, O] {
	if !isLoop {
		return newQueue(h, owner, false)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.queues[owner] == nil {
		h.queues[owner] = newQueue(h, owner, true)
	}
	return h.queues[owner]
}

// loopQueue returns the queue of an event loop, or nil if none of its connections has ever subscribed.
func (h *Hub[C, O]) loopQueue(owner O) *Queue[C, O] {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.queues[owner]
}
