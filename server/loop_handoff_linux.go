package server

import (
	"slices"

	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/osproc"
)

// The duration of a script is unknown when it starts, and moving each one to another
// goroutine would cost more than most scripts do. So a script starts on its event loop.
// If it turns out to be long, it keeps the goroutine and the worker, and the loop
// continues on new ones. From then on the script is like any offloaded command.

// handOff moves the loop away from the command that its worker is running for c. The
// worker is pinned. The calling goroutine ends in finishHandOff.
func (l *loop) handOff(c *conn, args [][]byte) {
	w := l.w
	w.announce()
	w.flushBus()
	w.stats.offloaded++
	c.frozen, c.parked = c.viewRunning(l.s, args), parkOffload
	w.argsBuf = l.s.takeInput(c, w.unparsed)
	l.buf = make([]byte, readChunk) // the arguments may be in the old one

	next := l.s.pool.exchange(w)
	next.takeLoopFrom(w)
	next.w.Buf = slices.Clone(w.w.Buf[:w.mark]) // replies to the client's earlier commands
	l.w, l.mail = next, true
	l.s.tasks.Add(1)
	// Events that the round has not handled yet are reported again by epoll.
	go func() {
		activity.Command(func() {
			next.x.Enter()
			next.flush(c)
			l.settle(c.tr.(*sock))
			l.passBarrier()
			next.x.Leave()
		})
		l.run()
	}()
}

// takeLoopFrom makes a pooled worker the worker of old's loop, and old a pooled one.
func (w *worker) takeLoopFrom(old *worker) {
	w.l, w.locker = old.l, nil
	old.l, old.locker, old.handedOff, old.crowding = nil, old.x.SlotLocker(), true, false
	w.stats, old.stats = old.stats, w.stats
	w.keyStats, old.keyStats = old.keyStats, w.keyStats
	w.perCmd, old.perCmd = old.perCmd, w.perCmd
	w.times, old.times = old.times, w.times
	w.changes, old.changes = old.changes, w.changes
	w.sending, old.sending = old.sending, false
	w.recent, w.thread = old.recent, old.threadBase.Plus(osproc.ThreadTimes())
	w.last, w.leased, w.needsLease, w.wakes = old.last, old.leased, old.needsLease, old.wakes
}
