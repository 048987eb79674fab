package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/slots"
)

// Clients that wait for keys are served by whoever changed a key: with the same
// locks, before the next command and before the reply to the change leaves. A
// client whose command names keys of several slots is served after the locks
// were given back, with all of its own; that happens outside cluster mode only.

// serveReady serves the clients that wait for what the commands changed since
// the last call; what they change in turn is served, too. The slots of the keys
// are locked, or the world is stopped.
func (w *worker) serveReady() {
	for i := 0; i < len(w.cx.Ready); i++ {
		w.serveKey(w.cx.Ready[i], 0)
	}
	clear(w.cx.Ready)
	w.cx.Ready = w.cx.Ready[:0]
}

// deferredWait is a waiting client who is served with all of its slots locked, and the key that has something for it.
type deferredWait struct {
	b     *blocking
	key   core.ReadyKey
	place int // in the key's queue
}

// serveKey serves those who wait for the key, the longest waiting first, while
// it has something for them, from a place in the queue on. One who needs more locks is deferred,
// and those behind him with him.
func (w *worker) serveKey(r core.ReadyKey, i int) {
	ks := w.s.ks
	p := ks.Part(r.DB, r.Slot)
	w.tick() // the key may have expired while the command that changed it ran
	w.cx.Now = w.unixMillis()
	for {
		o := p.WaitingAt(r.Key, i)
		if o == nil {
			return
		}
		b := o.(*blocking)
		switch e := p.Find(r.Hash, []byte(r.Key)); {
		case b.Over():
			ks.Unblock(r.DB, r.Slot, []byte(r.Key), b)
		case !w.alive(e) && !p.AwaitsRemoval([]byte(r.Key)):
			return
		case !b.want.Gone && !(w.alive(e) && b.want.Takes(e)):
			i++
		case len(b.slots) > 1 && !w.inGate:
			w.blocked.deferred = append(w.blocked.deferred, deferredWait{b, r, i})
			return
		case w.tryAgain(b):
			ks.Unblock(r.DB, r.Slot, []byte(r.Key), b)
		default:
			i++
		}
	}
}

// tryAgain admits, routes and runs the command of a blocked client, whose slots are locked. It reports whether the
// client has been answered, by this worker or another.
func (w *worker) tryAgain(b *blocking) (over bool) {
	if !b.state.CompareAndSwap(blockWaiting, blockRunning) {
		return true
	}
	if refusal := w.admit(b.c, b.spec, b.args, fromWait); refusal != "" {
		b.state.Store(blockOver)
		w.s.answer(b, errorReply(refusal))
		return true
	}
	// The command that made the key ready has run, and its reply waits here.
	outer := w.setAsideCommand()
	began := w.last
	w.w.Buf, w.w.Proto, w.w.LastError = outer.served[:0], b.c.Proto, ""
	w.outbox.own, w.outbox.ownLast, w.current = nil, nil, b.c
	w.cx.C = &b.c.Client
	w.cx.Bind(b.spec, b.args, b.db)
	if text := w.routeBlocked(b); text != "" {
		w.w.Error(text)
		b.failed = text // served counts it
	} else {
		w.cx.BindParts()
		w.run(b.c, b.spec, b.args)
	}
	if w.cx.Wait.On() {
		w.scheduleRetry(b, w.cx.Wait.Retry)
		w.cx.Wait = core.Wait{}
		b.state.Store(blockWaiting)
		outer.restore(w)
		return false
	}
	w.ownPushes()
	reply := w.w.Buf
	if cap(reply) <= flushAt { // restore keeps that buffer
		reply = slices.Clone(reply)
	}
	nanos := w.tick() - began
	b.nanos += nanos
	w.recordTime(b.c, b.spec, b.args, nanos)
	outer.restore(w)
	// Another loop may pick the reply up at once. The barrier and WAIT then rely on the
	// stream offset to include this command.
	w.appendEffects()
	b.state.Store(blockOver)
	w.s.waitEnds(b)
	w.outbox.leave(b.c.owner, message{kind: messageServed, c: b.c, data: reply, wait: b})
	return true
}

// underWay is what a worker knows of the command that it runs, set aside while
// it tries another client's again. That one's command is not set aside in turn.
type underWay struct {
	buf, own  []byte
	proto     int
	lastError string
	current   *conn
	client    *core.Client
	spec      *core.Spec
	args      [][]byte
	keys      []core.Key
	now       int64

	served []byte // scratch: the reply of the other client
}

// setAsideCommand fills w.blocked.under; messages for the client come behind its reply
// from now on.
func (w *worker) setAsideCommand() *underWay {
	u := &w.blocked.outer
	u.buf, u.own, u.proto, u.lastError, u.current = w.w.Buf, append(w.outbox.own, w.outbox.ownLast...), w.w.Proto, w.w.LastError, w.current
	u.client, u.spec, u.args, u.now = w.cx.C, w.cx.Spec, w.cx.Args, w.cx.Now
	u.keys = append(u.keys[:0], w.cx.Keys...)
	w.blocked.under = u
	return u
}

func (u *underWay) restore(w *worker) {
	w.blocked.under = nil
	u.served = nil
	if cap(w.w.Buf) <= flushAt {
		u.served = w.w.Buf
	}
	w.w.Buf, w.outbox.own, w.outbox.ownLast, w.w.Proto, w.w.LastError, w.current = u.buf, u.own, nil, u.proto, u.lastError, u.current
	w.cx.C, w.cx.Spec, w.cx.Args, w.cx.Now = u.client, u.spec, u.args, u.now
	w.cx.Keys = append(w.cx.Keys[:0], u.keys...)
	u.buf, u.own, u.args = nil, nil, nil
}

// serveDeferred serves the clients whose commands need more locks than the
// worker had. It holds none now. On a loop, which cannot sleep for them, c has
// to wait for its reply until a pooled worker has done it.
func (w *worker) serveDeferred(c *conn) {
	for len(w.blocked.deferred) > 0 {
		d := w.blocked.deferred[0]
		if w.l == nil {
			w.x.LockSlots(d.b.slots)
		} else if !w.tryLockAll(d.b.slots) {
			w.handOver(c)
			return
		}
		w.blocked.deferred = slices.Delete(w.blocked.deferred, 0, 1)
		if s := w.s; s.pause.Until.Load() == 0 {
			w.serveOne(d)
			w.appendEffects()
		} else { // it has begun since the key became ready
			s.tasks.Go(func() {
				if <-s.pause.Ends(); !s.ending() {
					s.pool.use(func(o *worker) {
						o.blocked.deferred = append(o.blocked.deferred, d)
						o.serveDeferred(nil)
					})
				}
			})
		}
		w.s.ks.UnlockMany(d.b.slots)
	}
}

// serveOne serves one client with all its slots locked, and then those behind it.
func (w *worker) serveOne(d deferredWait) {
	w.cx.Now = w.unixMillis()
	next := 0
	if p := w.s.ks.Part(d.key.DB, d.key.Slot); !w.tryAgain(d.b) && p.WaitingAt(d.key.Key, d.place) == keyspace.Blocked(d.b) {
		next = d.place + 1 // else others have gone meanwhile, and who waits still is tried once more
	}
	w.serveKey(d.key, next)
	w.serveReady()
}

func (w *worker) tryLockAll(set []slots.Slot) bool {
	for i, s := range set {
		if !w.s.ks.TryLock(s) {
			w.s.ks.UnlockMany(set[:i])
			return false
		}
	}
	return true
}

// handOver lets a pooled worker serve the deferred clients; the reply of the
// command that made their keys ready leaves afterwards.
func (w *worker) handOver(c *conn) {
	w.afterReply(c, w.mark)
	w.ownPushes()
	reply := slices.Clone(w.w.Buf[w.mark:])
	w.w.Buf = w.w.Buf[:w.mark]
	work := w.blocked.deferred
	w.blocked.deferred = nil
	c.frozen = c.view(w.s)
	c.park(parkOffload)
	w.s.tasks.Go(func() {
		w.s.pool.use(func(o *worker) {
			o.blocked.deferred = work
			o.serveDeferred(c)
		})
		c.owner.post(message{kind: messageReplies, c: c, data: reply})
	})
}

// serveUnlocked serves the clients that wait for what a command changed that
// holds no locks when it ends. w is a pooled worker.
func (w *worker) serveUnlocked(c *conn) {
	ready := w.cx.Ready
	if len(ready) == 0 {
		return
	}
	w.cx.Ready = nil
	for _, r := range ready {
		w.x.LockSlot(r.Slot)
		w.serveKey(r, 0)
		w.serveReady()
		w.appendEffects()
		w.s.ks.Unlock(r.Slot)
	}
	w.serveDeferred(c)
}

// keyRemoved is for those who remove a key without being a command: waiting
// clients that want to know are served by a goroutine.
func (s *Server) keyRemoved(db int, slot slots.Slot, key []byte) {
	p := s.ks.Part(db, slot)
	if !p.AwaitsRemoval(key) {
		return
	}
	r := core.ReadyKey{DB: db, Slot: slot, Hash: s.ks.Hash(key), Key: string(key)}
	s.pool.goUse(func(w *worker) {
		w.cx.Ready = append(w.cx.Ready, r)
		w.serveUnlocked(nil)
	})
}
