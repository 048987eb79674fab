package server

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/pausing"
	"clusternode/internal/script"
	"clusternode/internal/script/locks"
	"clusternode/internal/script/store"
	"clusternode/resp"
	"clusternode/slots"
)

var errScriptKilled = errtext.Wording("ERR Script killed by user with SCRIPT KILL...")

// scripting is what the running scripts of a node share.
type scripting struct {
	specs     map[scriptSpecKey]*core.Spec // constant
	threshold config.Var                   // busy-reply-threshold, ms; 0: never busy

	busy      atomic.Pointer[chan struct{}] // closed while the node answers BUSY
	busyReply atomic.Pointer[string]        // of the last busy script
	abandoned atomic.Bool                   // memory may hold half of a script; see script_shutdown.go

	mu   sync.Mutex
	long []*longScript // the oldest first

	cache      script.Cache
	replicator *store.Replicator
	functions  *store.Libraries

	// See script_tenants.go.
	tenants       *store.Tenants
	scheduler     *locks.Scheduler
	busyOfTenants atomic.Int64 // scripts
	endTenantsAt  atomic.Int64 // when a shutdown ends their long scripts that have not written, or 0

	// See script_shutdown.go.
	tenantUnits    atomic.Int64  // the tenants' script units that have their first locks
	tenantHold     pausing.Pause // holds back new ones
	refusesTenants atomic.Bool   // see refuseScripts
}

// longScript is a script that has run long enough for other clients to see and kill it.
type longScript struct {
	program     *script.Program
	args        [][]byte
	began       int64
	fromPrimary bool
	tenant      *store.Tenant // or nil
	state       atomic.Uint32 // one compare-and-swap decides between a kill and the first write

	// Guarded by scripting.mu.
	timer      *time.Timer // nil if it never becomes busy
	busy       bool
	onlyTenant bool // while it is busy, only its tenant gets BUSY
}

const (
	scriptKillable uint32 = iota
	scriptUnkillable
	scriptKilled
)

func (l *longScript) killCommand() string {
	if l.program.Library != nil {
		return "FUNCTION KILL"
	}
	return "SCRIPT KILL"
}

func (l *longScript) busyReply() string {
	return "BUSY Redis is busy running a script. You can only call " + l.killCommand() + " or SHUTDOWN NOSAVE."
}

func (s *Server) initScripting(table *core.Table) {
	s.scripting.specs, s.scripting.threshold = scriptSpecs(table), s.cfg.Var("busy-reply-threshold")
	s.scripting.busy.Store(new(make(chan struct{})))
	s.scripting.scheduler = locks.NewScheduler()
}

// Poll implements script.Host.
func (r *scriptRun) Poll() error { return r.pollAt(r.w.tick()) }

func (r *scriptRun) pollAt(now int64) error {
	w := r.w
	if u := &w.scripts.unit; u.budget.confined() {
		if err := u.budget.checkTime(now - u.began); err != nil {
			return err
		}
		if w.l == nil && now-u.began > longCommand {
			// Other commands of a transaction may have written.
			mayBeHalfDone := r.wrote || u.program == nil
			if end := w.s.scripting.endTenantsAt.Load(); end != 0 && now > end && !mayBeHalfDone {
				return errTenantShutdown
			}
			u.budget.turn.Pace(u.began, now)
		}
	}
	if r.long == nil {
		switch {
		case !w.scripts.unit.runsLong(now):
		case now-r.began > longCommand:
			w.becomeLong()
		default: // a transaction of many short scripts
			w.leaveLoop()
		}
		return nil
	}
	if r.long.state.Load() == scriptKilled {
		return errScriptKilled
	}
	if w.s.ending() {
		w.s.markBusy(r.long) // for good: nobody may see half of the script
		return w.abandonUnit()
	}
	w.x.Yield()
	return nil
}

// leaveLoop lets the unit run or wait without stalling an event loop or the global lock.
func (w *worker) leaveLoop() {
	if w.l != nil {
		w.scripts.unit.budget.turn.Watch(w.last)
		w.x.Pin()
		w.l.handOff(w.scripts.unit.c, w.scripts.unit.args)
	}
}

// becomeLong is leaveLoop, and makes the running script subject to BUSY and SCRIPT KILL.
func (w *worker) becomeLong() {
	defer w.leaveLoop() // last: the loop's next command may be SCRIPT KILL
	r, s, t := &w.scripts.run, w.s, &w.s.scripting
	if !r.running() || r.long != nil {
		return
	}
	if r.hasSlot && w.scripts.locks.Has(r.slot) {
		w.settle(r.slot)
	}
	l := &longScript{program: r.program, args: r.args, began: r.began, fromPrimary: w.scripts.unit.scope.replays, tenant: w.scripts.unit.budget.tenant}
	if r.long = l; r.wrote {
		l.state.Store(scriptUnkillable)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.long = append(t.long, l)
	if ms := t.threshold.Load(); ms > 0 {
		l.timer = time.AfterFunc(time.Duration(min(ms, maxPause))*time.Millisecond-time.Duration(w.last-r.began), func() { s.markBusy(l) })
	}
}

// settle spares DBSIZE the wait for one of the unit's slots, in the databases that the unit has not changed. A later
// write marks the slot again.
func (w *worker) settle(slot slots.Slot) {
	const nobody slots.Tenant = -1
	if u := &w.scripts.unit; u.untouched() {
		w.s.ks.SettleOthers(slot, nobody)
	} else if u.budget.confined() {
		w.s.ks.SettleOthers(slot, u.scope.space())
	}
}

// markBusy makes the node answer BUSY until the script ends, also to waiting clients.
// A tenant's script affects only that tenant, unless a shutdown abandons it.
func (s *Server) markBusy(l *longScript) {
	t := &s.scripting
	t.mu.Lock()
	defer t.mu.Unlock()
	if l.blocksNode() || !slices.Contains(t.long, l) {
		return
	}
	l.busy = true
	l.onlyTenant = l.tenant != nil && !ended(s.life.stopping)
	t.updateBusyLocked(l.tenant)
	ran := time.Duration(s.sinceStart() - l.began).Milliseconds()
	if l.onlyTenant {
		s.log.Notice("Script %s of tenant %s is still running after %d milliseconds.", l.program.Name, l.tenant.Name(), ran)
	} else {
		s.log.Warning("Slow script detected: still in execution after %d milliseconds. You can try killing the script using the %s command. Script name is: %s.",
			ran, l.killCommand(), l.program.Name)
		if s.scriptBusy() {
			return
		}
		t.busyReply.Store(new(l.busyReply()))
		s.deny(denyBusy, true)
		close(*t.busy.Load())
	}
	for _, loop := range s.loops {
		loop.post(message{kind: messageCall, call: func() {
			loop.each(func(c *conn) {
				if c.parked == parkSlotLock || c.parked == parkGate {
					c.wake(c.parked)
				}
			})
		}})
	}
}

func (s *Server) endLongScript(l *longScript) {
	s.scripting.mu.Lock()
	defer s.scripting.mu.Unlock()
	s.endLongScriptLocked(l)
}

func (s *Server) endLongScriptLocked(l *longScript) {
	t := &s.scripting
	if l.timer != nil {
		l.timer.Stop()
	}
	t.long = slices.DeleteFunc(t.long, func(o *longScript) bool { return o == l })
	t.updateBusyLocked(l.tenant)
	if i := slices.IndexFunc(t.long, (*longScript).blocksNode); i >= 0 {
		t.busyReply.Store(new(t.long[i].busyReply()))
	} else if s.scriptBusy() && !ended(s.life.stopping) {
		t.busy.Store(new(make(chan struct{})))
		s.deny(denyBusy, false)
	}
}

func (t *scripting) hasLongScript() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.long) > 0 || t.scheduler.AnySlow()
}

// runsSince reports whether a long script that began before a time is still running.
func (t *scripting) runsSince(began int64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.long, func(l *longScript) bool { return l.began <= began })
}

// longestScript returns for how long the oldest script has run that can make the whole node reply BUSY.
func (t *scripting) longestScript(now int64) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if i := slices.IndexFunc(t.long, func(l *longScript) bool { return l.tenant == nil }); i >= 0 {
		return time.Duration(now - t.long[i].began)
	}
	return 0
}

// scriptBusy reports whether a script has exceeded busy-reply-threshold.
func (s *Server) scriptBusy() bool { return denial(s.denials.Load())&denyBusy != 0 }

// answerBusy handles a command while a script is busy, before it waits for any lock. It
// reports false for a command that runs as usual.
func (w *worker) answerBusy(c *conn, spec *core.Spec, args [][]byte) bool {
	switch {
	case spec.Name == "shutdown":
		flags, abort, ok := parseShutdown(args[1:])
		if abort || !ok {
			return false
		}
		if flags.NoSave {
			w.s.shutDownDuringScript()
			c.Flags |= core.ClientCloseAfterReply
			return true
		}
	case spec.Is(core.AllowBusy):
		return false
	case c.scope.denials()&denyLoading != 0 && !spec.Is(core.Loading): // as in Redis, for a slow script in the AOF
		w.reject(c, spec, resp.ErrLoading)
		return true
	}
	w.reject(c, spec, c.scope.busyReply())
	return true
}

// handleScriptKill is SCRIPT KILL and FUNCTION KILL. It kills the busy scripts, or the
// oldest one if none is busy yet.
func (s *Server) handleScriptKill(x *core.Ctx) {
	t := &s.scripting
	t.mu.Lock()
	defer t.mu.Unlock()
	problem, killed := "NOTBUSY No scripts in execution right now.", false
	for i, l := range t.killableLocked(scopeOf(x), x.Spec) {
		switch wrongKind := (l.program.Library != nil) != (rootName(x.Spec) == "function"); {
		case i > 0 && !l.busy:
		case l.fromPrimary:
			problem = "UNKILLABLE The busy script was sent by a master instance in the context of replication and cannot be killed."
		case l.tenant != nil && x.C.Tenant() == 0: // it ends as at its time limit, even after a write
			s.log.Notice("Script %s of tenant %s killed with SCRIPT KILL.", l.program.Name, l.tenant.Name())
			l.state.Store(scriptKilled)
			s.endLongScriptLocked(l)
			killed = true
		case wrongKind && l.state.Load() == scriptKillable:
			problem = l.busyReply()
		case !l.state.CompareAndSwap(scriptKillable, scriptKilled):
			problem = "UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command."
		default:
			s.log.Notice("Lua script killed by user with SCRIPT KILL.")
			s.endLongScriptLocked(l)
			killed = true
		}
	}
	if !killed {
		x.W.Error(problem)
		return
	}
	x.W.OK()
}

// handleFunctionStats is FUNCTION STATS. It shows the oldest running function.
func (s *Server) handleFunctionStats(x *core.Ctx) {
	t, out := &s.scripting, x.W
	tenant := scopeOf(x).tenantScripts()
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.IndexFunc(t.long, func(l *longScript) bool { return l.program.Library != nil && l.tenant == tenant })
	if i < 0 && s.scriptBusy() {
		out.Error(*t.busyReply.Load())
		return
	}
	out.Map(2)
	out.BulkString("running_script")
	if i < 0 {
		out.Null()
	} else {
		l := t.long[i]
		out.Map(3)
		out.BulkString("name")
		out.BulkString(l.program.Name)
		out.BulkString("command")
		out.Array(len(l.args))
		for _, arg := range l.args {
			out.Bulk(arg)
		}
		out.BulkString("duration_ms")
		out.Int(time.Duration(s.sinceStart() - l.began).Milliseconds())
	}
	libraries, functions := scopeOf(x).functions().Counts()
	out.BulkString("engines")
	out.Map(1)
	out.BulkString("LUA")
	out.Map(2)
	out.BulkString("libraries_count")
	out.Int(int64(libraries))
	out.BulkString("functions_count")
	out.Int(int64(functions))
}

func ended(c <-chan struct{}) bool {
	if c == nil {
		return true
	}
	select {
	case <-c:
		return true
	default:
		return false
	}
}
