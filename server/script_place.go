package server

import (
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/internal/script/locks"
	"clusternode/internal/script/store"
	"clusternode/keyspace"
	"clusternode/resp"
)

// A script unit is one EVAL or FCALL, or an EXEC that contains some or uses linked keys. It starts with the
// slots of its declared keys, locks more on demand (script_locks.go), and holds them all
// until its effects are in the replication stream. That makes it atomic.

const (
	// crossSlotLock serializes the scripts that may lock slots on demand, so that
	// they cannot deadlock each other. Outside cluster mode these are all scripts.
	crossSlotLock = keyspace.CrossSlot
	// inlineCompileLimit is the longest script that an event loop compiles, in bytes.
	inlineCompileLimit = 4 << 10
	// slowAfter is the number of long runs in a row after which a script starts on a pooled
	// worker. A single one may only mean that its thread was preempted.
	slowAfter = 3
)

// scriptUnit is the state of the unit that a worker runs.
type scriptUnit struct {
	c       *conn  // nil: there is none
	scope   *scope // of c
	args    [][]byte
	program *script.Program // resolved before locking; nil in EXEC
	began   int64
	overdue int64 // when it was first seen to have run for longCommand, or 0
	budget  scriptBudget

	restarts slotRestarts // of the command's earlier runs too

	releaseBus func() // nil unless it has suspended the cluster bus

	allSlots  bool // it holds every slot
	usedGate  bool
	tentative bool // it lacks crossSlotLock and may need it; see commitToRun
	hadEffect bool // a script has called a command that must not be repeated
	restart   bool // it needs a busy lock, or its function was replaced, before it had any effect
	abandoned bool // the node is shutting down, and the effects are discarded
}

// runsLong reports whether the unit must leave its event loop. A short script whose thread
// was preempted looks long too, but it ends sooner than the loop could be moved.
func (u *scriptUnit) runsLong(now int64) bool {
	const (
		grace         = longCommand / 4
		maxPreemption = 50 * longCommand
	)
	if now-u.began <= longCommand {
		return false
	}
	if u.overdue == 0 {
		u.overdue = now
	}
	return now-u.overdue > grace || now-u.began > maxPreemption
}

// runsScript reports whether a command is EVAL, EVALSHA, FCALL or one of their _RO forms.
func runsScript(spec *core.Spec) bool {
	return spec.Cats&core.CatScripting != 0 && spec.Is(core.NoMandatoryKeys)
}

// placeScripts is place for a script unit.
func (w *worker) placeScripts(c *conn, spec *core.Spec, args [][]byte) verdict {
	if spec != w.s.specs.exec {
		w.prefetchScripts(c, spec, args)
	} else if w.l != nil && c.hasHugeTransaction(w.cx.Now) {
		return w.placeLong(c, spec, args)
	}
	t := &w.s.scripting
	budget := c.scope.scriptBudget()
	var restarts slotRestarts
	for {
		if w.l == nil && !t.pin(w.s.ks, w.x, budget, c.scope.busySignal(spec)) {
			w.reject(c, spec, c.scope.busyReply())
			return finished
		}
		w.scripts.unit.budget = budget
		w.scripts.unit.restarts = restarts
		w.scripts.unit.budget.begin(w)
		v := w.runUnit(c, spec, args)
		w.x.Unpin()
		w.scripts.unit.budget.end()
		restart := w.scripts.unit.restart
		restarts = w.scripts.unit.restarts
		w.scripts.unit = scriptUnit{}
		if v == tooLong {
			w.offload(c, args)
			return finished
		}
		if w.serveDeferred(c); !restart {
			return v
		}
		w.cx.C = &c.Client
		w.cx.Bind(spec, args, c.DB)
	}
}

// runUnit locks, runs and unlocks a unit.
func (w *worker) runUnit(c *conn, spec *core.Spec, args [][]byte) verdict {
	libraries := w.s.scripting.functions.Load()
	program, long := w.planUnit(c, spec, args)
	u := &w.scripts.unit
	offload := w.l != nil && (long || w.s.ks.GateWanted() && !w.s.scripting.overtakesGate(u.budget))
	// A paused unit waits on its loop, where it takes no place in the pool and ends with its
	// client. That needs its flags, which a script that is not compiled yet does not have.
	if offload && (w.s.pause.Until.Load() == 0 && !w.unitIsHeld() || program == nil && spec != w.s.specs.exec) {
		return tooLong
	}
	spec = w.s.scripting.specFor(spec, program)
	if v, locked := w.lock(c, spec); !locked {
		return v
	}
	if u.budget.confined() { // before route looks at the hold, so that awaitScripts misses no unit
		w.s.scripting.tenantUnits.Add(1)
		defer w.s.scripting.tenantUnits.Add(-1)
	}
	u.c, u.args, u.program, u.began = c, args, program, w.last
	u.scope = &c.scope
	w.scripts.locks.Begin(w.slots)
	mark := len(w.w.Buf)
	v := tooLong
	w.publisher.Hold()
	if w.l == nil && w.planIsStale(c, libraries) {
		v, w.scripts.unit.restart = finished, true
	} else if !offload {
		v = w.runLocked(c, spec)
	} else if refusal, stopped := w.route(c, spec); stopped {
		v = refusal
	}
	if w.scripts.unit.abandoned {
		w.w.Buf, w.scripts.unit.restart = w.w.Buf[:mark], false
		c.Flags |= core.ClientCloseAfterReply
		w.publisher.Discard()
	} else if w.scripts.unit.usedGate {
		w.stopWorldInUnit(w.saveIfFlushed)
	}
	w.publisher.Release()
	w.appendEffects()
	w.scripts.locks.Release(w.s.ks)
	return v
}

// planIsStale reports whether a function that the unit calls may have been replaced while it waited for its locks.
// libraries were those of the node before that.
func (w *worker) planIsStale(c *conn, libraries *script.Registry) bool {
	u := &w.scripts.unit
	if u.program == nil {
		return !u.budget.confined() && w.s.scripting.functions.Load() != libraries
	}
	return u.program.Library != nil && c.scope.functions().Function(u.args[1]) != u.program
}

// planUnit lists the unit's first locks in w.slots, and predicts whether it is long.
func (w *worker) planUnit(c *conn, spec *core.Spec, args [][]byte) (program *script.Program, long bool) {
	w.collectSlots(c, spec)
	u, single := &w.scripts.unit, spec != w.s.specs.exec
	crosses := w.s.bus == nil || c.scope.replays || len(w.slots) == 0
	plan := func(spec *core.Spec, args [][]byte) *script.Program {
		if w.compilesSlowly(&c.scope, spec, args) {
			long = true
			return nil
		}
		p, _ := w.s.scripting.findProgram(&c.scope, spec, args[1]) // the handler reports errors
		if p == nil {
			crosses = true // it may be loaded before the handler looks again
			return nil
		}
		long = long || p.LongRuns.Load() >= slowAfter
		if p.Library != nil {
			w.slots = append(w.slots, store.FunctionLock(u.budget.tenant, p.Library))
		}
		if crosses || u.budget.confined() {
			return p
		}
		reach := locks.ReachOf(p, w.s.env.Table)
		if single {
			u.tentative, crosses = reach == locks.Unproven, reach == locks.AnySlot
		} else { // a transaction cannot start again, and a script without keys may choose any slot
			numKeys, _ := resp.ParseInt(args[2])
			crosses = reach != locks.OwnSlot || numKeys <= 0
		}
		return p
	}
	if single {
		program = plan(spec, args)
	} else {
		long = c.queuedNeedsGate(w.cx.Env)
		crosses = crosses || long
		for i, q := range c.multi {
			if !runsScript(q.spec) {
				continue
			}
			// A function that could not write when it was queued may have been replaced.
			if p := plan(q.spec, q.args); !q.spec.Is(core.Write | core.MayReplicate | core.ReadOnly) {
				c.multi[i].spec = w.s.scripting.specFor(q.spec, p)
			}
		}
	}
	if budget := &u.budget; budget.confined() {
		long = long || budget.startsInPool(w.last, w.s.ks.GateWanted(), c.scope.space())
	} else if crosses {
		w.slots = append(w.slots, crossSlotLock)
	}
	if u.restarts.count > 0 {
		w.slots = append(w.slots, u.restarts.slot)
	}
	slices.Sort(w.slots)
	w.slots = slices.Compact(w.slots)
	return program, long
}

// compilesSlowly reports whether the command brings a script that is too long to be
// compiled on the worker's event loop.
func (w *worker) compilesSlowly(client *scope, spec *core.Spec, args [][]byte) bool {
	return w.l != nil && len(args[1]) > inlineCompileLimit && sendsBody(spec) && client.scripts().Cache().ByBody(args[1]) == nil
}

// scriptSpecKey selects a script command's variant for a script with declared flags.
type scriptSpecKey struct {
	id    int
	flags core.Flags
}

// scriptSpecs makes those variants. With them, the checks of all commands (read-only
// replica, OOM, CLIENT PAUSE, routing) apply to a script according to its own flags.
func scriptSpecs(t *core.Table) map[scriptSpecKey]*core.Spec {
	variants := make(map[scriptSpecKey]*core.Spec)
	for _, spec := range t.Specs() {
		if !runsScript(spec) {
			continue
		}
		for _, access := range []core.Flags{0, core.Write, core.Write | core.DenyOOM} {
			for _, flags := range []core.Flags{access, access | core.Stale} {
				variant := *spec
				variant.Flags = spec.Flags&^(core.Stale|core.MayReplicate) | flags
				variants[scriptSpecKey{spec.ID(), flags}] = &variant
			}
		}
	}
	return variants
}

// specFor returns the variant of a script command for p, which may be nil.
func (t *scripting) specFor(spec *core.Spec, p *script.Program) *core.Spec {
	if p == nil || p.Flags&script.Declared == 0 {
		return spec
	}
	var flags core.Flags
	if p.Flags&script.NoWrites == 0 {
		flags |= core.Write
	}
	if p.Flags&(script.NoWrites|script.AllowOOM) == 0 {
		flags |= core.DenyOOM
	}
	if p.Flags&script.AllowStale != 0 {
		flags |= core.Stale
	}
	return t.specs[scriptSpecKey{spec.ID(), flags}]
}
