package server

import (
	"clusternode/command"
	"clusternode/internal/access/proxy"
	"clusternode/pubsub"
	"clusternode/resp"
	"clusternode/slots"
)

// pubsubHandlers are the handlers of command.PubSubSpecs.
func (s *Server) pubsubHandlers() map[string]command.Handler {
	return map[string]command.Handler{
		"subscribe":            subscriber(pubsub.Channel, "subscribe"),
		"psubscribe":           subscriber(pubsub.Pattern, "psubscribe"),
		"ssubscribe":           subscriber(pubsub.Shard, "ssubscribe"),
		"unsubscribe":          unsubscriber(pubsub.Channel, "unsubscribe"),
		"punsubscribe":         unsubscriber(pubsub.Pattern, "punsubscribe"),
		"sunsubscribe":         unsubscriber(pubsub.Shard, "sunsubscribe"),
		"publish":              s.handlePublish,
		"spublish":             s.handlePublish,
		"pubsub|channels":      s.topicQuery(pubsub.Channel, listTopics),
		"pubsub|shardchannels": s.topicQuery(pubsub.Shard, listTopics),
		"pubsub|numsub":        s.topicQuery(pubsub.Channel, countSubscribers),
		"pubsub|shardnumsub":   s.topicQuery(pubsub.Shard, countSubscribers),
		"pubsub|numpat":        s.topicQuery(pubsub.Pattern, countTopics),
	}
}

// subscriptionCount is the count that confirmations show: shard channels count by
// themselves, channels and patterns together. m may be nil.
func subscriptionCount(m *pubsub.Member[*conn, *deliveryQueue], k pubsub.Kind) int {
	if m == nil {
		return 0
	}
	if k == pubsub.Shard {
		return m.Count(k)
	}
	return m.Count(pubsub.Channel) + m.Count(pubsub.Pattern)
}

// confirm replies that a subscription began or ended; a nil name is a null.
func confirm(w *resp.Writer, event string, name []byte, left int) {
	w.Push(3)
	w.BulkString(event)
	if name == nil {
		w.Null()
	} else {
		w.Bulk(name)
	}
	w.Int(int64(left))
}

const errShardInExec = "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client"

// subscriber makes the handler of SUBSCRIBE and its like.
func subscriber(k pubsub.Kind, event string) command.Handler {
	return func(x *command.Ctx) {
		c, w := connOf(x), workerOf(x)
		k := subscriptionKind(x.C, k)
		if k == pubsub.Shard && c.Has(command.ClientInExec) {
			x.W.Error(errShardInExec) // the others may, as in Redis
			return
		}
		m := w.s.hub.join(c)
		c.member.Store(m)
		c.proxy.subscriber.Store(c.scope.forwarded)
		w.catchUp(c)
		n, begin := subscriptionCount(m, k), len(x.W.Buf)
		for _, name := range x.Args[1:] {
			if m.Subscribe(k, name) {
				n++
			}
			confirm(x.W, event, name, n)
		}
		if !c.Has(command.ClientPubSub) {
			c.Flags |= command.ClientPubSub
			w.s.clients.subscribers.Add(1)
		}
		c.confirmSubscriptions(k, x.Args[1:])
		w.speakUp(c, begin)
		if k == pubsub.Shard && !keepsChannels(w.s.table.Load(), x.Keys[0].Slot) {
			w.s.tasks.Go(w.s.sweepShardChannels) // the slot left since the command was routed
		}
	}
}

// unsubscriber makes the handler of UNSUBSCRIBE and its like. Without names it
// ends all subscriptions, and without those says so once.
func unsubscriber(k pubsub.Kind, event string) command.Handler {
	return func(x *command.Ctx) {
		c, w := connOf(x), workerOf(x)
		k, names := subscriptionKind(x.C, k), x.Args[1:]
		if c.subs != nil {
			w.catchUp(c)
			if len(names) == 0 {
				for _, name := range c.subs.Names(k) {
					names = append(names, []byte(name))
				}
			}
		}
		n, begin := subscriptionCount(c.subs, k), len(x.W.Buf)
		for _, name := range names {
			if c.subs != nil && c.subs.Unsubscribe(k, name) {
				n--
			}
			confirm(x.W, event, name, n)
		}
		if len(names) == 0 {
			confirm(x.W, event, nil, n)
		}
		c.leavePubSub()
		w.speakUp(c, begin)
	}
}

// speakUp lets confirmations reach a client that wants no replies: they are no
// replies. They begin at begin in the worker's buffer.
func (w *worker) speakUp(c *conn, begin int) {
	if c.Has(command.ClientReplyOff | command.ClientReplySkip) {
		w.push(c, w.w.Buf[begin:])
		w.w.Buf = w.w.Buf[:begin]
	}
}

// leavePubSub notes that the client listens to nothing any more, if so. Shard
// channels go without the client's doing: whoever asks calls this before.
func (c *conn) leavePubSub() {
	if c.Has(command.ClientPubSub) && c.subs.Total() == 0 {
		c.Flags &^= command.ClientPubSub
		c.s.clients.subscribers.Add(-1)
	}
}

// dropSubscriptions ends all of them without a word.
func (c *conn) dropSubscriptions() {
	if c.subs != nil {
		c.subs.Close()
		c.leavePubSub()
	}
}

// manySubscriptions are more than a loop ends at once when their client closes,
// in bytes of their memory.
const manySubscriptions = 1 << 19

// leaveHub is dropSubscriptions for a connection that closes.
func (c *conn) leaveHub() {
	if c.proxy.pipe != nil {
		defer c.proxy.pipe.mover.EndArrival()
	}
	if c.subs != nil && c.subs.Memory() > manySubscriptions {
		// Messages may still find it, and are dropped.
		m := c.subs
		c.s.tasks.Go(m.Close)
		if c.Has(command.ClientPubSub) {
			c.Flags &^= command.ClientPubSub
			c.s.clients.subscribers.Add(-1)
		}
	} else {
		c.dropSubscriptions()
	}
	if c.deliveries != nil && c.deliveries.solo {
		c.deliveries.close()
	}
}

// subscriberMay reports whether a client that listens in RESP2, where messages
// and replies look alike, may run the command.
func (c *conn) subscriberMay(spec *command.Spec) bool {
	if c.leavePubSub(); !c.Has(command.ClientPubSub) {
		return true
	}
	return spec.Traits.ForSubscribers()
}

// handlePublish is PUBLISH and SPUBLISH.
func (s *Server) handlePublish(x *command.Ctx) {
	w, tenant, sharded := workerOf(x), scopeOf(x).space(), x.Spec.Name == "spublish"
	if s.bus == nil { // in a cluster, replicas get the message over the bus
		x.ForcePropagate()
	}
	if quota := &scopeOf(x).quota; quota.Joined() && !tenant.Pinned() && !quota.AdmitMessage(lengthOf(x.Args), s.bus.node.PublishBacklog(), w.last) {
		x.W.Error("OOM Too many of this tenant's messages are waiting for other nodes")
		return
	}
	var except exclusion
	switch log := &s.hub.replays; {
	case !log.Recording():
	case sharded:
		except.logged = log.Record(tenant, x.Keys[0].Slot, pubsub.Shard, x.Args[1], x.Args[2])
	case tenant.Pinned():
		except.logged = log.Record(tenant, tenant.Slot(), pubsub.Channel, x.Args[1], x.Args[2])
	}
	overBus := s.bus != nil && !tenant.Pinned()
	var progress proxy.Publish
	if overBus {
		progress = s.hub.publishes.Begin()
	}
	var n int
	if in := s.hub.Of(tenant); sharded {
		n = s.publishShard(w, in, x.Args[1], x.Args[2], except)
	} else {
		n = s.publish(w, in, x.Args[1], x.Args[2], except)
	}
	if overBus && s.bus.node.PublishFor(tenant, sharded, x.Args[1], x.Args[2]) {
		w.pubsub.toldBus = true
	}
	if tenant == 0 { // a tenant's long script must not delay the subscribers of others
		w.postponed.extend(&progress)
	}
	progress.End()
	x.W.Int(int64(n))
}

// topicQuery makes the handler of a PUBSUB subcommand. It also tells a proxy whether the subscriptions have moved lately.
func (s *Server) topicQuery(k pubsub.Kind, reply func(*command.Ctx, *namespace, pubsub.Kind)) command.Handler {
	return func(x *command.Ctx) {
		c, in := connOf(x), s.hub.Of(x.C.Tenant())
		if k == pubsub.Pattern && c.ProxyClientID() != 0 && combinesPatterns(x.C) {
			writePatternDigests(x.W, in)
		} else {
			reply(x, in, k)
		}
		if pipe := c.proxy.pipe; pipe != nil {
			pipe.mover.NoteQuery(&s.hub.replays, &s.hub.moves, x.C.Tenant(), k)
		}
	}
}

// listTopics is PUBSUB CHANNELS and SHARDCHANNELS.
func listTopics(x *command.Ctx, in *namespace, k pubsub.Kind) {
	if len(x.Args) > 3 {
		x.W.Error(resp.SubcommandSyntax(x.Args[1], "pubsub"))
		return
	}
	x.W.Strings(in.Names(k, x.Args[2:]...))
}

// countSubscribers is PUBSUB NUMSUB and SHARDNUMSUB.
func countSubscribers(x *command.Ctx, in *namespace, k pubsub.Kind) {
	x.W.Array(2 * (len(x.Args) - 2))
	for _, name := range x.Args[2:] {
		x.W.Bulk(name)
		x.W.Int(int64(in.Subscribers(k, name)))
	}
}

// countTopics is PUBSUB NUMPAT.
func countTopics(x *command.Ctx, in *namespace, k pubsub.Kind) { x.W.Int(int64(in.Topics(k))) }

// topicCosts implements command.Topics.
type topicCosts struct{ h *namespace }

func (t topicCosts) Listed() int { return t.h.Topics(pubsub.Channel) + t.h.Topics(pubsub.Shard) }

func (t topicCosts) Held(c *command.Client) int { return c.Owner.(*conn).subs.Total() }

func (t topicCosts) Candidates(channel []byte) int { return t.h.Candidates(channel) }

// hubCosts adds command.TenantTopics.
type hubCosts struct {
	topicCosts
	all *hub
}

func (h hubCosts) OfTenant(t slots.Tenant) command.Topics { return topicCosts{h.all.Of(t)} }
