package server

import "slices"

// heldSockets are the connections of a loop whose replies wait at the barrier.
type heldSockets struct {
	list     []*sock
	awaiting bool // the loop may be among the barrier's waiters

	forwarded int64 // the stream's offset when the loop last forwarded it
}

// noteHeld records a connection that has begun to hold replies.
func (l *loop) noteHeld(c *conn) { l.held.list = append(l.held.list, c.tr.(*sock)) }

// forwardAt is the growth of the replication stream at which a loop passes the barrier within a
// round. The bytes are then still in the CPU's cache, and few enough for the loop to send itself.
const forwardAt = 256 << 10

func (l *loop) hasMuchToForward() bool {
	return l.w.repl.wakes && l.s.repl.Stream.Offset()-l.held.forwarded >= forwardAt
}

// passBarrier forwards the writes of the round and sends the replies that may leave.
func (l *loop) passBarrier() {
	if l.w.repl.wakes {
		l.held.forwarded = l.s.repl.Stream.Offset()
		l.w.x.Leave() // the global lock must not wait for the disk
		l.w.forwardStream()
		l.w.x.Enter()
	}
	if len(l.held.list) == 0 {
		return
	}
	cleared := l.s.cleared()
	still := l.held.list[:0]
	l.late = l.w.last + replyWithin
	for _, k := range l.held.list {
		if k.closed {
			continue
		}
		if l.w.releaseHeld(&k.conn, cleared) {
			still = append(still, k)
		}
		l.settle(k)
	}
	clear(l.held.list[len(still):])
	l.held.list = still
	l.sendWet()
}

// watchBarrier ends a round. If replies are held, the loop is woken when the barrier advances.
func (l *loop) watchBarrier() {
	if len(l.held.list) == 0 {
		return
	}
	if l.s.repl.Commits.Synchronous() {
		l.borrowAcks()
	}
	l.held.awaiting = true
	l.s.barrier.await(l, message{kind: messageCall, call: func() {}})
	now, losses := l.s.cleared(), l.s.repl.Commits.Losses()
	decided := func(k *sock) bool { return now.covers(k.held.parts[0].until) || k.held.lost(losses) || k.missedFsync() }
	if slices.ContainsFunc(l.held.list, decided) { // since the loop last passed the barrier
		l.ringBell()
	}
}

// ignoreBarrier begins a round, which ends at the barrier anyway. So the loop does not wake itself.
func (l *loop) ignoreBarrier() {
	if l.held.awaiting {
		l.held.awaiting = false
		l.s.barrier.cancel(l)
	}
}
