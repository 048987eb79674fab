package hub

import (
	"iter"

	"clusternode/gossip"
	"clusternode/internal/access/proxy"
	"clusternode/pubsub"
)

// Publisher is the pub/sub state of a worker, and belongs to that worker.
//
// The reply barrier holds output until the replication stream, as it is then, has been written. So a message that
// reveals a write, such as a keyspace notification, must not reach another connection's owner before that write is in
// the stream. The publisher postpones such messages until the worker has appended its effects, which it does before
// it unlocks their slots.
//
// A script locks slots on demand, so a subscriber could also read a key that the script has yet to write. Between Hold
// and Release, the publisher therefore postpones all messages, including those for other nodes.
type Publisher[C, O comparable] struct {
	Worker Worker[C, O] // constant

	postponed []postponedMessage[C, O] // in order
	buf       []byte                   // their channels and texts
	publish   proxy.Publish            // the first PUBLISH among them that other nodes have got already
	published int                      // the bytes of buf that belong to publications
	holds     bool

	unflushed *gossip.Node // the bus, if the worker has published on it since FlushBus
}

// postponedMessage is a pub/sub message, or other pushes that must not overtake one.
type postponedMessage[C, O comparable] struct {
	publication      publication // used if to and pushes are nil
	to               *pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]
	except           exclusion[C, O]
	channelLen, size int // in Publisher.buf

	owner  O
	pushes iter.Seq2[C, []byte]
}

// HasPostponed reports whether [Hub.SendPostponed] has anything to send.
func (p *Publisher[C, O]) HasPostponed() bool { return len(p.postponed) > 0 }

// Hold makes the publisher keep all messages, however much memory they take, until Release.
func (p *Publisher[C, O]) Hold() { p.holds = true }

// Release ends Hold. The caller then calls [Hub.SendPostponed].
func (p *Publisher[C, O]) Release() { p.holds = false }

// Holds reports whether Hold is in effect.
func (p *Publisher[C, O]) Holds() bool { return p.holds }

// HeldBytes estimates the memory of all postponed messages, and of those that were published during Hold.
func (p *Publisher[C, O]) HeldBytes() (all, published int) {
	const bytesPerMessage = 128
	return len(p.buf) + len(p.postponed)*bytesPerMessage, p.published
}

// Discard forgets the postponed messages.
func (p *Publisher[C, O]) Discard() {
	p.publish.End()
	clear(p.postponed)
	p.postponed = p.postponed[:0]
	p.buf = p.buf[:0]
	p.published = 0
	if cap(p.postponed) > keptEntries || cap(p.buf) > keptBytes {
		p.postponed = nil
		p.buf = nil
	}
}

// FlushBus makes the cluster bus send what the worker has published. An event loop calls it once per round.
func (p *Publisher[C, O]) FlushBus() {
	if bus := p.unflushed; bus != nil {
		p.unflushed = nil
		bus.Flush()
	}
}

// extend takes over a PUBLISH, if it must stay in progress until the postponed messages are sent.
func (p *Publisher[C, O]) extend(publish *proxy.Publish) {
	if p.HasPostponed() && !p.publish.Active() {
		p.publish = *publish
		*publish = proxy.Publish{}
	}
}

// postpones reports whether a message has to wait for the worker's effects. p may be nil.
func (p *Publisher[C, O]) postpones() bool {
	return p != nil && (p.holds || p.HasPostponed() || p.Worker.HasPendingWrites())
}

// postpone keeps a message for SendPostponed. Beyond MaxBacklog, memory matters more than the order.
func (h *Hub[C, O]) postpone(p *Publisher[C, O], to *pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]],
	channel, text []byte, except exclusion[C, O]) {
	m := postponedMessage[C, O]{to: to, except: except, channelLen: len(channel), size: len(channel) + len(text)}
	p.postponed = append(p.postponed, m)
	p.buf = append(append(p.buf, channel...), text...)
	if len(p.buf) > MaxBacklog && !p.holds {
		h.SendPostponed(p)
	}
}

// SendPostponed passes the postponed messages to the owners of their clients.
func (h *Hub[C, O]) SendPostponed(p *Publisher[C, O]) {
	if !p.HasPostponed() {
		return
	}
	rest := p.buf
	for _, m := range p.postponed {
		if m.pushes != nil {
			h.postBehindQueue(p, m.owner, m.pushes)
			continue
		}
		channel, text := rest[:m.channelLen], rest[m.channelLen:m.size]
		if m.to == nil {
			h.publishHeld(p, m.publication, channel, text)
		} else if q := m.to.Outlet; q.put(m.to, channel, text, m.except) {
			p.Worker.Post(q.owner, q.pushes)
		}
		rest = rest[m.size:]
	}
	p.Discard()
	h.applyBackpressure(p)
}

// PostBehindMessages posts other pushes to an owner. They overtake neither the messages that p has postponed, nor
// those in the queue of an event loop. p is nil for housekeeping.
func (h *Hub[C, O]) PostBehindMessages(p *Publisher[C, O], owner O, pushes iter.Seq2[C, []byte]) {
	if p != nil && p.HasPostponed() {
		p.postponed = append(p.postponed, postponedMessage[C, O]{owner: owner, pushes: pushes})
		return
	}
	h.postBehindQueue(p, owner, pushes)
}

func (h *Hub[C, O]) postBehindQueue(p *Publisher[C, O], owner O, pushes iter.Seq2[C, []byte]) {
	if h.subscribers.Load() > 0 {
		if q := h.loopQueue(owner); q != nil && q.putBehind(pushes) {
			return
		}
	}
	h.post(p, owner, pushes)
}

// post sends pushes to an owner, through the worker if there is one.
func (h *Hub[C, O]) post(p *Publisher[C, O], owner O, pushes iter.Seq2[C, []byte]) {
	if p != nil {
		p.Worker.Post(owner, pushes)
	} else {
		h.host.Post(owner, pushes)
	}
}
