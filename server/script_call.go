package server

import (
	"cmp"
	"errors"

	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/resp"
	"clusternode/slots"
)

// scriptRun is the script that a worker runs. It implements script.Host.
type scriptRun struct {
	w       *worker
	unit    *scriptUnit     // of w
	program *script.Program // nil: no script runs
	args    [][]byte        // of EVAL or FCALL
	keys    []core.Key      // the declared ones
	began   int64
	long    *longScript // nil until it has run for a millisecond, or has to wait

	slot    slots.Slot // of its declared keys, or else of the first key that it used
	hasSlot bool

	readOnly     bool
	prefetching  bool // its first key; see prefetchScripts
	wrote        bool // it has called a write command
	unreplicated bool // redis.set_repl(redis.REPL_NONE)
	lastError    string
	endedBy      string // the error that has ended a tenant's script after a write

	calling  bool // the worker's buffer takes the reply of a call, from replyAt on
	replyAt  int
	shortage error // set if the node had no room for that reply
}

func (r *scriptRun) running() bool { return r.program != nil }

// Call implements script.Host.
func (r *scriptRun) Call(args [][]byte, proto int) (reply []byte, abort error) {
	if r.prefetching {
		r.prefetching = false
		r.keys[0].Part.WarmEntry(r.keys[0].Hash)
	}
	if err := r.pollAt(r.w.last); err != nil {
		return nil, err
	}
	out := &r.w.w
	mark, clientProto, dropped := len(out.Buf), out.Proto, out.Dropped
	out.Proto, r.calling, r.replyAt = proto, true, mark
	abort = r.call(args)
	if r.calling = false; out.Dropped != dropped {
		abort = cmp.Or(abort, r.shortage, script.MemoryError(r.w.scripts.unit.budget.confined()))
	}
	reply, r.lastError = out.Buf[mark:], cmp.Or(out.LastError, r.lastError)
	out.Buf, out.Proto, out.LastError = out.Buf[:mark], clientProto, ""
	return reply, abort
}

// call takes one command through the stages of dispatch.go, and appends its reply to the worker's buffer.
func (r *scriptRun) call(args [][]byte) (abort error) {
	w, c := r.w, r.w.scripts.unit.c
	spec, found := resolve(w.s.env.Table, &c.Client, args)
	if r.reject(spec, r.admit(spec, found, args)) {
		return nil
	}
	spec = spec.Variant(w.cx.Env, &c.Client, c.DB)
	bind(&w.cx, spec, args, c.DB)
	if r.reject(spec, r.checkSlot()) {
		return nil
	}
	if err := w.acquireFor(spec); err == errAllSlots {
		r.reject(spec, err.Error())
		return nil
	} else if err != nil {
		return err
	}
	if r.reject(spec, r.route(spec)) {
		return nil
	}
	if c.scope.denials()&denyInSync != 0 && !r.wrote && w.s.specs.needsCommit(w.s.repl.Commits, &w.cx, nil, nil) {
		r.reject(spec, errNoInSyncReplicas)
		return nil
	}
	if spec.Is(core.Write | core.MayReplicate | core.Admin) {
		if err := w.commitToRun(); err != nil {
			return err
		}
		w.scripts.unit.hadEffect = true
	}
	if r.long == nil && w.isLong(c, spec) {
		w.becomeLong()
	}
	if budget := &w.scripts.unit.budget; budget.confined() && spec.Is(core.Write) {
		if err := budget.admitWrite(&w.cx, c.scope.quota.Tenant(), !r.wrote, w.memory.oom); err != nil {
			return err
		}
	}
	if spec.Is(core.Write) && !r.wrote {
		if r.long != nil && !r.long.state.CompareAndSwap(scriptKillable, scriptUnkillable) {
			return errScriptKilled
		}
		r.wrote = true
	}
	w.callInUnit(c, spec)
	if w.publisher.HasPostponed() {
		return w.limitMessages()
	}
	return nil
}

// reject replies with an error, if there is one, and reports whether it did.
func (r *scriptRun) reject(spec *core.Spec, text string) bool {
	if text == "" {
		return false
	}
	r.w.w.Error(text)
	r.w.countRejection(spec, text)
	r.w.scripts.unit.scope.countRejection(spec, text)
	return true
}

// admit adds the rules for scripts to worker.admit.
func (r *scriptRun) admit(spec *core.Spec, found resolution, args [][]byte) (refusal string) {
	w, c := r.w, r.w.scripts.unit.c
	denied := c.scope.denials()
	switch {
	case spec == nil:
		return "ERR Unknown Redis command called from script"
	case found == wrongArity:
		return "ERR Wrong number of args calling Redis command from script"
	case spec.Is(core.NoScript) && !w.s.env.Debug.AllowsInScript(spec):
		return "ERR This Redis command is not allowed from script"
	case denied&denyStale != 0 && !spec.Is(core.Stale) && !r.wrote:
		return "ERR Can not execute the command on a stale replica"
	}
	if refusal = w.admit(c, spec, args, fromScript); refusal != "" {
		return refusal
	}
	switch {
	case r.readOnly && spec.Is(core.Write|core.MayReplicate):
		return "ERR Write commands are not allowed from read-only scripts."
	case r.wrote || c.scope.replays: // stopping a script after a write would break its atomicity
		return ""
	}
	if denied != 0 && spec.Is(core.Write) {
		if text := w.deniesWrites(c, spec, denied); text != "" {
			return text
		}
		if denied&denyRecovering != 0 && w.s.bus == nil { // a script may pass as a read, but a cluster is down then
			return resp.ErrLoading
		}
	}
	if w.memory.oom && spec.Is(core.DenyOOM) && r.program.Flags&script.Declared == 0 {
		return resp.ErrOOM
	}
	return ""
}

const errNonLocalKey = "ERR Script attempted to access a non local key in a cluster node"

// routed reports whether the bound command is subject to the cluster's rules.
func (r *scriptRun) routed() bool {
	return r.w.s.bus != nil && !r.w.scripts.unit.scope.replays && len(r.w.cx.Keys) > 0
}

// checkSlot refuses keys outside the slots that the script may use, before they are locked.
func (r *scriptRun) checkSlot() string {
	if !r.routed() {
		return ""
	}
	keys := r.w.cx.Keys
	for i := range keys {
		// Whether this node has other slots must not decide the reply to a client that sees one server.
		if r.w.scripts.unit.scope.standalone && (len(r.keys) == 0 || keys[i].Slot != r.slot) {
			return core.ErrProxyScriptSlot + core.OrPinnedTenant
		}
		if keys[i].Slot != keys[0].Slot {
			return errNonLocalKey
		}
	}
	if !r.hasSlot {
		r.slot, r.hasSlot = keys[0].Slot, true
	}
	if keys[0].Slot == r.slot || r.program.Flags&(script.Declared|script.AllowCrossSlotKeys) != script.Declared {
		return ""
	}
	request := slots.Request{Slot: keys[0].Slot, ReadOnly: r.w.cx.C.Has(core.ClientReadOnly)}
	if v, _ := r.w.routed.Route(request, func() (existing, missing int) { return 1, 0 }); v != slots.Serve {
		return errNonLocalKey
	}
	return "ERR Script attempted to access keys that do not hash to the same slot"
}

// route returns the error for keys that this node does not serve, or "". The declared slot
// is judged as it was at the start, so that a cluster event cannot cut a script in half.
// So are other slots of this node, unless they migrate.
func (r *scriptRun) route(spec *core.Spec) string {
	if !r.routed() {
		return ""
	}
	w, table := r.w, r.w.routed
	if slot := w.cx.Keys[0].Slot; len(r.keys) == 0 || slot != r.slot {
		if moving := w.s.slotMoves.holds.All.Load(); moving != nil && moving.Has(slot) || w.writesFrozenKey(spec) {
			return errNonLocalKey
		}
		if now := w.s.table.Load(); !ownsStableSlot(table, slot) || !ownsStableSlot(now, slot) {
			table = now
		}
	}
	switch w.routeKeys(w.scripts.unit.c, spec, table) {
	case "":
		return ""
	case resp.ErrDownReadOnly:
		return "ERR Script attempted to execute a write command while the cluster is down and readonly"
	case resp.ErrDownState:
		return "ERR Script attempted to execute a command while the cluster is down"
	}
	return errNonLocalKey
}

func ownsStableSlot(t *slots.Table, s slots.Slot) bool {
	return t.Owner(s) == t.Myself() && t.Migrating(s) == slots.NoNode
}

// Log implements script.Host.
func (r *scriptRun) Log(level int, message string) {
	if budget := &r.w.scripts.unit.budget; budget.confined() { // it must not flood the log, or write lines that look like the node's
		r.w.s.log.Debug("Script of %s: %.1000q", budget.owner(), message)
		return
	}
	r.w.s.scripting.functions.LogFromLua(level, message)
}

// SetRepl implements script.Host.
func (r *scriptRun) SetRepl(mask int) error {
	const none, all = 0, 3
	if mask != all && r.w.scripts.unit.budget.confined() {
		return errors.New("ERR Only REPL_ALL is supported, because replicas must be able to apply all later writes")
	}
	if mask != none && mask != all {
		return errors.New("ERR Only REPL_ALL and REPL_NONE are supported, because the AOF and replicas share one stream")
	}
	r.unreplicated = mask == none
	return nil
}

// CheckCommand implements script.Host.
func (r *scriptRun) CheckCommand(args [][]byte) (allowed bool, err error) {
	spec := r.w.s.lookUp(args)
	if spec == nil {
		return false, errors.New("ERR Invalid command passed to redis.acl_check_cmd()")
	}
	return r.w.scripts.unit.scope.permits(spec, args, r.w.cx.C.DB), nil
}
