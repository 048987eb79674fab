package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/sys/bufpool"
)

// A push is output that no command of the client asked for: a pub/sub message, an invalidation or a
// MONITOR line. Any goroutine may produce one, even under slot locks. It goes to the connection's
// owner, which writes pushes in the order of their arrival. A worker wakes the owners only at the end
// of its batch, so that many pushes cost one wake-up.
//
// A push for the client whose command is running follows the reply of that command, as in Redis 7.2.
// If the client's command is offloaded, the push waits until that reply is queued, because an
// invalidation must not overtake the value that it invalidates.

// connOwner is the owner of connections: an event loop, or the goroutines of one connection. post
// queues a message and wakes the owner. leave only queues it, and reports whether the caller must call
// wake.
type connOwner interface {
	post(l message)
	leave(l message) (mustWake bool)
	wake()
}

// outbox holds the pushes of a worker's current batch.
type outbox struct {
	own          []byte                 // pushes for the current client, which follow the reply in progress
	ownLast      []byte                 // invalidations for that client, which follow own
	pushing      int                    // bytes pushed since the last announce
	excess       outlimit.Excess[*conn] // those beyond outlimit.SocketBytes, by client
	pendingWakes []connOwner            // owners that have queued messages and have not been woken
}

// push sends a push to a client. The worker may hold slot locks.
func (w *worker) push(c *conn, data []byte) {
	if !w.admitsPush(c, len(data)) {
		return
	}
	switch {
	case c == w.current:
		w.outbox.own = bufpool.Append(w.outbox.own, data)
		return
	case w.blocked.under != nil && c == w.blocked.under.current:
		w.blocked.under.own = bufpool.Append(w.blocked.under.own, data)
		return
	}
	w.outbox.leave(c.owner, message{kind: messagePush, c: c, data: data})
}

// admitsPush counts a push of n bytes against the client's limits, and reports whether it may be sent.
func (w *worker) admitsPush(c *conn, n int) bool {
	w.outbox.pushing += n
	return w.outbox.pushing <= outlimit.SocketBytes || c.fitsMessages(w.outbox.excess.Add(c, n), w.classOf(c))
}

// ownClients is the result of worker.selves. Either client may be nil.
type ownClients [2]*conn

func (o ownClients) has(c *conn) bool { return c == o[0] || c == o[1] }

// selves are the clients that get pushes together with their replies. One is the client whose command
// is running. If that is the retry of a blocked command, the other is the client that made its key
// ready.
func (w *worker) selves() ownClients {
	if w.blocked.under != nil {
		return ownClients{w.current, w.blocked.under.current}
	}
	return ownClients{w.current}
}

// broadcast sends pushes to many clients of one owner in a single message.
func (b *outbox) broadcast(o connOwner, f fan) { b.leave(o, message{kind: messageFan, fan: f}) }

// leave queues a message. announce wakes its receiver at the end of the worker's batch.
func (b *outbox) leave(o connOwner, l message) {
	if n := len(b.pendingWakes); o.leave(l) && (n == 0 || b.pendingWakes[n-1] != o) { // waking an owner twice is harmless
		b.pendingWakes = append(b.pendingWakes, o)
	}
}

// announce ends a batch. It sends what the worker has postponed, and wakes the owners that have new messages.
func (w *worker) announce() {
	w.sendPostponed()
	w.outbox.pushing, w.outbox.excess = 0, nil
	if w.current == nil { // between batches
		w.cx.Forget()
	}
	w.askAcks()
	if w.l == nil {
		w.forwardStream() // a loop does so once per round
		if w.prefixes.changes.Any() {
			w.sendChanges()
		}
		w.publisher.FlushBus()
	}
	for i, o := range w.outbox.pendingWakes {
		if w.l != nil && o == connOwner(w.l) {
			w.l.mail = true // the loop checks its own mailbox before it waits
		} else {
			o.wake()
		}
		w.outbox.pendingWakes[i] = nil
	}
	w.outbox.pendingWakes = w.outbox.pendingWakes[:0]
}

// ownPushes appends the pushes for the current client after its reply.
func (w *worker) ownPushes() {
	if len(w.outbox.own)+len(w.outbox.ownLast) > 0 {
		w.appendOwnPushes()
	}
}

// PushAfterReply serves DEBUG PROTOCOL PUSH.
func (w *worker) PushAfterReply(push []byte) { w.outbox.own = append(w.outbox.own, push...) }

func (w *worker) appendOwnPushes() {
	delete(w.outbox.excess, w.current) // flush applies the limits from here on
	for _, own := range [...]*[]byte{&w.outbox.own, &w.outbox.ownLast} {
		if len(*own) == 0 {
			continue
		}
		w.w.Buf = bufpool.Append(w.w.Buf, *own)
		*own = (*own)[:0]
		if cap(*own) > flushAt {
			*own = nil
		}
	}
}

// pushed adds a push to the client's output. The connection's owner calls it.
func (w *worker) pushed(c *conn, data []byte) {
	switch {
	case c.closed || c.closing || c.overflowed():
	case c.offloaded():
		c.later = bufpool.Append(c.later, data)
		w.checkOutput(c)
	case c.Has(core.ClientMonitor) && c.Has(core.ClientReplyOff) && data[0] == '+':
		// CLIENT REPLY OFF also suppresses MONITOR lines.
	default:
		w.queueOut(c, data)
	}
}

// queueOut appends data to the client's output queue. data may be shared. If it is longer than
// sendq.MaxChunk, it is not copied and must not change.
func (w *worker) queueOut(c *conn, data []byte) {
	c.netOut += int64(len(data))
	w.meter.stats.NetOut += int64(len(data))
	if committed := w.commitNeeded(nil); w.holdsFor(c, committed) {
		if c.held.n == 0 && c.parked == notParked { // no command is pending
			c.aofFailures, c.losses = w.s.aof.Failures(), w.s.repl.Commits.Losses()
		}
		w.hold(c, data[:len(data):len(data)], committed)
		return
	}
	w.spare.chunks.Lend(&c.out, len(data))
	c.out.Add(data[:len(data):len(data)])
	w.checkOutput(c)
}

// takeLater appends the pushes that were waiting for the reply of an offloaded command.
func (w *worker) takeLater(c *conn) {
	if later := c.later; later != nil {
		c.later = nil
		w.w.Buf = append(w.w.Buf, later...)
	}
}
