package server

import (
	"math"

	"clusternode/command"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/script"
)

// outputRoom returns how much output a running command may produce for a client.
func (s *Server) outputRoom(class outlimit.Class, evictable bool) outlimit.Room {
	hard, _, _ := s.lim.output(class)
	return outlimit.RoomFor(hard, s.clients.limit.bytes.Load(), evictable)
}

// MaxOutput implements resp.Limiter for the worker's reply buffer.
func (w *worker) MaxOutput(need int) int {
	c := w.current
	switch {
	case w.scripts.run.calling: // the reply is for the script, not for the client
		return w.scripts.run.replyAt + script.MemoryLimit(w.scripts.unit.budget.confined())
	case c == nil:
		return math.MaxInt
	case c.overflowed(), w.discardsReply(c):
		return 0
	}
	room := w.s.outputRoom(w.classOf(c), !c.Has(sparedFlags))
	if !c.fits(need, room) && w.blocked.under == nil && c.parked == notParked { // this worker owns the connection
		c.closing = true
	}
	return room.Bytes
}

// discardsReply reports whether it is certain that the reply being built for c will not be sent.
// Only then may a part of it be dropped without closing the connection.
func (w *worker) discardsReply(c *conn) bool {
	if c.scope.replays {
		return true
	}
	confirms := w.cx.Spec != nil && w.cx.Spec.Is(command.PubSub) // subscriptions are confirmed in any mode
	return c.Has(command.ClientReplyOff|command.ClientReplySkip) && !confirms && !w.execSetsReplyMode
}

// isClientReply reports whether a queued command is CLIENT REPLY.
func isClientReply(q queued) bool { return q.spec.Name == "reply" && rootName(q.spec) == "client" }

// classOf is conn.outputClass for a worker that may not own the connection.
func (w *worker) classOf(c *conn) outlimit.Class {
	if w.selves().has(c) && c.Has(command.ClientPubSub) {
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
	return c.fits(n, c.s.outputRoom(class, c.weight.class.Load() != 0))
}

// overflowed reports whether output was dropped. Nothing may be sent to the client then.
func (c *conn) overflowed() bool { return c.weight.overflow.Load() != 0 }
