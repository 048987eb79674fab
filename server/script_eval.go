package server

import (
	"errors"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/script"
	"clusternode/internal/script/store"
	"clusternode/resp"
)

var (
	errNoScript   = errtext.Wording("NOSCRIPT No matching script. Please use EVAL.")
	errNoFunction = errors.New("ERR Function not found")
)

// scriptHandlers are the commands that run scripts or concern running ones.
func (s *Server) scriptHandlers() map[string]core.Handler {
	return map[string]core.Handler{
		"eval": s.handleEval, "eval_ro": s.handleEval,
		"evalsha": s.handleEval, "evalsha_ro": s.handleEval,
		"fcall": s.handleEval, "fcall_ro": s.handleEval,
		"script|kill": s.handleScriptKill, "function|kill": s.handleScriptKill,
		"function|stats": s.handleFunctionStats,
	}
}

func sendsBody(spec *core.Spec) bool     { return spec.Name == "eval" || spec.Name == "eval_ro" }
func callsFunction(spec *core.Spec) bool { return spec.Name == "fcall" || spec.Name == "fcall_ro" }

// findProgram resolves the first argument of a script command.
func (t *scripting) findProgram(client *scope, spec *core.Spec, arg []byte) (*script.Program, error) {
	cache := client.scripts().Cache()
	switch {
	case sendsBody(spec):
		if p := cache.ByBody(arg); p != nil {
			return p, nil
		}
		return cache.Load(arg, false)
	case callsFunction(spec):
		if p := client.functions().Function(arg); p != nil {
			return p, nil
		}
		return nil, errNoFunction
	}
	if p := cache.BySHA(arg); p != nil {
		return p, nil
	}
	return nil, errNoScript
}

// handleEval is EVAL, EVALSHA, FCALL and their _RO forms.
func (s *Server) handleEval(x *core.Ctx) {
	w, c := workerOf(x), connOf(x)
	if s.obs.monitors.maySee(x.C, x.Spec) { // before the commands that the script calls
		w.feedMonitors(c, x.Spec, x.Args)
	}
	p, numKeys, problem := w.parseEval(&c.scope, x.Spec, x.Args)
	if problem == "" {
		if c.scope.standalone && p.Library == nil && !p.IsShared() {
			c.scope.scripts().Share(p, false)
		}
		problem = w.refuseScript(&c.scope, x.Spec, p)
	}
	if problem != "" {
		x.W.Error(problem)
		return
	}
	if p.Library != nil { // held already, unless this transaction has loaded the library
		if err := w.acquire(store.FunctionLock(w.scripts.unit.budget.tenant, p.Library)); err != nil {
			x.W.Error(err.Error())
			return
		}
	}
	w.runScript(&c.Client, p, numKeys)
}

// parseEval finds the program and the number of keys. Errors come in Redis' order.
func (w *worker) parseEval(client *scope, spec *core.Spec, args [][]byte) (p *script.Program, numKeys int, problem string) {
	const shaLength = 40
	var err error
	if p = w.scripts.unit.program; p == nil {
		p, err = w.s.scripting.findProgram(client, spec, args[1])
	}
	switch n, ok := resp.ParseInt(args[2]); {
	case err == errNoFunction || err == errNoScript && len(args[1]) != shaLength:
		return nil, 0, err.Error()
	case !ok && callsFunction(spec):
		return nil, 0, "ERR Bad number of keys provided"
	case !ok:
		return nil, 0, resp.ErrNotInteger
	case n > int64(len(args)-3):
		return nil, 0, "ERR Number of keys can't be greater than number of args"
	case n < 0:
		return nil, 0, "ERR Number of keys can't be negative"
	case err != nil:
		return nil, 0, err.Error()
	default:
		return p, int(n), ""
	}
}

// refuseScript returns the error for a script that may not start, or "". The checks of
// the command have covered some of this, unless the script was unknown when it was queued.
func (w *worker) refuseScript(client *scope, spec *core.Spec, p *script.Program) string {
	denied := denial(w.s.denials.Load())
	switch late := w.scripts.unit.budget.checkTime(w.last - w.scripts.unit.began); {
	case client.replays:
		return ""
	case late != nil: // an earlier script of the transaction has used up the time
		return late.Error()
	case p.Flags&script.NoCluster != 0 && w.s.bus != nil && !(client.standalone && w.s.env.Pinning.Pins(w.cx.C.DB)):
		return "ERR Can not run script on cluster, 'no-cluster' flag is set."
	case denied&denyStale != 0 && p.Flags&script.AllowStale == 0:
		return resp.ErrMasterDown
	case p.Flags&script.Declared == 0 || p.Flags&script.NoWrites != 0:
		return ""
	case denied&(denyWrites|denyMemberWrites) != 0:
		return "READONLY Can not run script with write flag on readonly replica"
	case spec.Is(core.ReadOnly):
		return "ERR Can not execute a script with write flag using *_ro command."
	case w.memory.oom && p.Flags&script.AllowOOM == 0:
		return "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'"
	}
	return ""
}

// runScript runs the script of the bound command. The commands that it calls run as the
// client's own, as if in EXEC: they do not block, and their effects form one unit.
func (w *worker) runScript(c *core.Client, p *script.Program, numKeys int) {
	x, r := &w.cx, &w.scripts.run
	spec, args, db, flags, mark := x.Spec, x.Args, c.DB, c.Flags, len(w.w.Buf)
	*r = scriptRun{
		w: w, unit: &w.scripts.unit, program: p, args: args, began: w.last, keys: append(r.keys[:0], x.Keys...),
		readOnly: spec.Is(core.ReadOnly) || p.Flags&script.NoWrites != 0,
	}
	if len(x.Keys) > 0 {
		r.slot, r.hasSlot = x.Keys[0].Slot, true
		if r.prefetching = w.scripts.locks.Has(r.slot); r.prefetching {
			x.Keys[0].Part.WarmTable(x.Keys[0].Hash)
		}
	}
	w.enterExec(c)
	c.Flags |= core.ClientInScript
	effects := x.Effects.Size()

	p.Run(r, args[3:3+numKeys], args[3+numKeys:], &w.w)

	if w.s.env.Usage.Load() != nil {
		w.chargeScript(r, len(w.w.Buf)-mark, max(x.Effects.Size()-effects, 0))
	}
	c.DB, c.Flags = db, flags
	x.Spec, x.Args, x.Keys = spec, args, append(x.Keys[:0], r.keys...)
	if r.endedBy != "" {
		w.s.obs.changes.EndedScript(x, p.Name, r.endedBy)
	}
	if r.long != nil {
		w.s.endLongScript(r.long)
		p.LongRuns.Add(1)
	} else if p.LongRuns.Load() != 0 {
		p.LongRuns.Store(0)
	}
	switch {
	case w.scripts.unit.abandoned || w.scripts.unit.restart:
		w.w.Buf, w.w.LastError = w.w.Buf[:mark], ""
	case r.lastError != "" && (w.w.LastError == r.lastError || strings.HasPrefix(w.w.LastError, r.lastError+" script: ")):
		w.meter.statsOf(spec).Failed++
		w.scripts.unit.scope.quota.CountFailure(spec.ID())
		w.w.LastError = "" // errorstats has counted it for the command that failed
	}
	x.PropagateNothing() // only the commands that it called are replicated
	clear(r.keys)
	*r = scriptRun{keys: r.keys}
}
