package server

import (
	"slices"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/resp"
)

// This file is the path of a command. Its stages and their checks have the order of Redis' processCommand:
//
//	throttle  parks a client that must slow down (throttle.go)
//	resolve   finds the command in the table
//	admit     checks whether this client may run it
//	lock      takes the locks of its keys
//	route     checks whether this node may run it now
//	run       calls the handler
//	record    counts the call
//
// A single command goes through execute (resolve, admit), place (lock) and runLocked (route, run, record). The other
// callers of the stages differ mainly in how they lock:
//
//	runBatch        locks the keys of up to 16 pipelined commands first (batch.go)
//	exec            locks and routes a transaction as a whole, then admits and runs each command (multi.go)
//	scriptRun.call  locks on demand, and routes by the node's state when the script began (script_call.go)
//	tryAgain        runs a blocked command under the locks of the write that wakes it (blocked_serve.go)
//	applier         is exempt from routing and permissions, because a primary has accepted its commands (apply.go)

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

// execute resolves and admits one command, and passes it to place.
func (w *worker) execute(c *conn, args [][]byte) verdict {
	spec, found := resolve(w.s.env.Table, &c.Client, args)
	var refusal string
	switch found {
	case resolved:
		refusal = w.admit(c, spec, args, fromClient)
	case wrongArity:
		refusal = resp.WrongArity(spec.FullName())
	case unknownSubcommand:
		refusal = resp.UnknownSubcommand(args[1], string(args[0]))
	case unknownCommand:
		if w.control(c, args) || w.dropHTTP(c, args[0]) {
			return finished
		}
		refusal = resp.UnknownCommand(args)
	}
	if refusal != "" {
		w.reject(c, spec, refusal)
		return finished
	}
	db := c.DB
	if queues(&c.Client, spec) {
		db = c.queueDB
	} else if c.Has(core.ClientMulti) {
		w.tick() // queuing does not read the clock, and must not count toward this command's duration
	}
	spec = spec.Variant(&w.s.env, &c.Client, db)
	w.cx.C, w.cx.Now = &c.Client, w.unixMillis()
	bind(&w.cx, spec, args, db)
	if c.scope.placeScripting != nil && (spec.Cats&core.CatScripting != 0 || spec == w.s.specs.exec) {
		return c.scope.placeScripting(w, c, spec, args)
	}
	if c.scope.placePublish != nil && spec.Name == "publish" {
		return c.scope.placePublish(w, c, spec, args)
	}
	if spec.Cats&core.CatDangerous != 0 && w.s.search.Definitions.FlushMayDrop(&w.cx) {
		return w.placeDroppingFlush(c, spec, args)
	}
	return w.place(c, spec, args)
}

// place frees memory for the bound command, and calls runLocked with the locks that the command needs. A command that
// would delay an event loop moves to a pooled worker, where it starts again at execute.
func (w *worker) place(c *conn, spec *core.Spec, args [][]byte) verdict {
	if w.inGate {
		return w.runLocked(c, spec)
	}
	if c.scope.getsBusy() && w.answerBusy(c, spec, args) {
		return finished
	}
	w.makeRoomFor(c, nil)
	// This must cover every case of placeSpecial. Most commands avoid that call.
	mayWait := spec.Blocks || spec.Lock == core.LockScan || spec.Is(core.PubSub)
	runsOthers := spec == w.s.specs.exec || runsScript(spec)
	mayNeedGate := spec.Lock == core.LockGate || spec.Roams != nil
	if mayWait || runsOthers || mayNeedGate {
		var v verdict
		if spec, v = w.placeSpecial(c, spec, args); spec == nil {
			return v
		}
	}
	if spec == w.s.specs.exec && c.hasHugeTransaction(w.cx.Now) && w.mustPrepareLong(&c.scope, spec) {
		return w.placeLong(c, spec, args)
	}
	w.collectSlots(c, spec)
	if v, locked := w.lock(c, spec); !locked {
		return v
	}
	if spec == w.s.specs.exec && mayLockLinks(&w.cx, c.multi) {
		w.s.ks.UnlockMany(w.slots) // not unlock, with which a replica would count the transaction as applied
		w.x.Unpin()                // after placeLong; a unit pins itself
		return w.placeScripts(c, spec, args)
	}
	v := w.runLocked(c, spec)
	w.unlock()                                    // this first appends the effects to the replication stream
	if w.handOff.done && spec == w.s.specs.exec { // see exec
		w.x.Unpin()
		w.scripts.unit.budget.end()
	}
	if v == tooLong {
		return w.placeLong(c, spec, args)
	}
	if len(w.blocked.deferred) > 0 {
		w.serveDeferred(c)
	}
	return v
}

// runLocked routes the bound command, and then queues or runs it. The worker holds its slot locks or the global lock.
func (w *worker) runLocked(c *conn, spec *core.Spec) verdict {
	if v, stopped := w.route(c, spec); stopped {
		return v
	}
	switch {
	case queues(&c.Client, spec):
		w.enqueue(c, spec, w.cx.Args)
	case w.mustPrepareLong(&c.scope, spec) && w.isLong(c, spec):
		return tooLong
	case spec.Tries && w.l != nil && !w.inGate:
		mark := len(w.w.Buf)
		w.runTimed(c, spec)
		if w.cx.GaveUp {
			w.cx.GaveUp, w.w.Buf = false, w.w.Buf[:mark]
			return tooLong
		}
	case spec.Blocks && !w.inGate:
		w.callOutside(c, func() { w.runTimed(c, spec) })
	case spec.Lock == core.LockScan && !w.inGate:
		w.runScan(c, spec)
	default:
		w.runTimed(c, spec)
		if len(w.cx.Ready) > 0 {
			w.serveReady()
		}
	}
	return finished
}

// resolution is the outcome of resolve.
type resolution uint8

const (
	resolved resolution = iota
	wrongArity
	unknownCommand
	unknownSubcommand
)

// resolve returns the command or subcommand that args name, or nil if that is unknown.
func resolve(table *core.Table, c *core.Client, args [][]byte) (*core.Spec, resolution) {
	spec := table.Lookup(args[0])
	if spec == nil && !c.Has(core.ClientInScript) {
		spec = table.LookupReplicated(c, args)
	}
	if spec == nil {
		return nil, unknownCommand
	}
	if len(spec.Subs) > 0 && len(args) > 1 {
		if spec = spec.Sub(args[1]); spec == nil {
			return nil, unknownSubcommand
		}
	}
	if !spec.ArityOK(len(args)) {
		return spec, wrongArity
	}
	return spec, resolved
}

// bind finds the keys of a command, and makes it the one that the later stages work on.
func bind(x *core.Ctx, spec *core.Spec, args [][]byte, db int) {
	if !x.Bind(spec, args, db) {
		x.Keys = x.Keys[:0] // the handler reports the malformed arguments, as in Redis
	}
}

// origin says who asks to run a command.
type origin uint8

const (
	fromClient origin = iota // alone or in a batch, or to be queued after MULTI
	fromExec
	fromScript
	fromWait // the command has blocked, and one of its keys has changed
)

// admit returns the error for a command that the client may not run, or "".
//
// No client reaches a handler without admit, so a new check or limit on commands belongs here. It must exempt
// ClientPrimary and ClientImports, whose writes another node has accepted. The command is not bound yet: use
// spec.KeyPositions for the names of its keys, and w.unixMillis for the time. admit must not wait or use the keyspace.
// It may be called more than once for a command, so it must not count calls either.
func (w *worker) admit(c *conn, spec *core.Spec, args [][]byte, from origin) (refusal string) {
	dependsOnState := spec.Is(core.Protected|core.NoMulti) || !c.Has(core.ClientAuthenticated)
	if from == fromClient && dependsOnState {
		if refusal = c.loginRefusal(spec); refusal != "" {
			return refusal
		}
		if spec.Is(core.NoMulti) && c.Has(core.ClientMulti) {
			return resp.ErrNotInMulti
		}
	}
	if c.scope.refusal != nil {
		if refusal = c.scope.refusal(c, spec, args); refusal != "" {
			return refusal
		}
	}
	if u := c.scope.restricted(); u != nil {
		if refusal = w.permissionRefusal(c, u, spec, args, from); refusal != "" {
			return refusal
		}
	}
	return ""
}

// lock locks w.slots, and the slots of the bound command's linked keys. If it fails, it has
// parked the connection or replied BUSY.
func (w *worker) lock(c *conn, spec *core.Spec) (v verdict, locked bool) {
	for !locked {
		if w.l == nil { // a pooled worker may sleep, unlike an event loop
			if !w.x.LockSlotsUnless(w.slots, c.scope.busySignal(spec)) {
				w.reject(c, spec, c.scope.busyReply())
				return finished, false
			}
			w.tick() // it may have waited for the locks
			w.cx.Now = w.unixMillis()
		} else if !w.lockOrQueue(&c.waiter) {
			w.meter.stats.Parked++
			c.park(parkSlotLock)
			return setAside, false
		}
		if spec.Links == nil || c.Has(core.ClientMulti) || !spec.LocksLinks(w.cx.Env, w.cx.Args) {
			break
		}
		w.slots, locked = lockLinked(&w.cx, w.slots)
	}
	return finished, true
}

// route checks the slot table, the node's state and pauses under the command's locks, so that
// the answer stays valid. If stopped is true, the command has been refused or set aside.
func (w *worker) route(c *conn, spec *core.Spec) (v verdict, stopped bool) {
	c.lastCmd = spec
	if c.scope.replays {
		w.repl.applier.pinIfLong(spec)
		return setAside, w.repl.applier.halted()
	}
	departure := &w.s.life.leaving.drain.departure
	if state := denial(w.s.denials.Load()); state&departed != 0 && c.imports == nil {
		if text := departure.refusal(&w.cx, &c.scope, c.multi, state, w.last); text != "" {
			w.refuse(c, spec, text, asRedirection)
			return finished, true
		}
	}
	w.lease.fenced = w.last >= w.lease.until && !w.leases() // read the lease first, because its table is published before it
	t := w.s.table.Load()
	if t != nil {
		w.routed = t
		if (len(w.slots) > 0 || spec.Name == "publish") && !c.scope.forwarded {
			departure.noteAsked(w.last)
		}
		var text string
		if t.AnyMigrating() {
			var waits bool
			if waits, text = w.checkMigrating(c, spec, t); waits {
				return w.parkUntilUnpaused(c, parkSlotHold), true
			}
		}
		if text == "" {
			text = w.routeKeys(c, spec, t)
		}
		if text != "" {
			if w.s.slotMoves.holds.Promoting.Load() || w.s.table.Load() != t { // the order matters; see bus.apply
				return w.parkUntilUnpaused(c, parkSlotHold), true
			}
			if !w.replyAsEmptyShard(c, spec, text) {
				w.refuse(c, spec, text, asRedirection)
			}
			return finished, true
		}
	} else if c.Has(core.ClientRedirects) {
		if text := w.primaryRedirect(c, spec); text != "" {
			w.refuse(c, spec, text, asRedirection)
			return finished, true
		}
	}
	if denied := denial(w.s.denials.Load()); denied != 0 || w.memory.oom || c.Has(core.ClientPubSub) {
		if text := w.stateRefusal(c, spec, denied); text != "" {
			w.reject(c, spec, text)
			return finished, true
		}
	}
	if c.Has(core.ClientMonitor | core.ClientReplica) {
		if !monitorMay(spec) {
			w.reject(c, spec, errMonitorKeys)
			return finished, true
		}
	} else if w.unitIsRefused() {
		w.refuse(c, spec, errStopping, asRedirection)
		return finished, true
	} else if w.s.pause.Until.Load() != 0 && w.s.pause.holds(w.cx.Now, spec, c) {
		return w.parkUnlessDraining(c, spec), true
	} else if w.unitIsHeld() {
		return w.parkUntilUnpaused(c, parkScriptHold), true
	} else if anyHeld(&w.s.slotMoves.holds) && w.holdsSlot(c, spec) {
		return w.parkUntilUnpaused(c, parkSlotHold), true
	}
	if w.s.table.Load() != t { // a hold or pause ends after the table has changed, so it may have been missed
		return w.route(c, spec)
	}
	return finished, false
}

// parkUnlessDraining is parkUntilUnpaused, except that a proxy must repeat its command once connections are closing.
func (w *worker) parkUnlessDraining(c *conn, spec *core.Spec) verdict {
	if c.scope.forwarded && w.s.life.leaving.drain.finalSince.Load() != nil {
		w.refuse(c, spec, errStopping, asRedirection)
		return finished
	}
	return w.parkUntilUnpaused(c, parkPause)
}

// runTimed is run for a command that is timed by itself. A batch times several commands together instead.
func (w *worker) runTimed(c *conn, spec *core.Spec) {
	began, args, before := w.last, w.cx.Args, w.replyBytes() // EXEC replaces w.cx.Args
	w.cx.BindParts()
	done := w.run(c, spec, args)
	nanos := w.tick() - began
	if w.s.obs.hotkeys.Active() {
		w.noteKeyUsage(spec, args, nanos, w.replyBytes()-before)
	}
	if !done {
		w.meter.countTime(spec, nanos)
		return
	}
	if u := w.s.env.Usage.Load(); u != nil && spec != w.s.specs.exec {
		w.chargeTime(u, nanos)
	}
	w.recordTime(c, spec, args, nanos)
}

// run is the only way to a handler. The partitions of the command's keys are bound. It returns
// false if the command has blocked, or has given up in order to be offloaded.
func (w *worker) run(c *conn, spec *core.Spec, args [][]byte) (done bool) {
	w.cx.Locker = w.locker
	if w.inGate || w.scripts.unit.allSlots {
		w.cx.Locker = keyspace.NoLock
	}
	w.w.LastError = ""
	before := tally{w.replyBytes(), w.meter.keys.Hits, w.meter.keys.Misses}
	if w.s.obs.monitors.maySee(&c.Client, spec) && !w.blocked.retrying() {
		given := slices.Clone(args) // the handler may replace arguments
		w.runHandler(&c.Client, spec, args)
		// The slots are still locked, so monitors see the commands of a slot in order.
		if !w.cx.GaveUp && !spec.Is(core.SkipMonitor|core.Admin) {
			w.feedMonitors(c, spec, given)
		}
	} else {
		w.runHandler(&c.Client, spec, args)
	}
	if w.cx.GaveUp {
		return false
	}
	if c.Has(core.ClientInExec) && w.s.ks.Compression().Active() {
		w.compressInUnit(spec)
	}
	w.record(c, spec, args, before)
	if c.Has(core.ClientTracks) {
		w.trackReads(c, spec)
	}
	done = !w.cx.Wait.On()
	if !done && !w.blocked.retrying() {
		w.wait(c, spec)
	}
	return done
}

// tally has the counters of a worker before a handler runs.
type tally struct {
	replyBytes   int
	hits, misses int64
}

// record is the last stage. It adds a call to the statistics of the node, the slot and the client's scope.
func (w *worker) record(c *conn, spec *core.Spec, args [][]byte, before tally) {
	if c.scope.quota.Joined() && !c.Has(core.ClientInExec) { // EXEC and scripts count as a whole
		c.scope.quota.CountLookups(w.meter.keys.Hits-before.hits, w.meter.keys.Misses-before.misses)
	}
	if w.cx.Wait.On() {
		return
	}
	if n := w.replyBytes() - before.replyBytes; w.s.obs.latency.IsLargeReply(n) && !w.scripts.run.running() && !c.scope.replays {
		w.s.obs.latency.NoteLargeReply(spec, args, n, c.addr, c.Name)
	}
	if !w.blocked.retrying() { // served counts a blocked command, however its wait ends
		if usage := w.s.env.Usage.Load(); usage != nil && spec != w.s.specs.exec {
			w.chargeBytes(usage, args, before.replyBytes)
		}
		w.meter.countCall(c, spec)
		w.cx.CountCall(w.meter.stats.Commands)
	}
	if w.w.LastError != "" {
		w.meter.statsOf(spec).Failed++
		w.countError(w.w.LastError)
		c.scope.countFailure(spec, w.w.LastError)
	}
}

// recordTime adds the duration of a completed command to the statistics, the histograms and the slow log.
func (w *worker) recordTime(c *conn, spec *core.Spec, args [][]byte, nanos int64) {
	w.meter.countTime(spec, nanos)
	if !w.blocked.retrying() { // replyToWait counts a blocked command
		c.scope.quota.CountCalls(spec.ID(), nanos, 1)
	}
	if w.s.obs.latency.Tracking() {
		w.meter.times.Record(spec.ID(), nanos, 1)
	}
	if w.s.obs.latency.IsSlow(nanos) {
		w.noteSlow(c, spec, args, nanos)
	}
}

// reject sends an error for a command that did not run. spec is nil if the command is unknown.
func (w *worker) reject(c *conn, spec *core.Spec, text string) {
	w.refuse(c, spec, text, asRejection)
}

// These choose how refuse answers EXEC.
const (
	asRejection   = false // with EXECABORT
	asRedirection = true  // with the error itself
)

// refuse implements reject. An open transaction will fail at EXEC, and refusing EXEC itself discards the transaction.
func (w *worker) refuse(c *conn, spec *core.Spec, text string, redirection bool) {
	answered := text == noReply
	if !answered && c.scope.intercept != nil {
		text, answered = c.scope.intercept(w, c, spec, nil, text)
	}
	if answered {
		return
	}
	c.lastCmd = spec
	switch {
	case spec != nil && spec == w.s.specs.exec:
		w.discard(c)
		if !redirection {
			text = execAborted + strings.TrimPrefix(text, "ERR ")
		}
	case c.Has(core.ClientMulti):
		c.Flags |= core.ClientDirtyExec
	}
	w.w.Error(text)
	w.countRejection(spec, text)
	c.scope.countRejection(spec, text)
	w.tick()
}
