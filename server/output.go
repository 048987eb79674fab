package server

import (
	"clusternode/internal/commit"
	"clusternode/internal/sys/bufpool"
)

const (
	flushAt = 256 << 10 // replies of a batch are sent when they reach this
	// freeOutput never exceeds a limit: Redis does not count its static reply buffer.
	freeOutput = 16 << 10
)

// flushIfLong sends a long batch of replies, and reports whether the connection is closing then. Unread replies do not
// stop a client's commands, because many clients write a whole pipeline before they read.
func (w *worker) flushIfLong(c *conn) bool {
	if len(w.w.Buf) < flushAt {
		return false
	}
	w.flush(c)
	w.weigh(c) // maxmemory-clients applies within a pipeline too
	if c.weight.leaving.Load() != 0 {
		w.evictClient(c)
	}
	return c.closing
}

// flush hands the replies in the worker's buffer to the transport, and keeps
// what it does not take.
func (w *worker) flush(c *conn) {
	b, late := w.w.Buf, w.outlived()
	if c.overflowed() {
		w.evictClient(c)
		b = nil
	}
	if len(b) == 0 {
		w.resetReplies() // a reply that was taken back may have enlarged the buffer
		return
	}
	committed := w.commitNeeded(c)
	holds := w.holdsFor(c, committed) // before missedFsync: a failure is counted before it opens the barrier
	// After a demotion since the client's commands began, their replies may describe writes that the new primary lacks.
	demoted := c.losses != w.s.repl.Commits.Losses()
	revealsData := w.repl.needs.exactFor != c || w.repl.needs.offset != commit.Unknown
	if late || c.outputDropped || c.missedFsync() || demoted && revealsData || w.enforceHardLimit(c, len(b)) {
		w.resetReplies()
		w.hangUp(c)
		return
	}
	c.netOut += int64(len(b))
	w.meter.stats.NetOut += int64(len(b))
	later := !holds && c.out.Len() == 0 && w.l.sendsLater(c, len(b))
	if !holds && !later { // otherwise sendWet does it once for all
		w.publish()
	}
	switch {
	case holds:
		if w.hold(c, b, committed) {
			if c.held.n > 0 { // else it exceeded an output limit
				c.held.parts[c.held.n-1].out.Own(w.w.Buf)
			}
			w.w.Buf = nil
		}
		b = nil
	case later:
		w.spare.chunks.Lend(&c.out, len(b))
	case c.out.Len() == 0:
		w.meter.stats.Writes++
		n, err := c.tr.send(b)
		if err != nil {
			c.closing = true
			n = len(b)
		}
		if n > 0 {
			c.active = w.last // who got something is not idle, however long he waited
		}
		b = b[n:]
	}
	if len(b) > 0 {
		if c.out.Add(b) {
			c.out.Own(w.w.Buf)
			w.w.Buf = nil
		}
		w.checkOutput(c)
	}
	w.resetReplies()
}

// replyBytes grows by the length of each reply during a command.
func (w *worker) replyBytes() int { return len(w.w.Buf) + w.sentDirectly }

// resetReplies empties the worker's reply buffer.
func (w *worker) resetReplies() {
	w.w.Buf = w.w.Buf[:0]
	w.memory.reply.Release()
	w.spare.releaseOutgrown()
	if cap(w.w.Buf) > 4*flushAt {
		bufpool.Put(w.w.Buf)
		w.w.Buf = nil
	}
}

// Outgrown takes a reply buffer that a longer one has replaced. Without reuse, a long reply would leave as much
// garbage.
func (w *worker) Outgrown(buf []byte) {
	const longest = 8 << 20
	// An applier never flushes.
	if cap(buf) >= bufpool.LongSize && cap(buf) <= longest && w.repl.applier == nil {
		w.spare.outgrown = append(w.spare.outgrown, buf)
	}
}

func (s *spares) releaseOutgrown() {
	for i, buf := range s.outgrown {
		bufpool.Put(buf)
		s.outgrown[i] = nil
	}
	s.outgrown = s.outgrown[:0]
}

// drain sends what waited in c.out, when the transport is writable again.
func (w *worker) drain(c *conn) {
	w.meter.stats.Writes++
	before := c.out.Len()
	if err := c.out.SendTo(c.tr.send, &w.spare.chunks); err != nil {
		w.hangUp(c)
		return
	}
	if c.out.Len() < before {
		c.active = w.last
	}
	if c.softSince != 0 { // a client that has read enough is within the soft limit again
		w.checkOutput(c)
	}
}

// enforceHardLimit closes the client if n more bytes of output reach the hard limit of
// client-output-buffer-limit, and reports whether it did. As in Redis, a reply counts
// even if the socket could take it at once.
func (w *worker) enforceHardLimit(c *conn, n int) bool {
	if n += c.unread() + len(c.later) + c.proxy.usage().Output; n <= freeOutput {
		return false
	}
	if hard, _, _ := w.s.lim.output(c.outputClass()); hard == 0 || int64(n) < hard {
		return false
	}
	w.closeForOutput(c)
	return true
}

// checkOutput applies client-output-buffer-limit to the bytes that wait.
func (w *worker) checkOutput(c *conn) {
	n := c.unread() + len(c.later) + c.proxy.usage().Output
	if n <= freeOutput || w.enforceHardLimit(c, 0) {
		c.softSince = 0
		return
	}
	switch _, soft, softFor := w.s.lim.output(c.outputClass()); {
	case soft == 0 || int64(n) < soft:
		c.softSince = 0
	case c.softSince == 0:
		c.softSince = max(w.last, 1)
	case w.last-c.softSince > softFor:
		w.closeForOutput(c)
	}
}

func (w *worker) closeForOutput(c *conn) {
	w.s.log.Warning("Client %s scheduled to be closed ASAP for overcoming of output buffer limits.", c.describe())
	w.s.counters.OutputDisconnects.Add(1)
	w.hangUp(c)
}

// describe is the client's line of CLIENT LIST. Its command may be running elsewhere.
func (c *conn) describe() string {
	if c.frozen != nil {
		return c.frozen.String()
	}
	return c.view(c.s).String()
}
