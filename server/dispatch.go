package server

import (
	"slices"
	"strings"
	"time"

	"clusternode/command"
	"clusternode/keyspace"
	"clusternode/resp"
	"clusternode/slots"
)

// verdict is the outcome of an attempt to run a command.
type verdict uint8

const (
	// finished means that the command was answered, queued, or passed to a pooled worker.
	finished verdict = iota
	// setAside means that the command has not started. It runs again when the connection resumes.
	setAside
	// tooLong means that the command has not started, and is too slow for an event loop.
	tooLong
)

// longCommand is the estimated duration, in ns, above which a command is offloaded.
const longCommand = int64(time.Millisecond)

// manyArgs is the number of arguments above which a command without Spec.Cost is offloaded.
const manyArgs = 5000

// execute looks up, checks and runs one command. The checks have the same order as in Redis' processCommand.
func (w *worker) execute(c *conn, args [][]byte) verdict {
	spec := w.s.env.Table.Lookup(args[0])
	if spec == nil {
		spec = w.s.env.Table.LookupReplicated(&c.Client, args)
	}
	if spec == nil {
		if !w.control(c, args) && !w.dropHTTP(c, args[0]) {
			w.reject(c, nil, resp.UnknownCommand(args))
		}
		return finished
	}
	if len(spec.Subs) > 0 && len(args) > 1 {
		sub := spec.Sub(args[1])
		if sub == nil {
			w.reject(c, nil, resp.UnknownSubcommand(args[1], string(args[0])))
			return finished
		}
		spec = sub
	}
	if !spec.ArityOK(len(args)) {
		w.reject(c, spec, resp.WrongArity(spec.FullName()))
		return finished
	}
	if text := w.refusal(c, spec, args); text != "" {
		w.reject(c, spec, text)
		return finished
	}
	if u := c.restricted(); u != nil && w.forbids(c, u, spec, args) {
		return finished
	}
	db := c.DB
	if c.Has(command.ClientMulti) && spec.Is(command.Immediate) {
		w.tick() // queuing does not read the clock, and must not count toward this command's duration
	} else if c.Has(command.ClientMulti) {
		db = c.queueDB
	}
	spec = spec.Variant(&w.s.env, &c.Client, db)
	w.cx.C = &c.Client
	w.cx.Now = w.unixMillis()
	if !w.cx.Bind(spec, args, db) {
		w.cx.Keys = w.cx.Keys[:0] // the handler reports the error, as in Redis
	}
	if c.Has(command.ClientProxied) && (spec.Cats&command.CatScripting != 0 || spec == w.s.specs.exec) {
		return w.placeProxiedScripts(c, spec, args)
	}
	return w.place(c, spec, args)
}

// refusal makes the checks that do not depend on keys. It returns the error for a well-formed command
// that may not run, or "".
func (w *worker) refusal(c *conn, spec *command.Spec, args [][]byte) string {
	const special = command.Protected | command.NoMulti
	if spec.Flags&special == 0 && c.Flags&(command.ClientAuthenticated|command.ClientProxied) == command.ClientAuthenticated {
		return ""
	}
	if c.Has(command.ClientSkipping) {
		return "skipped" // reject sends a frame instead
	}
	if spec.Is(command.Protected) && !c.Has(command.ClientProxied) && !w.s.protectedAllowed(c, spec) {
		return resp.ProtectedCommand(strings.ToUpper(rootName(spec)), "enable-"+rootName(spec)+"-command")
	}
	if c.certificateWaits && !spec.Is(command.NoAuth) && !w.s.applyCertificate(c) {
		return command.ErrUsersUnconfirmed
	}
	if !c.Has(command.ClientAuthenticated) && !spec.Is(command.NoAuth) && w.s.PasswordRequired() {
		if spec.Name == "ping" && denial(w.s.denials.Load())&denyStalled != 0 { // health checks have no password
			return errStalled
		}
		return resp.ErrNoAuth
	}
	if spec.Is(command.NoMulti) && c.Has(command.ClientMulti) {
		return resp.ErrNotInMulti
	}
	return w.proxyRefusal(c, spec, args)
}

func rootName(spec *command.Spec) string {
	if p := spec.Parent(); p != nil {
		return p.Name
	}
	return spec.Name
}

// reject sends an error for a command that did not run. An open transaction will then fail at EXEC.
// Rejecting EXEC itself discards the transaction.
func (w *worker) reject(c *conn, spec *command.Spec, text string) {
	if w.framed(c, spec, text) {
		return
	}
	if spec != nil {
		w.meter.perCmd[spec.ID()].rejected++
	}
	c.lastCmd = spec
	switch {
	case spec != nil && spec == w.s.specs.exec:
		w.discard(c)
		text = "EXECABORT Transaction discarded because of: " + strings.TrimPrefix(text, "ERR ")
	case c.Has(command.ClientMulti):
		c.Flags |= command.ClientDirtyExec
	}
	w.w.Error(text)
	w.countError(text)
	w.tick()
}

// place decides where the command runs, and runs it: on this worker with its slots locked, on this
// worker under the global lock, or on a pooled worker.
func (w *worker) place(c *conn, spec *command.Spec, args [][]byte) verdict {
	if w.inGate {
		return w.checked(c, spec)
	}
	if (w.s.scriptBusy() || w.s.scripting.tenantBusy(&c.Client)) && w.answerBusy(c, spec, args) {
		return finished
	}
	if t := limitedTenant(&c.Client, c.queueDB); t != 0 {
		w.makeTenantRoom(&c.Client, t, 0)
	} else {
		w.makeRoom(0)
	}
	// This must cover every case of placeSpecial. Most commands avoid that call.
	mayWait := spec.Blocks || spec.Lock == command.LockScan || spec.Is(command.PubSub)
	runsOthers := spec == w.s.specs.exec || runsScript(spec)
	mayNeedGate := spec.Lock == command.LockGate || spec.Roams != nil
	if mayWait || runsOthers || mayNeedGate {
		var v verdict
		if spec, v = w.placeSpecial(c, spec, args); spec == nil {
			return v
		}
	}
	w.collectSlots(c, spec)
	for complete := false; !complete; {
		if v, locked := w.lockFor(c, spec); !locked {
			return v
		}
		if spec.Links == nil || c.Has(command.ClientMulti) || !spec.LocksLinks(w.cx.Env, args) {
			break
		}
		w.slots, complete = lockLinked(&w.cx, w.slots)
	}
	if runsOthers && spec == w.s.specs.exec && mayLockLinks(&w.cx, c.multi) {
		w.s.ks.UnlockMany(w.slots) // not unlock, with which a replica would count the transaction as applied
		w.x.Unpin()                // after placeLong; a unit pins itself
		return w.placeScripts(c, spec, args)
	}
	v := w.checked(c, spec)
	w.unlock()
	if v == tooLong {
		return w.placeLong(c, spec, args)
	}
	if len(w.blocked.deferred) > 0 {
		w.serveDeferred(c)
	}
	return v
}

// placeSpecial handles the commands that may need more than the locks of their keys. It returns
// the command that place should run or queue, or nil and a verdict if it has dealt with it.
func (w *worker) placeSpecial(c *conn, spec *command.Spec, args [][]byte) (*command.Spec, verdict) {
	queueing := c.Has(command.ClientMulti) && !spec.Is(command.Immediate)
	if spec.Blocks || spec.Lock == command.LockGate {
		if shared := w.s.routes.Shared(&c.Client, spec, args); shared != nil && queueing {
			w.reject(c, spec, resp.ErrNotInMulti)
			return nil, finished
		} else if shared != nil {
			spec = shared
		}
	}
	if !queueing {
		if w.s.bus != nil && !w.pubsub.interested && (spec.Is(command.PubSub) || spec == w.s.specs.exec) {
			if want := c.wants(spec); want != 0 {
				return nil, w.placeSubscriber(c, spec, args, want)
			}
		}
		if runsScript(spec) || spec == w.s.specs.exec && c.queuedAny(runsScript) {
			return nil, w.placeScripts(c, spec, args)
		}
		if spec.LockFor(w.cx.Env, args) == command.LockGate || spec == w.s.specs.exec && c.queuedNeedsGate(w.cx.Env) {
			return nil, w.placeExclusive(c, spec)
		}
		// A command that visits many slots may have to sleep on a lock.
		if (spec.Blocks || spec.Lock == command.LockScan) && w.l != nil && !spec.Tries {
			w.offload(c, args)
			return nil, finished
		}
	} else if runsScript(spec) {
		if w.compilesSlowly(spec, args) {
			return nil, w.placeLong(c, spec, args)
		}
		program, _ := w.s.scripting.findProgram(&c.Client, spec, args[1]) // EXEC reports errors
		spec = w.s.scripting.specFor(spec, program)
	}
	return spec, finished
}

// lockFor takes the locks of w.slots for a client's command. If it fails, it has parked the connection
// or replied BUSY.
func (w *worker) lockFor(c *conn, spec *command.Spec) (v verdict, locked bool) {
	if w.l == nil {
		if !w.x.LockSlotsUnless(w.slots, w.busySignal(spec)) {
			return w.rejectBusy(c, spec), false
		}
		w.tick() // it may have waited for the locks
		w.cx.Now = w.unixMillis()
	} else if !w.lock(c) {
		w.meter.stats.parked++
		c.parked = parkSlot
		return setAside, false
	}
	return finished, true
}

// collectSlots sets w.slots to the slots to lock, sorted and without duplicates. A command that will
// fail with CROSSSLOT needs none.
func (w *worker) collectSlots(c *conn, spec *command.Spec) {
	set := w.slots[:0]
	if spec.Blocks { // its handler takes the locks, and releases them while it waits
		w.slots = set
		return
	}
	routed := w.s.table.Load() != nil
	if !routed && (spec.Is(command.PubSub) || c.Has(command.ClientMulti) && !spec.Is(command.Immediate)) {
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
	if len(c.watch.keys)+len(c.multi) > 0 && (spec.Is(command.Immediate) && spec.Name != "watch" && spec.Name != "multi" || spec == w.s.specs.unwatch) {
		set = c.appendTransactionSlots(w.cx.Env, set, spec == w.s.specs.exec)
	}
	if len(set) > 1 {
		set = slots.Sorted(set)
	}
	w.slots = set
}

// checked runs or queues the command, unless refused stops it. The worker holds the command's slot
// locks or the global lock.
func (w *worker) checked(c *conn, spec *command.Spec) verdict {
	if v, decided := w.refused(c, spec); decided {
		return v
	}
	switch {
	case c.Has(command.ClientMulti) && !spec.Is(command.Immediate):
		w.enqueue(c, spec, w.cx.Args)
	case w.mustPrepareLong(spec) && w.isLong(c, spec):
		return tooLong
	case spec.Tries && w.l != nil && !w.inGate:
		mark := len(w.w.Buf)
		w.call(c, spec)
		if w.cx.GaveUp {
			w.cx.GaveUp, w.w.Buf = false, w.w.Buf[:mark]
			return tooLong
		}
	case spec.Blocks && !w.inGate:
		w.callOutside(c, func() { w.call(c, spec) })
	case spec.Lock == command.LockScan && !w.inGate:
		w.call(c, spec)
		w.serveUnlocked(c)
	default:
		w.call(c, spec)
		if len(w.cx.Ready) > 0 {
			w.serveReady()
		}
	}
	return finished
}

// refused makes the checks that need the locks: routing, the node's state, and pauses. If decided is
// true, the command does not run now.
func (w *worker) refused(c *conn, spec *command.Spec) (v verdict, decided bool) {
	if w.repl.applies {
		c.lastCmd = spec
		if w.repl.primary.Over() { // replication stopped while the worker waited for a slot
			w.repl.primary.Ran = w.repl.primary.Done
			return setAside, true
		}
		return finished, false
	}
	w.lease.fenced = !w.leases() // read the lease first, because its table is published before it
	if t := w.s.table.Load(); t != nil {
		w.routed = t
		if text := w.route(c, spec, t); text != "" {
			if w.s.slotMoves.holds.Promoting.Load() || w.s.table.Load() != t { // the order matters; see bus.apply
				return w.awaitHolds(c, spec)
			}
			w.redirect(c, spec, text)
			return finished, true
		}
	} else if c.Has(command.ClientRedirects) {
		if text := w.primaryRedirect(c, spec); text != "" {
			w.redirect(c, spec, text)
			return finished, true
		}
	}
	if denied := denial(w.s.denials.Load()); denied != 0 || w.memory.oom || c.Has(command.ClientPubSub) {
		if text := w.stateRefusal(c, spec, denied); text != "" {
			w.reject(c, spec, text)
			return finished, true
		}
	}
	if c.Flags&(command.ClientMonitor|command.ClientReplica) != 0 {
		if !monitorMay(spec) {
			w.reject(c, spec, errMonitorKeys)
			return finished, true
		}
	} else if w.s.pause.holds(w.cx.Now, spec, c) {
		c.lastCmd = spec
		if c.parked != parkOffload { // a pooled worker waits for the end of the pause itself
			w.s.pause.add(c)
		}
		return setAside, true
	} else if w.holdsSlot(c, spec) {
		return w.awaitHolds(c, spec)
	}
	c.lastCmd = spec
	return finished, false
}

// stateRefusal returns the error for a command that maxmemory, the node's state or subscriber
// mode forbids, or "". The order of the checks is that of Redis.
func (w *worker) stateRefusal(c *conn, spec *command.Spec, denied denial) string {
	if w.memory.oom && w.growsMemory(c, spec) {
		return resp.ErrOOM
	}
	if denied != 0 {
		if text := w.deniesWrites(c, spec, denied); text != "" {
			return text
		}
	}
	if c.Has(command.ClientPubSub) && c.Proto == 2 && !c.subscriberMay(spec) {
		return resp.SubscriberMode(spec.FullName())
	}
	if denied != 0 {
		return w.deniesData(c, spec, denied)
	}
	return ""
}

// isLong estimates whether the command would occupy an event loop for too long.
func (w *worker) isLong(c *conn, spec *command.Spec) bool {
	if spec == w.s.specs.exec {
		return w.queuedCost(c) > longCommand
	}
	if spec.Cost == nil {
		return len(w.cx.Args) > manyArgs || c.Has(command.ClientProxied) && w.cx.CopyCost() > longCommand
	}
	w.cx.BindParts()
	return spec.Cost(&w.cx) > longCommand
}

// call runs the handler and records its duration. The worker holds the locks that the command needs.
func (w *worker) call(c *conn, spec *command.Spec) {
	began, args, before := w.last, w.cx.Args, w.replyBytes() // EXEC replaces w.cx.Args
	over := w.invoke(c, spec, args)
	nanos := w.tick() - began
	w.meter.perCmd[spec.ID()].nanos += nanos
	w.meter.stats.commandNanos += nanos
	if u := w.s.env.Usage.Load(); u != nil && spec != w.s.specs.exec && over {
		w.chargeTime(u, nanos)
	}
	if w.s.obs.hotkeys.Active() {
		w.noteKeyUsage(spec, args, nanos, w.replyBytes()-before)
	}
	if over {
		w.observe(c, spec, args, nanos)
	}
}

// invoke is call without the timing. It returns false if the command has blocked, or has given up in
// order to be offloaded.
func (w *worker) invoke(c *conn, spec *command.Spec, args [][]byte) (over bool) {
	w.cx.BindParts()
	return w.invokeBound(c, spec, args)
}

// invokeBound is invoke for keys whose partitions are already resolved; see runBatch.
func (w *worker) invokeBound(c *conn, spec *command.Spec, args [][]byte) (over bool) {
	w.cx.Locker = w.locker
	if w.inGate || w.scripts.unit.allSlots {
		w.cx.Locker = keyspace.NoLock
	}
	w.w.LastError = ""
	usage, before := w.s.env.Usage.Load(), w.replyBytes()
	if usage != nil && spec == w.s.specs.exec && len(w.slots) > 0 && w.slots[0] < crossSlotLock {
		w.chargeExec(usage, w.slots[0], len(c.multi))
	}
	hits, misses := w.meter.keys.Hits, w.meter.keys.Misses
	if w.s.obs.monitors.any() {
		given := slices.Clone(args) // the handler may replace arguments
		w.runHandler(&c.Client, spec, args)
		// The slots are still locked, so monitors see the commands of a slot in order.
		if !w.cx.GaveUp && !spec.Is(command.SkipMonitor|command.Admin) {
			w.feedMonitors(c, spec, given)
		}
	} else {
		w.runHandler(&c.Client, spec, args)
	}
	if w.cx.GaveUp {
		return false
	}
	if usage != nil && spec != w.s.specs.exec && !w.cx.Wait.On() {
		w.chargeBytes(usage, args, before)
	}
	if n := w.replyBytes() - before; w.s.obs.latency.IsLargeReply(n) {
		w.noteLargeReply(c, spec, args, n)
	}
	if c.Flags&(command.ClientTenant|command.ClientInExec) == command.ClientTenant { // EXEC and scripts count as a whole
		c.proxy.tenant.CountLookups(w.meter.keys.Hits-hits, w.meter.keys.Misses-misses)
	}
	if c.Flags&command.ClientTracks != 0 {
		w.trackReads(c, spec)
	}
	if w.cx.Wait.On() {
		w.wait(c, spec)
		return false
	}
	st := &w.meter.perCmd[spec.ID()]
	st.calls++
	w.meter.stats.commands++
	w.cx.CountCall(w.meter.stats.commands)
	c.commands++
	if w.w.LastError != "" {
		st.failed++
		w.countError(w.w.LastError)
	}
	return true
}

// callOutside runs a handler that may wait. It leaves the keyspace and unlocks the connection,
// so that it delays neither the global lock nor commands such as CLIENT LIST. A connection with its
// own goroutines counts as offloaded meanwhile.
func (w *worker) callOutside(c *conn, call func()) {
	w.x.Leave()
	if k, ok := c.tr.(*stream); ok {
		c.frozen, c.parked = c.viewRunning(w.s, w.cx.Args), parkOffload
		w.weigh(c)
		k.mu.Unlock()
		call()
		k.mu.Lock() // lock before entering the keyspace, as in stream.drive
		w.x.Enter()
		c.frozen, c.parked = nil, notParked
		w.takeLater(c)
	} else {
		call()
		w.x.Enter()
	}
	w.serveUnlocked(c)
}
