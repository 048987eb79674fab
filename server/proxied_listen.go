package server

import (
	"encoding/binary"
	"slices"
	"strings"

	"clusternode/gossip"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/push/hub"
	"clusternode/pubsub"
	"clusternode/resp"
	"clusternode/slots"
)

// This file has the node's part in the subscriptions and the tracking of proxy clients. See docs/internals/proxy.md.

// listenControl executes the control commands for subscriptions and tracking, and reports whether args are one.
func (c *conn) listenControl(w *resp.Writer, args [][]byte) bool {
	if !c.Has(core.ClientRelayed) || len(args) != 3 || string(args[0]) != "@proxy" {
		return false
	}
	var flag core.ClientFlags
	switch table := c.s.env.Table; string(args[1]) {
	case "caching":
		flag, c.lastCmd = core.ClientCaching, table.Original("asking") // see afterReply
	case "mirror":
		flag = core.ClientMirrors
	case "redirect": // tells no more than CLIENT TRACKING does, and needs the same permission
		loggedIn := c.Has(core.ClientAuthenticated) || !c.s.PasswordRequired()
		tracking := [][]byte{[]byte("client"), []byte("tracking"), []byte("on")}
		allowed := loggedIn && c.scope.permits(table.Original("client|tracking"), tracking, c.DB)
		id, _ := resp.ParseInt(args[2])
		target := c.s.clients.byID.find(id)
		if !allowed || target == nil || target.scope.space() != c.Tenant() || !proxy.IsClientID(id) {
			w.Int(0)
			return true
		}
		if !proxy.IsClientID(c.ID) {
			target.track.SetRemoteTarget()
		}
		w.Int(1)
	default:
		return false
	}
	if c.Flags &^= flag; string(args[2]) == "on" {
		c.Flags |= flag
	}
	return true
}

// moveSubscriptions executes "@proxy move", which needs a login.
func (w *worker) moveSubscriptions(c *conn, args [][]byte) {
	if !c.Has(core.ClientAuthenticated) && w.s.PasswordRequired() {
		return
	}
	h := w.s.hub
	c.proxy.pipe.mover.Execute(&proxy.Subscriber{
		Log: &h.Replays, Clock: &h.Moves, Fence: &h.Fence,
		Table: w.s.table.Load(), Tenant: c.scope.space(), Member: c.joinHub(),
		CatchUp: func() { w.deliverQueued(c) },
		Confirm: func(name string) { hub.Confirm(&w.w, "subscribe", []byte(name), 0) },
		Send: func(kind pubsub.Kind, name string, channel, text []byte) {
			w.w.Buf = hub.AppendMessage(w.w.Buf, c.Proto, kind, name, channel, text)
		},
	}, args)
	h.UpdateMode(&c.subs, &c.Client)
	w.repl.needs.exactFor = nil // the messages may reveal any write
}

// subscriptionKind returns the kind of the subscriptions that a client's command for kind k makes or ends.
func subscriptionKind(c *core.Client, k pubsub.Kind) pubsub.Kind {
	switch {
	case !c.Has(core.ClientMirrors) || k == pubsub.Shard:
		return k
	case k == pubsub.Pattern:
		return pubsub.EventPattern
	}
	return pubsub.EventChannel
}

// redirect sends an invalidation of the proxy client tracker to a node. keys is a RESP3 array or null. If it is empty,
// the message is the answer that target has gone.
func (b *bus) redirect(node string, tenant slots.Tenant, tracker, target int64, keys []byte) {
	subject := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(tracker)), uint64(target))
	if tenant != 0 {
		subject = binary.BigEndian.AppendUint32(subject, uint32(tenant))
	}
	if node == b.node.View().MyID() {
		b.redirected(subject, keys)
	} else {
		b.node.Send(node, subject, keys)
	}
}

// redirected implements gossip.Config.Direct.
func (b *bus) redirected(subject, keys []byte) {
	var tenant slots.Tenant
	if len(subject) == 20 {
		tenant = slots.Tenant(binary.BigEndian.Uint32(subject[16:]))
		subject = subject[:16]
	}
	if len(subject) != 16 || b.started.Load() == nil {
		return
	}
	tracker, target := int64(binary.BigEndian.Uint64(subject)), int64(binary.BigEndian.Uint64(subject[8:]))
	if len(keys) > 0 {
		if c := b.s.clients.byID.find(target); c != nil && c.scope.space() == tenant {
			b.s.tracking.Forward(c, tenant, slices.Clone(keys))
		} else {
			b.redirect(proxy.NodeOfClient(b.node.View(), tracker), tenant, tracker, target, nil)
		}
	} else if c := b.s.clients.byID.find(tracker); c != nil {
		b.s.tracking.TargetGone(c, target)
	}
}

// missed implements gossip.Config.Missed. It closes the proxy's subscribers that may have missed a message, and
// invalidates everything for the clients that may have missed an invalidation.
func (b *bus) missed(kinds gossip.Interest) {
	for _, c := range b.s.clients.byID.all() {
		if m := c.member.Load(); c.proxy.subscriber.Load() && m != nil && !m.Tenant().Pinned() && needsBus(m.Names)&kinds != 0 {
			b.s.log.Verbose("Closing proxy subscriber %s: the cluster bus may have lost messages for it", c.addr)
			b.s.kill(c)
		} else if kinds&gossip.Direct != 0 && c.track.RemoteTarget() {
			b.s.tracking.Forward(c, c.scope.space(), []byte(core.ProxyAllKeys))
		}
	}
}

// needsBus returns the kinds of bus messages that a client's subscriptions depend on.
func needsBus(names func(pubsub.Kind) []string) (kinds gossip.Interest) {
	published := func(name string) bool {
		return !core.NamesKeyspaceEvents(name) && !strings.HasPrefix(name, "__redis__:")
	}
	if slices.ContainsFunc(names(pubsub.Channel), published) || slices.ContainsFunc(names(pubsub.Pattern), published) {
		kinds = gossip.InChannels
	}
	if len(names(pubsub.Shard)) > 0 {
		kinds |= gossip.InShard
	}
	return kinds
}
