package server

import (
	"clusternode/gossip"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/push/hub"
	"clusternode/pubsub"
	"clusternode/slots"
)

// These are the types of package hub for this server's connections.
type (
	subscriber = hub.Subscriber[*conn, connOwner]
	publisher  = hub.Publisher[*conn, connOwner]
	namespace  = pubsub.Registry[*hub.Subscriber[*conn, connOwner], *hub.Queue[*conn, connOwner]]
	hubMember  = pubsub.Member[*hub.Subscriber[*conn, connOwner], *hub.Queue[*conn, connOwner]]
)

// hubHost implements hub.Host. Resume is in backpressure.go.
type hubHost struct{ s *Server }

func (hubHost) Post(owner connOwner, pushes fan) { owner.post(message{kind: messageFan, fan: pushes}) }
func (hubHost) Fits(c *conn, n int) bool         { return c.fitsMessages(n, outlimit.PubSub) }
func (hubHost) Overflowed(c *conn) bool          { return c.overflowed() }
func (hubHost) Proxied(c *conn) bool             { return c.proxy.subscriber.Load() }
func (hubHost) Protocol(c *conn) (int, bool)     { return c.Proto, c.overflowed() }
func (hubHost) SendNow(c *conn, data []byte)     { c.owner.(*loop).sendNow(c, data) }
func (h hubHost) Replica() bool                  { return h.s.Replica() }
func (h hubHost) Go(f func())                    { h.s.tasks.Go(f) }

func (hubHost) Client(c *conn) *core.Client {
	if c.offloaded() {
		return nil
	}
	return &c.Client
}

func (hubHost) Mover(c *conn) *proxy.Mover {
	if c.proxy.pipe == nil {
		return nil
	}
	return &c.proxy.pipe.mover
}

// hubWorker implements hub.Worker. Backpressure is in backpressure.go.
type hubWorker struct{ w *worker }

func (h hubWorker) Push(c *conn, data []byte)        { h.w.push(c, data) }
func (h hubWorker) Post(owner connOwner, pushes fan) { h.w.outbox.broadcast(owner, pushes) }
func (h hubWorker) HasPendingWrites() bool           { return h.w.pubsub.writing || h.w.cx.Effects.Any() }

func (h hubWorker) Selves() (selves [2]*subscriber) {
	for i, c := range h.w.selves() {
		if c != nil {
			selves[i] = &c.subs
		}
	}
	return selves
}

// sendPostponed sends the messages that have waited for the worker's effects. Every batch calls it, so the check is
// here, where it is inlined.
func (w *worker) sendPostponed() {
	if w.publisher.HasPostponed() && !w.publisher.Holds() {
		w.s.hub.SendPostponed(&w.publisher)
	}
}

// notify publishes a keyspace notification. w is nil for housekeeping.
func (s *Server) notify(w *worker, class core.NotifyClass, event string, db int, key []byte) {
	var p *publisher
	if w != nil {
		p = &w.publisher
	}
	s.hub.Notify(p, class, event, db, key)
}

// message implements gossip.Config.TenantMessage.
func (b *bus) message(tenant slots.Tenant, sharded bool, channel, text []byte) {
	b.s.hub.Receive(b.s.life.stopping, tenant, sharded, channel, text)
}

// muteBus tells the other nodes when this one has had no subscribers for a while.
func (s *Server) muteBus() {
	if s.bus != nil {
		s.hub.MuteIdle(s.bus.node, s.sinceStart())
	}
}

// pubsubHandlers returns the handlers of pubsubcmd.Specs.
func (s *Server) pubsubHandlers() map[string]core.Handler {
	return map[string]core.Handler{
		"subscribe":            subscribeHandler(pubsub.Channel, "subscribe"),
		"psubscribe":           subscribeHandler(pubsub.Pattern, "psubscribe"),
		"ssubscribe":           subscribeHandler(pubsub.Shard, "ssubscribe"),
		"unsubscribe":          unsubscribeHandler(pubsub.Channel, "unsubscribe"),
		"punsubscribe":         unsubscribeHandler(pubsub.Pattern, "punsubscribe"),
		"sunsubscribe":         unsubscribeHandler(pubsub.Shard, "sunsubscribe"),
		"publish":              s.handlePublish,
		"spublish":             s.handlePublish,
		"pubsub|channels":      s.topicQuery(pubsub.Channel, s.hub.ListTopics),
		"pubsub|shardchannels": s.topicQuery(pubsub.Shard, s.hub.ListTopics),
		"pubsub|numsub":        s.topicQuery(pubsub.Channel, s.hub.CountSubscribers),
		"pubsub|shardnumsub":   s.topicQuery(pubsub.Shard, s.hub.CountSubscribers),
		"pubsub|numpat":        s.topicQuery(pubsub.Pattern, s.hub.CountTopics),
	}
}

// handlePublish is PUBLISH and SPUBLISH.
func (s *Server) handlePublish(x *core.Ctx) {
	w, tenant, quota := workerOf(x), scopeOf(x).space(), &scopeOf(x).quota
	var node *gossip.Node
	if s.bus != nil {
		node = s.bus.node
	} else if s.replicatesMessages() {
		x.ForcePropagate() // in a cluster, replicas get the message over the bus
	}
	limited := quota.Joined() && !tenant.Pinned()
	if limited && !quota.AdmitMessage(lengthOf(x.Args), node.PublishBacklog(), w.last) {
		x.W.Error("OOM Too many of this tenant's messages are waiting for other nodes")
		return
	}
	receivers, sent := s.hub.Publish(&w.publisher, x, tenant, node)
	// A client of the proxy would take 0 for a lost message. Outside a transaction or script, placeProxiedPublish finds
	// out.
	w.pubsub.onlyRemote = receivers == 0 && sent && scopeOf(x).standalone && x.Spec.Name == "publish"
	if w.pubsub.onlyRemote {
		receivers = 1
	}
	x.W.Int(int64(receivers))
}

// replicatesMessages reports whether a standalone node puts PUBLISH into the stream. Without a backlog, only the AOF or
// the write log would get it. Sentinels publish during recovery too.
func (s *Server) replicatesMessages() bool {
	return s.repl.Stream.HasBacklog() && (!s.recovering() || s.repl.primary.ReplicaCount() > 0)
}

// topicQuery returns the handler of a PUBSUB subcommand. It also tells a proxy whether subscriptions have moved lately.
func (s *Server) topicQuery(k pubsub.Kind, reply func(*core.Ctx, pubsub.Kind)) core.Handler {
	return func(x *core.Ctx) {
		c := connOf(x)
		if k == pubsub.Pattern && c.ProxyClientID() != 0 && combinesPatterns(x.C) {
			writePatternDigests(x.W, s.hub.Of(x.C.Tenant()))
		} else {
			reply(x, k)
		}
		if pipe := c.proxy.pipe; pipe != nil {
			pipe.mover.NoteQuery(&s.hub.Replays, &s.hub.Moves, x.C.Tenant(), k)
		}
	}
}

// topicCosts implements core.Topics.
type topicCosts struct{ in *namespace }

func (t topicCosts) Listed() int { return t.in.Topics(pubsub.Channel) + t.in.Topics(pubsub.Shard) }

func (t topicCosts) Held(c *core.Client) int { return c.Owner.(*conn).subs.Total() }

func (t topicCosts) Candidates(channel []byte) int { return t.in.Candidates(channel) }

// hubCosts adds pubsubcmd.TenantTopics.
type hubCosts struct {
	topicCosts
	all *hub.Hub[*conn, connOwner]
}

func (h hubCosts) OfTenant(t slots.Tenant) core.Topics { return topicCosts{h.all.Of(t)} }
