package server

import (
	"bytes"
	"slices"

	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/push/invalidation"
	"clusternode/tracking"
)

// invalidationHost implements invalidation.Host.
type invalidationHost struct{ s *Server }

func (h invalidationHost) Find(id int64) *conn      { return h.s.clients.byID.find(id) }
func (h invalidationHost) Loop(index int) connOwner { return h.s.loops[index] }
func (h invalidationHost) Replica() bool            { return h.s.Replica() }
func (h invalidationHost) Go(f func())              { h.s.tasks.Go(f) }
func (h invalidationHost) Stopping() bool           { return h.s.ending() }

func (h invalidationHost) Post(owner connOwner, pushes fan, order invalidation.Order) {
	if order == invalidation.BehindMessages {
		h.s.hub.PostBehindMessages(nil, owner, pushes)
	} else {
		owner.post(message{kind: messageFan, fan: pushes})
	}
}

func (h invalidationHost) LoopOf(c *conn) int {
	return slices.IndexFunc(h.s.loops, func(l *loop) bool { return c.owner == connOwner(l) })
}

func (invalidationHost) Describe(c *conn) invalidation.Description[connOwner] {
	d := invalidation.Description[connOwner]{State: &c.track, Owner: c.owner, Tenant: c.scope.space()}
	if u := c.scope.restricted(); u != nil && !u.MayReadEverything() {
		d.Reader = u
	}
	return d
}

func (invalidationHost) Protocol(c *conn) (version int, subscribed bool) {
	switch {
	case c.closed:
		return 0, false
	case c.frozen != nil: // the client itself belongs to a pooled worker
		return c.frozen.Proto, c.frozen.Subscribed
	}
	return c.Proto, c.Has(core.ClientPubSub)
}

func (invalidationHost) RedirectsToProxy(target *conn) bool {
	if !proxy.IsClientID(target.ID) {
		return false
	}
	target.proxy.pipe.redirected.Store(true)
	return true
}

// invalidationWorker implements invalidation.Worker.
type invalidationWorker struct{ w *worker }

// invalidator returns the worker as package invalidation sees it, or nil if w is nil.
func (w *worker) invalidator() invalidation.Worker[*conn, connOwner] {
	if w == nil {
		return nil
	}
	return invalidationWorker{w}
}

func (i invalidationWorker) Post(owner connOwner, pushes fan, order invalidation.Order) {
	if order == invalidation.BehindMessages {
		i.w.s.hub.PostBehindMessages(&i.w.publisher, owner, pushes)
	} else {
		i.w.outbox.broadcast(owner, pushes)
	}
}

func (i invalidationWorker) Current() (client *invalidation.State, version int) {
	if c := i.w.current; c != nil {
		return &c.track, c.Proto
	}
	return nil, 0
}

func (i invalidationWorker) Names(key []byte) bool {
	isKey := func(k core.Key) bool { return bytes.Equal(k.Bytes, key) }
	return i.w.current != nil && slices.ContainsFunc(i.w.cx.Keys, isKey)
}

func (i invalidationWorker) PushAfterReply(data []byte) {
	i.w.outbox.ownLast = append(i.w.outbox.ownLast, data...)
}

func (i invalidationWorker) CollectChange(prefixes *tracking.Prefixes, db int, key []byte, by tracking.Client) {
	w := i.w
	w.prefixes.changes.Add(prefixes, db, key, by)
	if w.l != nil && !w.prefixes.sending && w.prefixes.changes.Any() {
		w.prefixes.sending = true
		l := w.l // the loop may have another worker when the message arrives
		w.outbox.leave(l, message{kind: messageCall, call: func() { l.worker().sendChanges() }})
	}
}

// sendChanges broadcasts what CollectChange has collected. A loop calls it at the end of its round, and a pooled
// worker when its turn ends.
func (w *worker) sendChanges() {
	w.prefixes.sending = false
	w.s.tracking.Broadcast(w.invalidator(), &w.prefixes.changes)
	if w.l != nil {
		w.announce()
	}
}

// trackReads records the keys that a tracking client's command has read. Their slots are still locked.
func (w *worker) trackReads(c *conn, spec *core.Spec) {
	if !spec.Is(core.ReadOnly) || spec.Is(core.PubSub) || runsScript(spec) || spec.Name == "clusterscan" {
		return
	}
	w.s.tracking.Read(w.invalidator(), &c.track, w.cx.NamedKeys(), c.Has(core.ClientCaching))
}

// invalidateFlushed invalidates the keys that the running command of c deletes. FLUSHDB, FLUSHALL and SWAPDB
// concern the clients of one tenant, and any other command concerns all. The keys are still locked.
func (w *worker) invalidateFlushed(c *conn) {
	if !w.s.tracking.Active() {
		return
	}
	switch w.cx.Spec.Name {
	case "flushdb":
		w.s.tracking.Flushed(w.invalidator(), c.DB)
	case "flushall", "swapdb":
		w.s.tracking.Flushed(w.invalidator(), c.Tenant().DB(0))
	default:
		w.s.tracking.InvalidateAll(w.invalidator())
	}
}
