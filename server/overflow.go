package server

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/script"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/isolation"
)

// outputRoom returns how much output a running command may produce for a client.
func (s *Server) outputRoom(class outlimit.Class, evictable bool) outlimit.Room {
	hard, _, _ := s.lim.output(class)
	return outlimit.RoomFor(hard, s.clients.limit.bytes.Load(), evictable)
}

// MaxOutput implements resp.Limiter for the worker's reply buffer.
func (w *worker) MaxOutput(need int) int {
	c := w.current
	underestimated := w.l != nil && need-w.mark >= isolation.LargeElement
	if c != nil && c.scope.space() != 0 && (underestimated || need-len(w.w.Buf) >= isolation.LargeElement) {
		isolation.NoteLargeElement(&w.cx, c.scope.account.Load().Tenant())
	}
	switch {
	case w.scripts.run.calling: // the reply is for the script, not for the client
		most := w.scripts.run.replyAt + script.MemoryLimit(w.scripts.unit.budget.confined())
		granted := w.memory.reserveReply(w.scripts.unit.scope.quota.Tenant(), need, min(2*len(w.w.Buf), most))
		if granted < need && need <= most {
			w.scripts.run.shortage = tenant.ErrMemory
		}
		return min(granted, most)
	case c == nil:
		return math.MaxInt
	case c.overflowed(), w.discardsReply(c):
		return 0
	}
	room := w.s.outputRoom(w.classOf(c), !c.Has(sparedFlags))
	if granted := w.memory.reserveReply(c.scope.account.Load().Tenant(), need, 2*len(w.w.Buf)); granted < room.Bytes {
		room = outlimit.Room{Bytes: granted, Limit: outlimit.ClientMemory}
	}
	if !c.fits(need, room) && w.blocked.under == nil && c.parked == notParked { // this worker owns the connection
		c.closing = true
	}
	return room.Bytes
}

// reserveReply charges a tenant for a reply buffer of at least need bytes, and returns its size. That is less than need
// if the tenant lacks the room.
func (m *workerMemory) reserveReply(owner *tenant.Tenant, need, preferred int) int {
	if owner == nil {
		return math.MaxInt
	}
	m.reply.Set(owner, m.reply.Bytes())
	had := m.reply.Bytes()
	size := had + owner.Room(int64(max(need, preferred))-had)
	if size >= int64(need) {
		m.reply.Set(owner, size)
	}
	return int(max(size, 0))
}

// discardsReply reports whether it is certain that the reply being built for c will not be sent.
// Only then may a part of it be dropped without closing the connection.
func (w *worker) discardsReply(c *conn) bool {
	if c.scope.replays {
		return true
	}
	confirms := w.cx.Spec != nil && w.cx.Spec.Is(core.PubSub) // subscriptions are confirmed in any mode
	return c.Has(core.ClientReplyOff|core.ClientReplySkip) && !confirms && !w.execSetsReplyMode
}

// isClientReply reports whether a queued command is CLIENT REPLY.
func isClientReply(q queued) bool { return q.spec.Name == "reply" && rootName(q.spec) == "client" }

// classOf is conn.outputClass for a worker that may not own the connection.
func (w *worker) classOf(c *conn) outlimit.Class {
	if w.selves().has(c) && c.Has(core.ClientPubSub) {
		return outlimit.PubSub
	}
	return outlimit.Normal
}

// fits reports whether the client may get n bytes. If not, the caller drops them, and the client's owner closes it.
func (c *conn) fits(n int, room outlimit.Room) bool {
	if n > room.Bytes && c.weight.overflow.CompareAndSwap(0, room.Limit) {
		c.owner.post(message{kind: messageEvict, c: c})
	}
	return !c.overflowed()
}

// fitsMessages is fits for a goroutine that may not read the client's flags.
func (c *conn) fitsMessages(n int, class outlimit.Class) bool {
	room := c.s.outputRoom(class, c.weight.class.Load() != 0)
	if n > tenant.SmallWork && c.weight.tenant.Load().Room(int64(n)) < int64(n) {
		room = outlimit.Room{Limit: outlimit.ClientMemory}
	}
	return c.fits(n, room)
}

// overflowed reports whether output was dropped. Nothing may be sent to the client then.
func (c *conn) overflowed() bool { return c.weight.overflow.Load() != 0 }
