package server

// Replies that may not pass the barrier yet (barrier.go) wait in their connection, whose
// commands go on. Reads wait too, as they may show what others have just written.

// held are replies of one connection that wait at the barrier. The zero value is empty.
type held struct {
	// Two parts are enough: the first is released by a write that is under way or comes
	// next, and what is added meanwhile is the second.
	parts [2]heldPart
	n     int
	size  int
}

type heldPart struct {
	until int64 // offset of the stream that must be cleared
	out   unsent
}

// add appends b, which waits for an offset. The result is that of unsent.add.
func (h *held) add(w *worker, b []byte, until int64) (kept bool) {
	if h.n == 0 || h.n == 1 && h.parts[0].until < until {
		h.n++
	}
	p := &h.parts[h.n-1]
	p.until = max(p.until, until)
	w.lendChunk(&p.out, len(b))
	h.size += len(b)
	return p.out.add(b)
}

// release moves what need not wait any more to out.
func (h *held) release(synced int64, out *unsent) {
	for h.n > 0 && h.parts[0].until <= synced {
		p := &h.parts[0]
		h.size -= p.out.size
		out.join(p.out)
		h.parts[0], h.parts[1] = h.parts[1], heldPart{}
		h.n--
	}
}

// join appends what another has, without copying.
func (u *unsent) join(other unsent) {
	if u.size == 0 {
		*u = other
		return
	}
	u.chunks = append(u.chunks, other.chunks...)
	u.owned = append(u.owned, other.owned...)
	u.size += other.size
}

// holds reports whether output that is produced now has to wait at the barrier.
func (w *worker) holds(c *conn) bool {
	return c.held.n > 0 || w.s.repl.Stream.Active() && w.s.clearedOffset() != noBarrier
}

// hold keeps output until the barrier has cleared the current end of the stream. It
// reports true if it kept b itself instead of a copy.
func (w *worker) hold(c *conn, b []byte) (kept bool) {
	first, until := c.held.n == 0, w.s.repl.Stream.Offset()
	w.s.outBytes.Add(int64(len(b)))
	kept = c.held.add(w, b, until)
	w.wakes = true // the worker that appended may be busy for a long time
	switch {
	case !first:
	case w.l != nil:
		w.l.noteHeld(c)
	default:
		w.s.awaitBarrier(until, c.outlet, letter{kind: letterSynced, c: c})
	}
	w.checkOutput(c)
	return kept
}

// releaseHeld sends the held output up to the cleared offset. If some still waits, until
// is the offset that releases the next part.
func (w *worker) releaseHeld(c *conn, cleared int64) (until int64, waits bool) {
	if c.held.n > 0 && c.missedFsync() {
		w.hangUp(c)
	}
	if c.held.release(cleared, &c.out); c.out.size > 0 {
		w.drain(c)
	}
	return c.held.parts[0].until, c.held.n > 0
}

// missedFsync reports whether appendfsync always has failed since the client's pending
// commands began. Their outcome is unknown, so the client must get no reply.
func (c *conn) missedFsync() bool {
	return c.s.aof.FailedSince(c.aofFailures)
}

// synced handles an advance of the barrier for a connection without a loop.
func (w *worker) synced(c *conn) {
	if until, waits := w.releaseHeld(c, w.s.clearedOffset()); waits {
		w.s.awaitBarrier(until, c.outlet, letter{kind: letterSynced, c: c})
	}
}
