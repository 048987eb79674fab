package hub

import (
	"clusternode/gossip"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/pubsub"
	"clusternode/resp"
	"clusternode/slots"
)

// exclusion names the subscribers that do not get a message from a queue.
type exclusion[C, O comparable] struct {
	selves  [2]*Subscriber[C, O] // they get it with their replies; see Worker.Selves
	proxied bool                 // the proxy's subscribers, which get it from another node
	logged  uint64               // the message's sequence number in the replay log, or 0; see proxy.Mover.Replays
}

func (h *Hub[C, O]) excludes(e exclusion[C, O], s *Subscriber[C, O]) bool {
	return s == e.selves[0] || s == e.selves[1] || e.proxied && h.host.Proxied(s.conn)
}

// publication says where a message of PUBLISH or SPUBLISH goes.
type publication struct {
	tenant  slots.Tenant
	sharded bool
	slot    slots.Slot   // of a shard channel
	bus     *gossip.Node // nil if no other node gets the message
}

// Publish executes PUBLISH or SPUBLISH in a tenant's namespace, and returns the number of receivers on this node, and
// whether the message goes to other nodes. bus is nil without cluster support.
func (h *Hub[C, O]) Publish(
	p *Publisher[C, O], x *core.Ctx, tenant slots.Tenant, bus *gossip.Node,
) (receivers int, sent bool) {
	channel, text := x.Args[1], x.Args[2]
	m := publication{tenant: tenant, sharded: x.Spec.Name == "spublish"}
	if m.sharded {
		m.slot = x.Keys[0].Slot
	}
	if !tenant.Pinned() {
		m.bus = bus
	}
	if p.holds {
		return h.hold(p, m, channel, text, bus == nil), m.bus != nil && m.bus.Wanted(m.sharded)
	}
	except, progress := h.begin(m, channel, text)
	receivers = h.publish(p, tenant, m.sharded, channel, text, except)
	sent = p.sendToBus(m, channel, text)
	if tenant == 0 { // a tenant's long transaction must not delay the subscribers of others
		p.extend(&progress)
	}
	progress.End()
	return receivers, sent
}

// begin tells the subscriptions that are moving between nodes about a message.
func (h *Hub[C, O]) begin(m publication, channel, text []byte) (except exclusion[C, O], progress proxy.Publish) {
	switch {
	case !h.Replays.Recording():
	case m.sharded:
		except.logged = h.Replays.Record(m.tenant, m.slot, pubsub.Shard, channel, text)
	case m.tenant.Pinned():
		except.logged = h.Replays.Record(m.tenant, m.tenant.Slot(), pubsub.Channel, channel, text)
	}
	if m.bus != nil {
		progress = h.publishes.Begin()
	}
	return except, progress
}

func (p *Publisher[C, O]) sendToBus(m publication, channel, text []byte) (sent bool) {
	sent = m.bus != nil && m.bus.PublishFor(m.tenant, m.sharded, channel, text)
	if sent {
		p.unflushed = m.bus
	}
	return sent
}

// hold gives a message only to the worker's own clients, and leaves the rest to publishHeld. The other recipients are
// found then, so that a subscription that moves to this node meanwhile misses nothing. None moves to a standalone node.
func (h *Hub[C, O]) hold(p *Publisher[C, O], m publication, channel, text []byte, standalone bool) (receivers int) {
	var few [8]*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]
	crowds, receivers := h.crowds(m.tenant, m.sharded, channel, few[:0])
	others := receivers
	for _, to := range crowds {
		for _, self := range h.pushToSelves(p, to, channel, text) {
			if self != nil {
				others--
			}
		}
	}
	if m.sharded && receivers > 0 {
		h.chargeSlot(channel, text, receivers)
	}
	if standalone && others == 0 {
		return receivers
	}
	size := len(channel) + len(text)
	p.postponed = append(p.postponed, postponedMessage[C, O]{publication: m, channelLen: len(channel), size: size})
	p.buf = append(append(p.buf, channel...), text...)
	p.published += size
	return receivers
}

// publishHeld sends a message that hold has kept.
func (h *Hub[C, O]) publishHeld(p *Publisher[C, O], m publication, channel, text []byte) {
	except, progress := h.begin(m, channel, text)
	for i, self := range p.Worker.Selves() {
		if self != nil && self.Joined() {
			except.selves[i] = self
		}
	}
	var few [8]*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]
	crowds, _ := h.crowds(m.tenant, m.sharded, channel, few[:0])
	for _, to := range crowds {
		if q := to.Outlet; q.put(to, channel, text, except) {
			p.Worker.Post(q.owner, q.pushes)
		}
	}
	p.sendToBus(m, channel, text)
	progress.End()
}

// crowds appends the crowds of a channel to list, and counts their subscribers.
func (h *Hub[C, O]) crowds(tenant slots.Tenant, sharded bool, channel []byte,
	list []*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]) ([]*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]], int) {
	if sharded {
		return h.Of(tenant).ShardReceivers(channel, list)
	}
	return h.Of(tenant).Receivers(channel, list)
}

// Announce publishes a message of the node itself, such as a Sentinel event, to its own subscribers.
func (h *Hub[C, O]) Announce(channel, text []byte) {
	h.publish(nil, 0, false, channel, text, exclusion[C, O]{})
}

// publish sends a message to the channel's subscribers on this node, and returns their number. p may be nil.
func (h *Hub[C, O]) publish(p *Publisher[C, O], tenant slots.Tenant, sharded bool, channel, text []byte,
	except exclusion[C, O]) (receivers int) {
	var few [8]*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]
	crowds, receivers := h.crowds(tenant, sharded, channel, few[:0])
	if receivers == 0 {
		return 0
	}
	if sharded {
		h.chargeSlot(channel, text, receivers)
	}
	h.send(p, crowds, channel, text, except)
	return receivers
}

// chargeSlot counts the output of a shard message for CLUSTER SLOT-STATS.
func (h *Hub[C, O]) chargeSlot(channel, text []byte, receivers int) {
	if h.env.Usage.Load() != nil {
		size := resp.RequestSize([][]byte{[]byte("smessage"), channel, text})
		h.env.ChargeSlot(slots.Of(channel), core.SlotUsage{NetOut: size * int64(receivers)})
	}
}

// send adds a message to the queues of the crowds, or postpones it. p may be nil.
func (h *Hub[C, O]) send(p *Publisher[C, O], crowds []*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]],
	channel, text []byte, except exclusion[C, O]) {
	for _, to := range crowds {
		if p != nil {
			except.selves = h.pushToSelves(p, to, channel, text)
		}
		excluded := func(s *Subscriber[C, O]) bool { return h.excludes(except, s) }
		switch q := to.Outlet; {
		case except != exclusion[C, O]{} && to.All(excluded): // nobody else is left to get it
		case p.postpones():
			h.postpone(p, to, channel, text, except)
		case q.put(to, channel, text, except):
			h.post(p, q.owner, q.pushes)
		}
	}
	if p != nil {
		h.applyBackpressure(p)
	}
}

// pushToSelves gives a message to those of the worker's own clients that are in the crowd, and returns them.
func (h *Hub[C, O]) pushToSelves(p *Publisher[C, O], to *pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]],
	channel, text []byte) [2]*Subscriber[C, O] {
	selves := p.Worker.Selves()
	for i, self := range selves {
		inCrowd := self != nil && self.Joined() && self.Outlet() == to.Outlet && self.In(to)
		if !inCrowd {
			selves[i] = nil
			continue
		}
		if version, overflowed := h.host.Protocol(self.conn); !overflowed {
			p.Worker.Push(self.conn, AppendMessage(nil, version, to.Kind, to.Name, channel, text))
		}
	}
	return selves
}

// messageTypes are the first words of messages, by the kind of subscription.
var messageTypes = [...]string{
	pubsub.Channel: "message", pubsub.Pattern: "pmessage", pubsub.Shard: "smessage",
	pubsub.EventChannel: "message", pubsub.EventPattern: "pmessage",
}

// pushMarker is the first byte of a RESP3 push. Nothing else distinguishes a message in RESP3 from one in RESP2.
const pushMarker = '>'

// AppendMessage appends a message in a RESP version, for a subscription of a kind to a name.
func AppendMessage(b []byte, version int, k pubsub.Kind, name string, channel, text []byte) []byte {
	w := resp.Writer{Proto: 2, Buf: b}
	if k.IsPattern() {
		w.Array(4)
		w.BulkString(messageTypes[k])
		w.BulkString(name)
	} else {
		w.Array(3)
		w.BulkString(messageTypes[k])
	}
	w.Bulk(channel)
	w.Bulk(text)
	if version > 2 {
		w.Buf[len(b)] = pushMarker
	}
	return w.Buf
}
