package server

import (
	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

// routeChannels is routeKeys for shard channels. They are served by all nodes of
// the slot's shard, and those of a migrating slot by its source.
func (w *worker) routeChannels(c *conn, t *slots.Table) string {
	keys := w.cx.Keys
	slot := keys[0].Slot
	for i := range keys {
		if keys[i].Slot != slot && t.Owner(slot) != slots.NoNode {
			return resp.ErrCrossSlot
		}
	}
	return w.routeChannelSlot(c, t, slot)
}

// routeChannelSlot routes a command or transaction whose shard channels are all in one slot.
func (w *worker) routeChannelSlot(c *conn, t *slots.Table, slot slots.Slot) string {
	owner := t.Owner(slot)
	switch {
	case owner == slots.NoNode:
		return resp.ErrDownUnbound
	case t.Down() && w.s.lim.pubsubWhenDown.Load() == 0:
		return resp.ErrDownState
	case c.scope.space().Pinned(): // its messages stay on one node, which must be the only owner
		if owner != t.Myself() {
			break
		}
		if w.lease.fenced {
			return resp.ErrDownState
		}
		w.lease.needed = true
		return ""
	case c.Has(core.ClientRelayed) && t.Mine(slot) && owner != t.Myself():
		// The proxy's slot table is outdated. Only the owner records messages for the subscribers that are moving.
	case t.Mine(slot), t.Importing(slot) != slots.NoNode && c.Has(core.ClientAsking):
		return ""
	}
	return c.scope.redirectError(slots.Moved, slot, t.Node(owner), c.Listener, c.Flags)
}

// keepsChannels reports whether subscriptions to shard channels of the slot may
// stay: its shard serves it, or this node is taking it over.
func keepsChannels(t *slots.Table, slot slots.Slot) bool {
	return t == nil || t.Mine(slot) || t.Importing(slot) != slots.NoNode
}

// sweepShardChannels ends the subscriptions to shard channels whose slot has
// left. Each client is told by its connOwner, behind the messages that came before.
//
// A departing node ends them all, and then closes those connections. Clients need both: Lettuce renews a subscription
// only on the same node unless it is told, and redis-py renews one only after a lost connection.
func (s *Server) sweepShardChannels() {
	t := s.table.Load()
	departs := denial(s.denials.Load())&departed != 0 && s.life.leaving.drain.departure.former.Load() != nil
	clients := s.hub.DropShardChannels(func(slot slots.Slot) bool { return departs || !keepsChannels(t, slot) })
	if departs {
		for _, c := range clients {
			c.owner.post(message{kind: messageClose, c: c})
		}
	}
}
