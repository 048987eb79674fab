package hub

import (
	"clusternode/internal/command/core"
	"clusternode/pubsub"
	"clusternode/resp"
	"clusternode/slots"
)

// Subscriber is the pub/sub state of one connection. The zero value has never subscribed. It must not be copied.
// Only the connection's owner, or the worker that runs its command, may use it or pass it to the hub.
type Subscriber[C, O comparable] struct {
	*pubsub.Member[*Subscriber[C, O], *Queue[C, O]] // nil until Hub.Join

	conn        C
	pendingRuns int32 // the runs that it has yet to get from Queue.sendRuns
}

// Conn returns the connection of a subscriber that has joined. Any goroutine may call it.
func (s *Subscriber[C, O]) Conn() C { return s.conn }

// Joined reports whether the connection has ever subscribed.
func (s *Subscriber[C, O]) Joined() bool { return s.Member != nil }

// Memory returns the bytes that the connection's subscriptions use.
func (s *Subscriber[C, O]) Memory() int {
	if !s.Joined() {
		return 0
	}
	return int(s.Member.Memory())
}

// HasQueued reports whether anything waits in the queue of the connection's owner.
func (s *Subscriber[C, O]) HasQueued() bool { return s.Joined() && !s.Outlet().empty() }

// DeliverQueued passes everything in that queue to yield, including the messages for the owner's other connections.
// Only the owner may call it.
func (s *Subscriber[C, O]) DeliverQueued(yield func(C, []byte) bool) {
	s.Outlet().deliver(yield, false)
}

// Join prepares the connection c for subscriptions in a tenant's namespace. isLoop says whether its owner is an event
// loop, or serves nobody else.
func (h *Hub[C, O]) Join(s *Subscriber[C, O], c C, tenant slots.Tenant, owner O, isLoop bool) {
	switch {
	case !s.Joined():
		s.conn = c
		s.Member = h.Open(tenant).Join(s, h.openQueue(owner, isLoop))
	case s.Tenant() != tenant: // it has logged in again since its last subscription ended
		s.Close()
		s.Member = h.Open(tenant).Join(s, s.Outlet())
	}
}

// Subscribe executes SUBSCRIBE, PSUBSCRIBE or SSUBSCRIBE for a subscriber that has joined. event is the first word of
// the confirmations.
func (h *Hub[C, O]) Subscribe(s *Subscriber[C, O], x *core.Ctx, k pubsub.Kind, event string) {
	n := s.confirmedCount(k)
	for _, name := range x.Args[1:] {
		if s.Subscribe(k, name) {
			n++
		}
		Confirm(x.W, event, name, n)
	}
	if !x.C.Has(core.ClientPubSub) {
		x.C.Flags |= core.ClientPubSub
		h.subscribers.Add(1)
	}
}

// Unsubscribe executes UNSUBSCRIBE, PUNSUBSCRIBE or SUNSUBSCRIBE. Without arguments, it ends all subscriptions of the
// kind. If there are none, it confirms once with a null name.
func (h *Hub[C, O]) Unsubscribe(s *Subscriber[C, O], x *core.Ctx, k pubsub.Kind, event string) {
	names := x.Args[1:]
	if len(names) == 0 && s.Joined() {
		for _, name := range s.Names(k) {
			names = append(names, []byte(name))
		}
	}
	n := s.confirmedCount(k)
	for _, name := range names {
		if s.Joined() && s.Unsubscribe(k, name) {
			n--
		}
		Confirm(x.W, event, name, n)
	}
	if len(names) == 0 {
		Confirm(x.W, event, nil, n)
	}
	h.UpdateMode(s, x.C)
}

// confirmedCount returns the number that confirmations show. Channels and patterns count together, and shard channels
// count separately.
func (s *Subscriber[C, O]) confirmedCount(k pubsub.Kind) int {
	if !s.Joined() {
		return 0
	}
	if k == pubsub.Shard {
		return s.Count(k)
	}
	return s.Count(pubsub.Channel) + s.Count(pubsub.Pattern)
}

// Confirm writes the confirmation that a subscription has begun or ended. A nil name is written as null.
func Confirm(w *resp.Writer, event string, name []byte, count int) {
	w.Push(3)
	w.BulkString(event)
	if name == nil {
		w.Null()
	} else {
		w.Bulk(name)
	}
	w.Int(int64(count))
}

// UpdateMode ends the client's subscriber mode if it has no subscription left. A shard subscription can end without a
// command, so call UpdateMode before relying on core.ClientPubSub.
func (h *Hub[C, O]) UpdateMode(s *Subscriber[C, O], client *core.Client) {
	if client.Has(core.ClientPubSub) && s.Total() == 0 {
		h.endMode(client)
	}
}

func (h *Hub[C, O]) endMode(client *core.Client) {
	client.Flags &^= core.ClientPubSub
	h.subscribers.Add(-1)
}

// UnsubscribeAll ends all subscriptions of a client without confirmations.
func (h *Hub[C, O]) UnsubscribeAll(s *Subscriber[C, O], client *core.Client) {
	if s.Joined() {
		s.Close()
		h.UpdateMode(s, client)
	}
}

// maxInlineClose is the most memory of subscriptions, in bytes, that Leave frees itself. More would delay an event
// loop.
const maxInlineClose = 1 << 19

// Leave is UnsubscribeAll for a connection that closes.
func (h *Hub[C, O]) Leave(s *Subscriber[C, O], client *core.Client) {
	if !s.Joined() {
		return
	}
	if s.Memory() > maxInlineClose {
		h.host.Go(s.Member.Close) // messages may still find the connection meanwhile, and its owner drops them
		if client.Has(core.ClientPubSub) {
			h.endMode(client)
		}
	} else {
		h.UnsubscribeAll(s, client)
	}
	if q := s.Outlet(); !q.isLoop {
		q.close()
	}
}

// DropShardChannels ends the subscriptions to the shard channels whose slot is lost. Each client gets a sunsubscribe
// message behind the earlier messages. The result has the client of each such subscription. A proxy moves its
// subscribers itself, so they keep theirs.
func (h *Hub[C, O]) DropShardChannels(lost func(slots.Slot) bool) (clients []C) {
	subscriptions := h.Select(pubsub.Shard, func(name string) bool { return lost(slots.Of([]byte(name))) })
	for i := range subscriptions {
		member := subscriptions[i].Member
		c := member.Client().conn
		if h.host.Proxied(c) {
			continue
		}
		clients = append(clients, c)
		if q := member.Outlet(); q.putUnsubscribe(&subscriptions[i]) {
			h.host.Post(q.owner, q.pushes)
		}
	}
	return clients
}

// endShardSubscription ends one subscription for DropShardChannels. The client's owner calls it.
func (h *Hub[C, O]) endShardSubscription(l *pubsub.Leaving[*Subscriber[C, O], *Queue[C, O]],
	yield func(C, []byte) bool) {
	remaining, existed := l.Member.Drop(pubsub.Shard, []byte(l.Name))
	if !existed {
		return
	}
	s := l.Member.Client()
	if client := h.host.Client(s.conn); client != nil { // otherwise its next command updates the mode
		h.UpdateMode(s, client)
	}
	version, _ := h.host.Protocol(s.conn)
	w := resp.Writer{Proto: version}
	Confirm(&w, "sunsubscribe", []byte(l.Name), remaining)
	yield(s.conn, w.Buf)
}
