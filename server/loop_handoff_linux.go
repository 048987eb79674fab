package server

import (
	"slices"

	"clusternode/internal/observe/activity"
)

// The duration of a script is unknown when it starts, and moving each one to another
// goroutine would cost more than most scripts do. So a script starts on its event loop.
// If it turns out to be long, it keeps the goroutine and the worker, and the loop
// continues on new ones. From then on the script is like any offloaded command.

// handOff moves the loop away from the command that its worker is running for c. The
// worker is pinned. The calling goroutine ends in finishHandOff.
func (l *loop) handOff(c *conn, args [][]byte) {
	w := l.w
	l.s.ks.CancelWait(&c.waiter) // Keyspace.Resume would do that, but this goroutine does not return there
	w.announce()
	w.publisher.FlushBus()
	w.meter.stats.Offloaded++
	c.frozen = c.viewRunning(l.s, args)
	c.park(parkOffload)
	w.handOff.argsBuf = l.s.takeInput(c, w.handOff.unparsed)
	c.frozen.QBuf, c.frozen.QBufFree = len(c.in)+c.proxy.usage().Input, 0 // the rest counts as arguments
	l.turns.End(c.scope.quota.Tenant())
	l.buf, l.phases.buffers = make([]byte, readChunk), nil // the arguments may be in the old ones

	next := l.s.pool.exchange(w)
	next.takeLoopFrom(w)
	next.w.Buf = slices.Clone(w.w.Buf[:w.mark]) // replies to the client's earlier commands
	next.repl.needs.exactFor, next.repl.needs.offset = w.repl.needs.exactFor, w.repl.needs.offset
	l.w, l.mail = next, true
	l.s.tasks.Add(1)
	// Events that the round has not read yet are reported again by epoll.
	go func() {
		activity.Command(func() {
			next.x.Enter()
			next.flush(c)
			next.repl.needs.exactFor = nil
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
	old.l, old.locker, old.handOff.done, old.pubsub.backpressure = nil, old.x.SlotLocker(), true, false
	w.meter.takeOver(&old.meter)
	w.prefixes.changes, old.prefixes.changes = old.prefixes.changes, w.prefixes.changes
	w.prefixes.sending, old.prefixes.sending = old.prefixes.sending, false
	w.last, w.lease.until, w.lease.needed, w.repl.wakes = old.last, old.lease.until, old.lease.needed, old.repl.wakes
}
