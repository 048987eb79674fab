package server

import (
	"slices"

	"clusternode/internal/commit"
	"clusternode/internal/netx/sendq"
)

// Replies that may not pass the barrier yet (barrier.go) wait in their connection, whose
// commands go on. Reads wait too, as they may show what others have just written.

// held are replies of one connection that wait at the barrier. The zero value is empty.
type held struct {
	// Two parts are enough: the first is released by a write that is under way or comes
	// next, and what is added meanwhile is the second.
	parts [2]heldPart
	n     int
	size  int

	reads readFence // on a replica, the commands wait instead of their replies
}

type heldPart struct {
	until  barrierMark // what the barrier must have cleared
	since  int64       // when it began to wait
	losses uint32      // see commit.Tracker.Losses
	out    sendq.Queue
}

// add appends b, which waits for a mark. The result is that of Queue.Add.
func (h *held) add(w *worker, b []byte, until barrierMark, losses uint32) (kept bool) {
	if h.n == 0 || h.n == 1 && !h.parts[0].until.covers(until) {
		h.parts[h.n] = heldPart{until: until, since: w.last, losses: losses}
		h.n++
	}
	p := &h.parts[h.n-1]
	p.until = barrierMark{max(p.until.written, until.written), max(p.until.committed, until.committed)}
	w.spare.chunks.Lend(&p.out, len(b))
	h.size += len(b)
	return p.out.Add(b)
}

// release moves what need not wait any more to out.
func (h *held) release(cleared barrierMark, out *sendq.Queue) {
	for h.n > 0 && cleared.covers(h.parts[0].until) {
		p := &h.parts[0]
		h.size -= p.out.Len()
		out.Join(p.out)
		h.parts[0], h.parts[1] = h.parts[1], heldPart{}
		h.n--
	}
}

// lost reports whether a reply waits for a commit from before a demotion.
func (h *held) lost(losses uint32) bool {
	return slices.ContainsFunc(h.parts[:h.n], func(p heldPart) bool { return p.until.committed != commit.Unknown && p.losses != losses })
}

// holds reports whether output that is produced now, and reveals any write, has to wait at the barrier.
func (w *worker) holds(c *conn) bool { return w.holdsFor(c, w.commitNeeded(nil)) }

// holdsFor is holds for output that needs a certain commit offset.
func (w *worker) holdsFor(c *conn, committed int64) bool {
	return c.held.n > 0 || w.s.repl.Stream.Active() && w.s.clearedOffset() != noBarrier || committed > w.s.repl.Commits.Offset()
}

// hold keeps output until the barrier has cleared the current end of the stream, and the commit
// offset. It reports true if it kept b itself instead of a copy.
func (w *worker) hold(c *conn, b []byte, committed int64) (kept bool) {
	first, until := c.held.n == 0, barrierMark{w.s.repl.Stream.Offset(), committed}
	kept = c.held.add(w, b, until, c.losses)
	w.repl.wakes = true // the worker that appended may be busy for a long time
	switch {
	case !first:
	case w.l != nil:
		w.l.noteHeld(c)
	default:
		w.awaitRelease(c)
	}
	w.checkOutput(c)
	return kept
}

// releaseHeld sends the held output that the barrier has cleared, and reports whether some still waits.
func (w *worker) releaseHeld(c *conn, cleared barrierMark) (waits bool) {
	if c.held.n > 0 && (c.missedFsync() || c.held.lost(w.s.repl.Commits.Losses())) {
		w.hangUp(c)
	}
	stopped := c.held.size > maxUncommitted
	if c.held.release(cleared, &c.out); c.out.Len() > 0 && !w.l.sendsLater(c, 0) {
		w.drain(c)
	}
	if stopped && c.held.size <= maxUncommitted && c.parked == parkUncommitted {
		c.wake(parkUncommitted)
	}
	return c.held.n > 0
}

// missedFsync reports whether appendfsync always has failed since the client's pending
// commands began. Their outcome is unknown, so the client must get no reply.
func (c *conn) missedFsync() bool {
	return c.s.aof.FailedSince(c.aofFailures)
}

// synced handles an advance of the barrier for a connection without a loop.
func (w *worker) synced(c *conn) {
	if !w.closeIfUncommitted(c) && w.releaseHeld(c, w.s.cleared()) {
		w.awaitRelease(c)
	}
}

// awaitRelease has synced called when the first held part may leave.
func (w *worker) awaitRelease(c *conn) {
	w.watchCommit(c)
	if w.s.barrier.await(c.owner, message{kind: messageSynced, c: c}); w.s.cleared().covers(c.held.parts[0].until) {
		w.s.barrier.advanced() // that happened before the waiter was listed
	}
}
