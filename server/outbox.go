package server

import (
	"clusternode/command"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/sys/bufpool"
)

// Messages that no command of the client asked for: pub/sub, invalidations,
// MONITOR. They may come from any thread, also under slot locks, and go to the
// owner of the connection, which writes them in the order in which they came.
// What an executor leaves in mailboxes is announced when its batch ends, so
// that many messages cost one wake-up.
//
// A message of the client whose command runs goes out behind the reply of that
// command, as in Redis 7.2. One for a client whose command runs elsewhere waits
// until that reply is queued: an invalidation must not overtake the value that
// it makes stale.

// connOwner is the owner of connections: an event loop, or the goroutine of one
// connection.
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

// push brings a message to a client. The worker may hold slot locks.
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

// admitsPush counts a message of n bytes against the client's limits, and reports whether it may be sent.
func (w *worker) admitsPush(c *conn, n int) bool {
	w.outbox.pushing += n
	return w.outbox.pushing <= outlimit.SocketBytes || c.fitsMessages(w.outbox.excess.Add(c, n), w.classOf(c))
}

// selves are the clients that get messages with their replies: the one whose
// command runs and, while that is tried again, the one whose command made its
// key ready.
type selves [2]*conn

func (w *worker) selves() selves {
	if w.blocked.under != nil {
		return selves{w.current, w.blocked.under.current}
	}
	return selves{w.current}
}

func (s selves) has(c *conn) bool { return c == s[0] || c == s[1] }

// broadcast brings messages to many clients of one owner with one message.
func (b *outbox) broadcast(o connOwner, f fan) { b.leave(o, message{kind: messageFan, fan: f}) }

// leave posts a message that is announced when the worker's batch ends.
func (b *outbox) leave(o connOwner, l message) {
	if n := len(b.pendingWakes); o.leave(l) && (n == 0 || b.pendingWakes[n-1] != o) { // twice does no harm
		b.pendingWakes = append(b.pendingWakes, o)
	}
}

// announce wakes those that the worker has left messages for.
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
		w.flushBus()
	}
	for i, o := range w.outbox.pendingWakes {
		if w.l != nil && o == connOwner(w.l) {
			w.l.mail = true // it looks there before it waits
		} else {
			o.wake()
		}
		w.outbox.pendingWakes[i] = nil
	}
	w.outbox.pendingWakes = w.outbox.pendingWakes[:0]
}

// ownPushes appends what the running command pushed to its own client behind
// its reply.
func (w *worker) ownPushes() {
	if len(w.outbox.own)+len(w.outbox.ownLast) > 0 {
		w.appendOwnPushes()
	}
}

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

// pushed queues a message for the client; the owner of the connection calls it.
func (w *worker) pushed(c *conn, data []byte) {
	switch {
	case c.closed || c.closing || c.overflowed():
	case c.parked == parkOffload:
		c.later = bufpool.Append(c.later, data)
		w.s.clients.outBytes.Add(int64(len(data)))
		w.checkOutput(c)
	case c.Has(command.ClientMonitor) && c.Has(command.ClientReplyOff) && data[0] == '+':
		// What it monitors is held back like its replies.
	default:
		w.queueOut(c, data)
	}
}

// keptChunks is how many chunks that clients have taken are kept for others.
const keptChunks = 256

// queueOut adds to what waits for the client to read it. data may be shared. It is
// not copied if it is longer than sendq.MaxChunk, and must not change then.
func (w *worker) queueOut(c *conn, data []byte) {
	c.netOut += int64(len(data))
	w.meter.stats.netOut += int64(len(data))
	if committed := w.commitNeeded(nil); w.holdsFor(c, committed) {
		if c.held.n == 0 && c.parked == notParked { // no command is pending
			c.aofFailures, c.losses = w.s.aof.Failures(), w.s.repl.Commits.Losses()
		}
		w.hold(c, data[:len(data):len(data)], committed)
		return
	}
	w.s.clients.outBytes.Add(int64(len(data)))
	w.spare.lendChunk(&c.out, len(data))
	c.out.Add(data[:len(data):len(data)])
	w.checkOutput(c)
}

// lendChunk gives an empty queue a chunk that another client has read, if n bytes fit.
func (s *spares) lendChunk(u *sendq.Queue, n int) {
	if last := len(s.chunks) - 1; last >= 0 && u.Len() == 0 && n <= sendq.MinChunk {
		u.Start(s.chunks[last])
		s.chunks = s.chunks[:last]
	}
}

// takeLater moves the messages that had to wait for a reply behind it.
func (w *worker) takeLater(c *conn) {
	if later := c.later; later != nil {
		c.later = nil
		w.s.clients.outBytes.Add(-int64(len(later)))
		w.w.Buf = append(w.w.Buf, later...)
	}
}
