package server

import (
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/isolation"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// This file has the details of the lock stage: which locks a command needs, and which worker runs it.

// longCommand is the estimated duration, in ns, above which a command is offloaded.
const longCommand = int64(time.Millisecond)

// manyArgs is the number of arguments above which a command without Spec.Cost is offloaded.
const manyArgs = 5000

// fewKeys is the most keys of a command that are prefetched before its cost is estimated.
const fewKeys = 4

// collectSlots sets w.slots to the slots to lock, sorted and without duplicates. A command that will
// fail with CROSSSLOT needs none.
func (w *worker) collectSlots(c *conn, spec *core.Spec) {
	set := w.slots[:0]
	if spec.Blocks { // its handler takes the locks, and releases them while it waits
		w.slots = set
		return
	}
	routed := w.s.table.Load() != nil
	if !routed && (spec.Is(core.PubSub) || queues(&c.Client, spec)) {
		w.slots = set // only routing needs the slots of channels and of a command that is being queued
		return
	}
	for i := range w.cx.Keys {
		s := w.cx.Keys[i].Slot
		if i > 0 && s == set[0] {
			continue
		}
		if i > 0 && routed {
			w.slots = set[:0]
			return
		}
		set = append(set, s)
	}
	if len(c.watch.keys)+len(c.multi) > 0 && (spec.Is(core.Immediate) && spec.Name != "watch" && spec.Name != "multi" || spec == w.s.specs.unwatch) {
		set = c.appendTransactionSlots(w.cx.Env, set, spec == w.s.specs.exec)
	}
	if len(set) > 1 {
		set = slots.Sorted(set)
	}
	w.slots = set
}

// lockOrQueue locks w.slots for an event loop, which never sleeps. If it returns false, waiter resumes the connection later.
func (w *worker) lockOrQueue(waiter *keyspace.Waiter) bool {
	switch len(w.slots) {
	case 0:
		return true
	case 1:
		return w.s.ks.LockOrWait(w.slots[0], waiter)
	}
	return w.s.ks.LockManyOrWait(w.slots, waiter)
}

// unlock appends the collected effects to the replication stream, and then releases the locks of w.slots.
func (w *worker) unlock() {
	w.appendEffects()
	switch len(w.slots) {
	case 0:
	case 1:
		w.s.ks.Unlock(w.slots[0])
	default:
		w.s.ks.UnlockMany(w.slots)
	}
}

// placeSpecial handles the commands that may need more than the locks of their keys. It returns
// the command that place should run or queue, or nil and a verdict if it has dealt with it.
func (w *worker) placeSpecial(c *conn, spec *core.Spec, args [][]byte) (*core.Spec, verdict) {
	queueing := queues(&c.Client, spec)
	if spec.Blocks || spec.Lock == core.LockGate {
		if shared := w.s.routes.Shared(&c.Client, spec, args); shared != nil && queueing {
			w.reject(c, spec, resp.ErrNotInMulti)
			return nil, finished
		} else if shared != nil {
			spec = shared
		}
	}
	if !queueing {
		if w.s.bus != nil && !w.pubsub.interested && (spec.Is(core.PubSub) || spec == w.s.specs.exec) {
			if want := c.wants(spec); want != 0 {
				return nil, w.placeSubscriber(c, spec, args, want)
			}
		}
		if runsScript(spec) || spec == w.s.specs.exec && c.queuedAny(runsScript) {
			return nil, w.placeScripts(c, spec, args)
		}
		if spec.LockFor(w.cx.Env, args) == core.LockGate || spec == w.s.specs.exec && c.queuedNeedsGate(w.cx.Env) {
			return nil, w.placeExclusive(c, spec)
		}
		// A command that visits many slots may have to sleep on a lock.
		if (spec.Blocks || spec.Lock == core.LockScan) && w.l != nil && !spec.Tries {
			w.offload(c, args)
			return nil, finished
		}
	} else if runsScript(spec) {
		if w.compilesSlowly(&c.scope, spec, args) {
			return nil, w.placeLong(c, spec, args)
		}
		program, _ := w.s.scripting.findProgram(&c.scope, spec, args[1]) // EXEC reports errors
		spec = w.s.scripting.specFor(spec, program)
	} else if c.scope.queuedForm != nil {
		queued := c.scope.queuedForm(w.cx.Env, spec, args)
		if queued == nil {
			w.reject(c, spec, resp.ErrNotInMulti)
		}
		spec = queued
	}
	return spec, finished
}

// runScan runs a command that locks slots by itself, on a pooled worker. It may give up waiting for a busy script.
func (w *worker) runScan(c *conn, spec *core.Spec) {
	mark := len(w.w.Buf)
	w.x.Interrupt = c.scope.busySignal(spec)
	w.runTimed(c, spec)
	w.x.Interrupt = nil
	if w.cx.GaveUp {
		w.cx.GaveUp, w.w.Buf = false, w.w.Buf[:mark]
		w.reject(c, spec, c.scope.busyReply())
	}
	w.serveUnlocked(c)
}

// placeExclusive runs a command under the global lock. While a long command runs, a loop
// parks the connection instead of waiting for the lock.
func (w *worker) placeExclusive(c *conn, spec *core.Spec) (v verdict) {
	if w.cx.FlushesKeyByKey() {
		defer w.s.ks.BeginPartialFlush(slots.TenantOf(c.DB))()
		if v, stopped := w.flushSlots(c, spec); stopped {
			return v
		}
	}
	w.slots = w.slots[:0]
	run := func() {
		w.cx.Now = w.unixMillis()
		v = w.runLocked(c, spec)
		w.saveIfFlushed()
	}
	if w.l == nil {
		w.exclusive(run)
	} else if !w.x.TryExclusive(func() { w.underGate(run); w.appendEffects() }) {
		c.park(parkGate)
		w.s.resumeAfterPins(w.l, c)
		return setAside
	}
	w.serveDeferred(c)
	return v
}

// flushSlots does the slow part of a tenant's flush before the global lock is taken, with one slot locked at a time.
func (w *worker) flushSlots(c *conn, spec *core.Spec) (v verdict, stopped bool) {
	if w.l != nil {
		w.offload(c, w.cx.Args)
		return finished, true
	}
	began := time.Now()
	dirty := w.meter.keys.Dirty
	w.s.repl.archive.Flushing()
	for s := slots.Slot(0); s < slots.Count && !stopped; s++ {
		w.x.Pin()
		w.x.LockSlot(s)
		w.slots = append(w.slots[:0], s)
		w.tick()
		w.cx.Now = w.unixMillis()
		v, stopped = w.route(c, spec)
		if !stopped {
			w.cx.Effects.Begin(w.propagates())
			w.cx.FlushTenantSlot(s)
			w.cx.Effects.EndUnit()
		}
		w.unlock()
		w.x.Unpin()
		w.x.Yield()
	}
	w.invalidateFlushed(c) // the rest of the command may be refused
	if w.meter.keys.Dirty != dirty {
		w.s.obs.changes.PartialFlush(&w.cx, began)
	}
	return v, stopped
}

// resumeAfterPins resumes a parked connection when no long command runs. New ones are
// held back until its loop has tried again.
func (s *Server) resumeAfterPins(l *loop, c *conn) {
	s.tasks.Go(func() {
		s.ks.AfterPins(func() bool {
			c.wake(parkGate)
			s.onLoop(nil, l, func() {})
			return true
		})
	})
}

// mustPrepareLong reports whether a long command could not just run here: a loop has to
// offload it, and a pooled worker has to pin itself first. Commands that scan or block
// let the global lock through by themselves.
func (w *worker) mustPrepareLong(client *scope, spec *core.Spec) bool {
	return !w.inGate && (w.l != nil || !client.replays && !w.x.Pinned() && spec.Lock == core.LockKeys && !spec.Blocks)
}

// hasHugeTransaction reports whether even finding the slots of a tenant's transaction is long. A paused one waits on its loop.
func (c *conn) hasHugeTransaction(now int64) bool {
	return c.multiSz+c.watch.bytes >= tenant.SmallWork && c.scope.quota.Joined() && c.s.pause.Until.Load() <= now
}

// isLong estimates whether the bound command would occupy an event loop for too long.
func (w *worker) isLong(c *conn, spec *core.Spec) bool {
	if spec == w.s.specs.exec {
		return c.scope.runsLong() || w.queuedCost(c) > longCommand
	}
	if w.l == nil && c.scope.quota.Joined() && lengthOf(w.cx.Args) >= largeRequest {
		return true
	}
	if spec.Cost != nil {
		w.cx.BindParts()
		if locked := needsOnlyKeys(spec) && !spec.Is(core.PubSub); locked && len(w.cx.Keys) <= fewKeys {
			core.PrefetchKeys(w.cx.Keys) // the estimate would wait for one after the other
		}
	}
	return costsTooMuch(&w.cx, spec, &c.scope)
}

// costsTooMuch is isLong for a single command with bound partitions. A value for a forwarded client is always copied.
func costsTooMuch(x *core.Ctx, spec *core.Spec, client *scope) bool {
	if t := client.quota.Tenant(); t != nil && isolation.UsesLargeElement(x, t) {
		return true
	}
	if spec.Cost == nil {
		return len(x.Args) > manyArgs || client.forwarded && x.CopyCost() > longCommand
	}
	return estimate(x, spec) > longCommand
}

// estimate calls Spec.Cost without the buffered replies. An estimate that parses the command may write an error and
// then restore the Writer, which must not bring back a buffer that has been outgrown and is about to be reused.
func estimate(x *core.Ctx, spec *core.Spec) int64 {
	replies := x.W.Buf
	x.W.Buf = nil
	cost := spec.Cost(x)
	x.W.Buf = replies
	return cost
}

// placeLong runs a command that runLocked has found too long.
func (w *worker) placeLong(c *conn, spec *core.Spec, args [][]byte) verdict {
	if w.l != nil {
		w.offloadLong(c, args)
		return finished
	}
	budget := c.scope.scriptBudget()
	if !w.s.scripting.pin(w.s.ks, w.x, budget, c.scope.busySignal(spec)) {
		w.reject(c, spec, c.scope.busyReply())
		return finished
	}
	budget.begin(w)
	defer budget.end()
	defer w.x.Unpin()
	return w.place(c, spec, args)
}
