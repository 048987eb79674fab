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

// Publish executes PUBLISH or SPUBLISH in a tenant's namespace, and returns the number of receivers on this node, and
// whether the message has gone to other nodes. bus is nil without cluster support.
func (h *Hub[C, O]) Publish(p *Publisher[C, O], x *core.Ctx, tenant slots.Tenant, bus *gossip.Node) (receivers int, sent bool) {
	channel, text, sharded := x.Args[1], x.Args[2], x.Spec.Name == "spublish"
	var except exclusion[C, O]
	switch {
	case !h.Replays.Recording():
	case sharded:
		except.logged = h.Replays.Record(tenant, x.Keys[0].Slot, pubsub.Shard, channel, text)
	case tenant.Pinned():
		except.logged = h.Replays.Record(tenant, tenant.Slot(), pubsub.Channel, channel, text)
	}
	overBus := bus != nil && !tenant.Pinned()
	var progress proxy.Publish
	if overBus {
		progress = h.publishes.Begin()
	}
	receivers = h.publish(p, tenant, sharded, channel, text, except)
	sent = overBus && bus.PublishFor(tenant, sharded, channel, text)
	if sent {
		p.unflushed = bus
	}
	if tenant == 0 { // a tenant's long script must not delay the subscribers of others
		p.extend(&progress)
	}
	progress.End()
	return receivers, sent
}

// Announce publishes a message of the node itself, such as a Sentinel event, to its own subscribers.
func (h *Hub[C, O]) Announce(channel, text []byte) {
	h.publish(nil, 0, false, channel, text, exclusion[C, O]{})
}

// publish sends a message to the channel's subscribers on this node, and returns their number. p may be nil.
func (h *Hub[C, O]) publish(p *Publisher[C, O], tenant slots.Tenant, sharded bool, channel, text []byte,
	except exclusion[C, O]) (receivers int) {
	var few [8]*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]
	var crowds []*pubsub.Crowd[*Subscriber[C, O], *Queue[C, O]]
	if sharded {
		crowds, receivers = h.Of(tenant).ShardReceivers(channel, few[:0])
	} else {
		crowds, receivers = h.Of(tenant).Receivers(channel, few[:0])
	}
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
