package server

import (
	"clusternode/gossip"
	"clusternode/internal/command/core"
	"clusternode/pubsub"
)

// This file has what subscriptions mean for a connection: the order of its replies and messages, its permissions, and
// where its commands run. Package hub has the subscriptions themselves.

const errShardInExec = "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client"

// subscribeHandler returns the handler of SUBSCRIBE, PSUBSCRIBE or SSUBSCRIBE.
func subscribeHandler(k pubsub.Kind, event string) core.Handler {
	return func(x *core.Ctx) {
		c, w := connOf(x), workerOf(x)
		k := subscriptionKind(x.C, k)
		if k == pubsub.Shard && c.Has(core.ClientInExec) {
			x.W.Error(errShardInExec) // as in Redis, a transaction may contain the other two
			return
		}
		if m, known := c.joinHub(), c.member.Load(); known == nil || known.hubMember != m {
			c.member.Store(&subscriptions{hubMember: m})
		}
		c.proxy.subscriber.Store(c.scope.forwarded)
		w.deliverQueued(c)
		begin := len(x.W.Buf)
		w.s.hub.Subscribe(&c.subs, x, k, event)
		c.confirmSubscriptions(k, x.Args[1:])
		w.keepConfirmations(c, begin)
		if k == pubsub.Shard && !keepsChannels(w.s.table.Load(), x.Keys[0].Slot) {
			w.s.tasks.Go(w.s.sweepShardChannels) // the slot has left since the command was routed
		}
	}
}

// unsubscribeHandler returns the handler of UNSUBSCRIBE, PUNSUBSCRIBE or SUNSUBSCRIBE.
func unsubscribeHandler(k pubsub.Kind, event string) core.Handler {
	return func(x *core.Ctx) {
		c, w := connOf(x), workerOf(x)
		k := subscriptionKind(x.C, k)
		if c.subs.Joined() {
			w.deliverQueued(c)
		}
		begin := len(x.W.Buf)
		w.s.hub.Unsubscribe(&c.subs, x, k, event)
		c.forgetEndedSubscriptions()
		w.keepConfirmations(c, begin)
	}
}

// joinHub prepares the connection for subscriptions, and returns their holder.
func (c *conn) joinHub() *hubMember {
	_, onLoop := c.owner.(*loop)
	c.s.hub.Join(&c.subs, c, c.scope.space(), c.owner, onLoop)
	return c.subs.Member
}

// leaveHub ends the subscriptions of a connection that closes.
func (c *conn) leaveHub() {
	c.s.hub.Leave(&c.subs, &c.Client)
	if c.proxy.pipe != nil {
		c.proxy.pipe.mover.EndArrival()
	}
}

// deliverQueued delivers what was published before the running command, which is about to change its client's
// subscriptions. A pooled worker cannot do that for the client of an event loop.
func (w *worker) deliverQueued(c *conn) {
	w.sendPostponed() // or the client would get what was published before it subscribed
	_, onLoop := c.owner.(*loop)
	ownsQueue := w.l != nil || !onLoop
	if !ownsQueue || !c.subs.HasQueued() {
		return
	}
	c.subs.DeliverQueued(func(to *conn, data []byte) bool {
		switch {
		case to != c:
			w.l.mail = true // its output is sent at the end of the round
			return w.l.pushed(to, data)
		case c.Has(core.ClientInExec | core.ClientReplyOff | core.ClientReplySkip):
			w.push(c, data)
		default:
			w.w.Buf = append(w.w.Buf, data...)
		}
		return true
	})
}

// keepConfirmations turns the confirmations from w.w.Buf[begin] on into pushes, if CLIENT REPLY would discard them.
func (w *worker) keepConfirmations(c *conn, begin int) {
	if c.Has(core.ClientReplyOff | core.ClientReplySkip) {
		w.push(c, w.w.Buf[begin:])
		w.w.Buf = w.w.Buf[:begin]
	}
}

// subscriberMay reports whether a RESP2 subscriber may run the command. It cannot tell messages from replies, so it
// has only a few commands.
func (c *conn) subscriberMay(spec *core.Spec) bool {
	c.s.hub.UpdateMode(&c.subs, &c.Client)
	return !c.Has(core.ClientPubSub) || spec.Traits.ForSubscribers()
}

// wants returns the kinds of messages that the other nodes must send before a command may subscribe.
func (c *conn) wants(spec *core.Spec) (want gossip.Interest) {
	if c.Has(core.ClientMirrors) || c.scope.space().Pinned() {
		return 0
	}
	if spec == c.s.specs.exec {
		for i := range c.multi {
			want |= subscribes(c.multi[i].spec)
		}
		return want
	}
	return subscribes(spec)
}

// subscribes returns the kind of messages that a command subscribes to, or 0.
func subscribes(spec *core.Spec) gossip.Interest {
	switch spec.Name {
	case "subscribe", "psubscribe":
		return gossip.InChannels
	case "ssubscribe":
		return gossip.InShard
	}
	return 0
}

// placeSubscriber is place for a command that subscribes. The other nodes learn of the interest before the command
// replies, so the client gets everything that they publish afterwards. A loop offloads the command instead of waiting.
func (w *worker) placeSubscriber(c *conn, spec *core.Spec, args [][]byte, want gossip.Interest) verdict {
	node := w.s.bus.node
	w.s.hub.BeginSubscribe()
	defer w.s.hub.EndSubscribe()
	for node.Listening()&want != want {
		if w.l != nil {
			w.offload(c, args)
			return finished
		}
		w.x.Leave()
		node.Listen(want)
		w.x.Enter()
	}
	w.pubsub.interested = true
	defer func() { w.pubsub.interested = false }()
	return w.place(c, spec, args)
}
