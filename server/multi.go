package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// watchState is what WATCH remembers. The watcher is registered with the
// partition of every key.
type watchState struct {
	w     *keyspace.Watcher
	keys  []watchedKey
	bytes int // memory of the keys, estimated
}

type watchedKey struct {
	name []byte
	db   int
	slot slots.Slot
	hash uint64
}

// watchAhead is how many keys ahead a loop over watched keys prefetches.
const watchAhead = 8

// key returns a key for a loop that holds the locks of all keys' slots.
func (ws *watchState) key(ks *keyspace.Keyspace, i int) *watchedKey {
	if i+2*watchAhead < len(ws.keys) {
		far, near := &ws.keys[i+2*watchAhead], &ws.keys[i+watchAhead]
		ks.WarmSlot(far.db, far.slot)
		ks.Part(near.db, near.slot).WarmWatches()
	}
	return &ws.keys[i]
}

func (s *Server) handleMulti(x *core.Ctx) {
	c := connOf(x)
	if c.Has(core.ClientMulti) {
		x.W.Error(resp.ErrNestedMulti)
		return
	}
	c.Flags, c.queueDB = c.Flags|core.ClientMulti, c.DB
	x.W.OK()
}

func (s *Server) handleDiscard(x *core.Ctx) {
	c := connOf(x)
	if !c.Has(core.ClientMulti) {
		x.W.Error(resp.ErrDiscardNoMulti)
		return
	}
	if w, ok := x.Owner.(*worker); ok && c.queue != nil {
		w.spare.reuseQueueBuffer(c.queue)
	}
	s.resetTransaction(c)
	x.W.OK()
}

// resetTransaction leaves MULTI and forgets the watched keys; their slots are
// locked.
func (s *Server) resetTransaction(c *conn) {
	c.dropQueue()
	c.Flags &^= core.ClientMulti | core.ClientDirtyExec
	s.unwatch(c)
}

// discard is resetTransaction for a transaction that cannot run here any
// more. No slot is locked, so the watches go to the janitor.
func (w *worker) discard(c *conn) {
	c.dropQueue()
	c.Flags &^= core.ClientMulti | core.ClientDirtyExec
	w.s.abandonWatches(c)
}

func (s *Server) handleWatch(x *core.Ctx) {
	c := connOf(x)
	if c.Has(core.ClientMulti) {
		x.W.Error(resp.ErrWatchInMulti)
		return
	}
	if c.watch.w == nil {
		c.watch.w = new(keyspace.Watcher)
		s.counters.WatchingClients.Add(1)
	}
	c.watch.keys = slices.Grow(c.watch.keys, len(x.Keys))
	for i := range x.Keys {
		if i+watchAhead < len(x.Keys) {
			x.Keys[i+watchAhead].Part.WarmPart()
		}
		k := &x.Keys[i]
		e := k.Part.Find(k.Hash, k.Bytes)
		if name, added := k.Part.WatchOnce(k.Bytes, c.watch.w, e.Exists() && e.HasExpire() && e.ExpireAt() < x.Now); added {
			c.watch.keys = append(c.watch.keys, watchedKey{name: name, db: k.DB, slot: k.Slot, hash: k.Hash})
			c.watch.bytes += watchedBytes + 2*len(name)
		}
	}
	x.W.OK()
}

// unwatch forgets the watched keys; their slots are locked.
func (s *Server) unwatch(c *conn) {
	for i := range c.watch.keys {
		k := c.watch.key(s.ks, i)
		s.ks.Unwatch(k.db, k.slot, k.hash, k.name, c.watch.w)
	}
	s.forgetWatch(c)
}

// forgetWatch ends the watching of a connection, registered or not.
func (s *Server) forgetWatch(c *conn) {
	if c.watch.w != nil {
		s.counters.WatchingClients.Add(-1)
	}
	c.watch = watchState{}
}

// abandonWatches forgets the watched keys of a connection that holds no lock:
// the janitor, which may sleep, unregisters them.
func (s *Server) abandonWatches(c *conn) {
	if len(c.watch.keys) > 0 {
		s.janitor.put(chore{watch: c.watch})
	}
	s.forgetWatch(c)
}

// touched reports whether a watched key has changed since WATCH; a key that
// expired in between counts, one that had expired before does not.
func (s *Server) touched(c *conn, now int64) bool {
	if c.watch.w == nil {
		return false
	}
	if c.watch.w.Dirty() {
		return true
	}
	for i := range c.watch.keys {
		k := c.watch.key(s.ks, i)
		p := s.ks.Part(k.db, k.slot)
		if e := p.Find(k.hash, k.name); e.Exists() && e.HasExpire() && e.ExpireAt() < now && !p.WatchedExpired(k.name, c.watch.w) {
			return true
		}
	}
	return false
}

const execAborted = "EXECABORT Transaction discarded because of: "

// exec admits and runs the queued commands atomically. The worker holds the locks of all their slots, or the global
// lock. All commands see the same time.
func (w *worker) exec(c *conn) {
	if usage := w.s.env.Usage.Load(); usage != nil && len(w.slots) > 0 && w.slots[0] < crossSlotLock {
		w.chargeExec(usage, w.slots[0], len(c.multi))
	}
	switch {
	case !c.Has(core.ClientMulti):
		w.w.Error(resp.ErrExecNoMulti)
		return
	case c.Has(core.ClientDirtyExec):
		w.s.resetTransaction(c)
		w.w.Error(resp.ErrExecAbort)
		return
	case w.s.touched(c, w.cx.Now):
		w.repl.needs.noteWatched(w.s.repl.Commits, c.watch.keys)
		w.s.resetTransaction(c)
		w.w.NullArray()
		return
	}
	cmds, buffer := c.multi, c.queue
	memory := execMemory{owner: c.scope.quota.Tenant(), size: c.multiSz}
	large := memory.size >= tenant.SmallWork
	w.s.resetTransaction(c)
	if memory.owner != nil && !memory.reserve(&w.cx, cmds, c.proxy.lentBytes()) {
		w.w.Error(execAborted + tenant.ErrMemory.Error())
		return
	}
	if large {
		memory.garbage = c.proxy.freeLent()
	}
	if buffer != nil && w.scripts.unit.c == nil { // a script unit locks its slots in its own way
		w.prefetchQueued(buffer)
		defer w.spare.reuseQueueBuffer(buffer)
	}
	if w.scripts.unit.c != nil {
		defer w.releaseBus()
	} else if changesCluster(&w.s.env, cmds) {
		defer w.s.env.Cluster.Hold()()
	}
	w.enterExec(&c.Client)
	w.execSetsReplyMode = slices.ContainsFunc(cmds, isClientReply)
	w.w.Array(len(cmds))
	began, execArgs := w.last, w.cx.Args
	for i := range cmds {
		// The slots of its keys may depend on the database.
		if planned := cmds[i].db; planned != c.DB && (w.s.env.Pinning > 0 || slots.TenantOf(planned) != slots.TenantOf(c.DB)) {
			w.w.Error(core.ErrSelectFailed)
			continue
		}
		if refusal := w.admit(c, cmds[i].spec, cmds[i].args, fromExec); refusal != "" {
			w.w.Error(refusal)
			w.countError(refusal)
			continue
		}
		w.bindQueued(&c.Client, &cmds[i])
		if memory.owner != nil && w.l != nil && i > 0 && (w.last-began > longCommand || w.isLong(c, cmds[i].spec)) {
			// queuedCost could not see the values that the earlier commands have stored.
			w.scripts.unit.budget.watch(&c.scope, w.last)
			w.x.Pin()
			w.l.handOff(c, execArgs)
		}
		if w.scripts.unit.c != nil {
			w.execInUnit(c, cmds[i].spec)
		} else {
			w.runTimed(c, cmds[i].spec)
		}
		w.w.Proto = c.Proto // HELLO may have changed it
		if large {
			memory.ran(&cmds[i])
		}
	}
	memory.charge.Release()
	c.Flags &^= core.ClientInExec
	w.w.LastError, w.execSetsReplyMode = "", false
	c.lastCmd = w.s.specs.exec
}

// changesCluster reports whether a transaction has commands for the machine of
// the cluster: what other nodes say must not come between DELSLOTS and ADDSLOTS.
func changesCluster(env *core.Env, cmds []queued) bool {
	return env.Cluster != nil && slices.ContainsFunc(cmds, func(q queued) bool { return callsBus(q.spec) })
}

func callsBus(spec *core.Spec) bool { return spec.Blocks && rootName(spec) == "cluster" }

// appendTransactionSlots adds the slots of the watched keys and, if queued is
// set, of the queued commands.
func (c *conn) appendTransactionSlots(env *core.Env, set []slots.Slot, queuedToo bool) []slots.Slot {
	for i := range c.watch.keys {
		set = append(set, c.watch.keys[i].slot)
	}
	if !queuedToo {
		return set
	}
	if !slices.ContainsFunc(c.multi, func(q queued) bool { return q.key == nil }) {
		for i := range c.multi {
			set = append(set, c.multi[i].key.Slot)
		}
		return set
	}
	return c.appendQueuedSlots(env, set)
}

// appendQueuedSlots adds the slots of the keys, shard channels and pinned databases of all queued commands.
func (c *conn) appendQueuedSlots(env *core.Env, set []slots.Slot) []slots.Slot {
	db := c.DB
	for _, q := range c.multi {
		set, db = q.spec.AppendSlots(set, env, &c.Client, q.args, db), env.DBAfter(&c.Client, q.spec, q.args, db)
	}
	return set
}

// queuedNeedsGate reports whether the transaction has a command that visits
// more than the slots of its keys, or that waits: it runs under the gate then.
func (c *conn) queuedNeedsGate(env *core.Env) bool {
	for i := range c.multi {
		q := &c.multi[i]
		if q.spec.LockFor(env, q.args) != core.LockKeys || q.spec.Blocks {
			return true
		}
	}
	return false
}

// queuedCost estimates the transaction, in nanoseconds, but stops above longCommand.
func (w *worker) queuedCost(c *conn) (sum int64) {
	const perCommand = 500 // also for those without a Cost
	sum = perCommand*int64(len(c.multi)) + int64(c.multiSz)
	args, db := w.cx.Args, c.DB
	for _, q := range c.multi {
		if sum > longCommand {
			break
		}
		db = w.cx.Env.DBAfter(&c.Client, q.spec, q.args, db)
		if q.spec.Cost != nil {
			w.cx.Bind(q.spec, q.args, db)
			w.cx.BindParts()
			sum += estimate(&w.cx, q.spec)
		}
	}
	w.cx.Bind(w.s.specs.exec, args, c.DB)
	return sum
}
