package server

import (
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"clusternode/internal/access/acl"
	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/replication/primary"
	"clusternode/resp"
	"clusternode/slots"
)

// blocking is one wait of a client for keys: from the command that found
// nothing to the reply. It stands in the queue of each of its keys.
//
// Who wants to end the wait claims it: an executor that made a key ready takes
// it from waiting to running and runs the command again, everybody else
// (timeout, CLIENT UNBLOCK, the end of the connection, a slot that left) takes
// it from waiting to over. So exactly one of them answers.
type blocking struct {
	// Constant after wait.
	c     *conn
	spec  *core.Spec
	args  [][]byte
	db    int
	keys  []waitedKey
	slots []slots.Slot // of all keys of the command, ascending and once each
	want  core.Wait
	timer *time.Timer // nil: waits for ever

	firstKey  [1]waitedKey  // the initial storage of keys
	firstSlot [1]slots.Slot // and of slots

	retry *time.Timer // see scheduleRetry; nil: never needed

	// Copies of the client's state. The connection moves on as soon as the wait is over, so
	// code that has not claimed the wait must not read the originals.
	proto int
	flags core.ClientFlags
	kind  *clientKind

	state  atomic.Uint32
	closes bool       // close the connection after the reply; set by whoever claimed the wait
	denied *acl.Event // the user may not run the command any more; set likewise
	failed string     // the error that ended the wait from outside; set likewise
	nanos  int64      // time in the handler so far, for CLUSTER SLOT-STATS; the claimant adds to it
}

type waitedKey struct {
	name []byte
	slot slots.Slot
	hash uint64
}

const (
	blockWaiting uint32 = iota
	blockRunning        // an executor tries the command, with the slots locked
	blockOver           // answered, or nobody is there any more
)

// Over implements keyspace.Blocked.
func (b *blocking) Over() bool { return b.state.Load() == blockOver }

// AwaitsRemoval implements keyspace.Blocked.
func (b *blocking) AwaitsRemoval() bool { return b.want.Gone }

// wait lets the client wait as its handler asked; the slots are locked.
func (w *worker) wait(c *conn, spec *core.Spec) {
	b := &blocking{c: c, spec: spec, args: copyArgs(w.cx.Args), db: c.DB, want: w.cx.Wait}
	b.keys, b.slots = b.firstKey[:0], b.firstSlot[:0]
	b.proto, b.flags = c.Proto, c.Flags
	b.kind = c.scope.clientKind
	for i := range b.want.Keys {
		k := &b.want.Keys[i]
		b.keys = append(b.keys, waitedKey{name: slices.Clone(k.Bytes), slot: k.Slot, hash: k.Hash})
	}
	for i := range w.cx.Keys {
		b.slots = append(b.slots, w.cx.Keys[i].Slot)
	}
	if w.s.env.Usage.Load() != nil {
		began := w.last
		b.nanos = w.tick() - began
	}
	slices.Sort(b.slots)
	b.slots = slices.Compact(b.slots)
	w.scheduleRetry(b, b.want.Retry)
	b.want.Keys, w.cx.Wait = nil, core.Wait{}
	if b.want.Until > 0 {
		// It is set going last: it may end the wait at once.
		b.timer = time.AfterFunc(time.Hour, func() { w.s.endWait(b, w.s.lateReply(b)) })
		w.s.counters.BlockedWithTimeout.Add(1)
	}
	if c.offloaded() {
		w.blocked.waits = b // the loop will be told
		w.releaseClient(c)
	} else {
		c.park(parkBlocked)
	}
	c.lastCmd = spec
	c.block.Store(b)
	w.s.clients.blocked.Add(1)
	w.s.env.Tenants.CountBlocked(b.db, 1)
	for i := range b.keys {
		w.s.ks.Block(b.db, b.keys[i].slot, b.keys[i].name, b)
	}
	if w.s.table.Load() != w.routed { // that was looked through before the client was there
		w.s.redirectBlocked()
	}
	if acks, ok := b.want.For.(*primary.AckWait); ok {
		if !w.s.repl.primary.AddWait(acks, b) { // it came meanwhile
			defer w.s.endWait(b, w.s.ackReply(b))
		}
	}
	if b.timer != nil {
		b.timer.Reset(time.Duration(min(max(b.want.Until-w.cx.Now, 0), maxPause)) * time.Millisecond)
	}
}

// releaseClient ends a pooled worker's use of a client that is about to block. The wait may
// end, and the loop resume the client, before the worker has finished.
func (w *worker) releaseClient(c *conn) {
	w.appendEffects()
	messages := slices.Concat(w.outbox.own, w.outbox.ownLast)
	w.current, w.outbox.own, w.outbox.ownLast = nil, nil, nil
	if len(messages) > 0 {
		w.push(c, messages)
	}
}

// nullReply is what a client gets whose time is up.
func nullReply(proto int) []byte {
	w := resp.Writer{Proto: proto}
	w.NullArray()
	return w.Buf
}

func errorReply(text string) []byte {
	var w resp.Writer
	w.Error(text)
	return w.Buf
}

// claim ends the wait for anybody but an executor, and reports whether it was
// still on. While the command is tried again, which takes no time, it is not
// known.
func (b *blocking) claim() bool {
	for !b.state.CompareAndSwap(blockWaiting, blockOver) {
		if b.Over() {
			return false
		}
		runtime.Gosched()
	}
	return true
}

// endWait ends the wait with that reply, if it is still on. Any goroutine.
func (s *Server) endWait(b *blocking, reply []byte) bool {
	if !b.claim() {
		return false
	}
	s.answer(b, reply)
	return true
}

// endWaitAndClose is endWait that also closes the connection after the reply. A wait that is
// over may still be queued; its client has moved on and stays connected.
func (s *Server) endWaitAndClose(b *blocking, reply []byte) {
	if b.claim() {
		b.closes = true
		s.answer(b, reply)
	}
}

// answer sends the reply to a wait that was claimed.
func (s *Server) answer(b *blocking, reply []byte) {
	if reply[0] == '-' {
		b.failed = string(reply[1 : len(reply)-len("\r\n")])
	}
	s.waitEnds(b)
	b.c.owner.post(message{kind: messageServed, c: b.c, data: reply, wait: b})
}

func (s *Server) waitEnds(b *blocking) {
	if b.timer != nil {
		b.timer.Stop()
		s.counters.BlockedWithTimeout.Add(-1)
	}
	if b.retry != nil {
		b.retry.Stop()
	}
	s.clients.blocked.Add(-1)
	s.env.Tenants.CountBlocked(b.db, -1)
	if acks, ok := b.want.For.(*primary.AckWait); ok {
		s.repl.primary.CancelWait(acks)
	}
}

// stopWaiting is for a connection that is closed, or will be: what comes to its
// keys from now on is for others. Any goroutine.
func (s *Server) stopWaiting(c *conn) {
	if b := c.block.Load(); b != nil {
		if b.claim() {
			s.waitEnds(b)
		}
		s.janitor.put(chore{wait: b}) // also if it was served: its reply reaches nobody who would do so
	}
}

// served sends the reply that ends a wait, and resumes the client.
func (w *worker) served(c *conn, m message) {
	if c.block.Load() != m.wait {
		return
	}
	c.block.Store(nil)
	if m.wait.want.For == nil {
		c.wrote = max(c.wrote, w.s.repl.Stream.Offset()) // what it took is in the stream by then
	}
	w.unqueue(m.wait)
	c.frozen = nil
	mark := len(w.w.Buf)
	w.replyToWait(c, m.wait, m.data)
	w.afterReply(c, mark)
	c.closing = c.closing || m.wait.closes || c.Has(core.ClientCloseAfterReply)
	w.takeLater(c)
	w.flush(c)
	w.resume(c)
}

// replyToWait counts a blocked command whose wait has ended, and writes its reply.
func (w *worker) replyToWait(c *conn, b *blocking, reply []byte) {
	if b.denied != nil {
		w.countRejection(b.spec, b.failed)
		w.s.logDenial(c, *b.denied, b.args)
	} else {
		w.meter.countCall(c, b.spec)
		w.chargeWait(b, len(reply))
	}
	if b.denied == nil && b.failed != "" {
		if c.scope.intercept != nil {
			if _, answered := c.scope.intercept(w, c, b.spec, b, b.failed); answered {
				return
			}
		}
		w.meter.statsOf(b.spec).Failed++
		w.countError(b.failed)
		c.scope.countFailure(b.spec, b.failed)
	}
	c.scope.quota.CountCalls(b.spec.ID(), b.nanos, 1)
	w.w.Buf = append(w.w.Buf, reply...)
}

// unqueue takes the wait out of the queues of its keys where that can be done
// at once, and leaves the rest to the janitor. No slot is locked.
func (w *worker) unqueue(b *blocking) {
	if len(b.keys) > manyArgs {
		w.s.janitor.put(chore{wait: b})
		return
	}
	for i := range b.keys {
		k := &b.keys[i]
		if !w.s.ks.TryLock(k.slot) {
			w.s.janitor.put(chore{wait: b})
			return
		}
		w.s.ks.Unblock(b.db, k.slot, k.name, b)
		w.s.ks.Unlock(k.slot)
	}
}

// unblock takes the wait out of all queues; x has entered and may sleep.
func (b *blocking) unblock(ks *keyspace.Keyspace, x *keyspace.Executor) {
	for i := range b.keys {
		k := &b.keys[i]
		x.LockSlot(k.slot)
		ks.Unblock(b.db, k.slot, k.name, b)
		ks.Unlock(k.slot)
		x.Yield()
	}
}

// handleClientUnblock is CLIENT UNBLOCK id [TIMEOUT|ERROR].
func (s *Server) handleClientUnblock(x *core.Ctx) {
	id, withError, problem := clientcmd.ParseClientUnblock(x.Args)
	if problem != "" {
		x.W.Error(problem)
		return
	}
	ended := int64(0)
	for _, c := range s.clients.byID.addressed(id, connOf(x)) {
		if b := c.block.Load(); b != nil {
			reply := s.lateReply(b)
			if withError {
				reply = errorReply("UNBLOCKED client unblocked via CLIENT UNBLOCK")
			}
			if s.endWait(b, reply) {
				ended = 1
			}
		}
	}
	x.W.Int(ended)
}

// redirectBlocked ends the waits for keys of slots that this node does not
// serve any more. The slot table has changed.
func (s *Server) redirectBlocked() {
	if s.clients.blocked.Load() == 0 {
		return
	}
	s.pool.goUse(func(w *worker) {
		for db := range s.ks.AllDBs() {
			for _, slot := range s.ks.WaitedSlots(db) {
				w.locker.Lock(slot)
				for _, o := range s.ks.BlockedIn(db, slot, nil) {
					b := o.(*blocking)
					if text := w.routeWaiting(b, slot); text != "" {
						s.endWait(b, errorReply(text))
					}
				}
				w.locker.Unlock(slot)
			}
		}
	})
}

// routeBlocked routes the bound command of a blocked client, whose slots are locked. It returns the error, or "".
func (w *worker) routeBlocked(b *blocking) string {
	w.lease.fenced = !w.leases() // as in route
	t := w.s.table.Load()
	if t == nil {
		return ""
	}
	w.cx.Now = w.unixMillis()
	return w.routeKeys(b.c, b.spec, t)
}
