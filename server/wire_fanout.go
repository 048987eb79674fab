package server

import (
	"sync/atomic"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/slots"
)

// serveFanout answers another node that coordinates a command for all shards.
func (w *worker) serveFanout(c *conn, args [][]byte) {
	x, node := &w.cx, w.s.net.fanout
	x.C, x.Args, x.Now, x.Locker = &c.Client, args, w.unixMillis(), w.locker
	if text := node.Refusal(x); text != "" {
		w.reject(c, nil, text)
		return
	}
	if c.scope.denials().hidesSlots(w.s.repl.Commits) { // an answer would wait for a commit, even if it is an error
		w.reject(c, nil, errNoInSyncReplicas)
		return
	}
	if !c.queries.ofNode { // the connection's owner gets here before a pooled worker does
		c.queries.ofNode = true
	}
	if w.l != nil {
		w.offload(c, args)
	} else {
		w.callOutside(c, func() { node.Serve(x) })
		w.repl.needs.exactFor = nil // the answer may reveal any write
		w.tick()
	}
}

// fanoutHost implements fanout.Host. It dials as the proxy does.
type fanoutHost struct{ proxyHost }

func (h fanoutHost) Unavailable() string {
	s := h.s
	if !s.Replica() {
		s.bus.node.AwaitLease()
	}
	switch denied := denial(s.denials.Load()); {
	case denied&(denyLoading|denyAsyncLoading) != 0 || denied&denyRecovering != 0 && s.recovering():
		return "is loading its data"
	case denied&denyStale != 0:
		return "has lost its primary"
	case denied.hidesSlots(s.repl.Commits):
		return "has too few in-sync replicas"
	case !s.Replica() && s.bus.Leased() <= 0:
		return "cannot reach a majority of the voters"
	}
	return ""
}

func (fanoutHost) Account(x *core.Ctx) *atomic.Pointer[acl.Account] {
	return &scopeOf(x).account
}

func (fanoutHost) Locked(x *core.Ctx, slot slots.Slot, f func()) {
	migrateExecutor{w: workerOf(x)}.Locked([]slots.Slot{slot}, f)
}

func (h fanoutHost) BeginWrite(x *core.Ctx, spec *core.Spec, slot slots.Slot) (paused bool, refusal string) {
	w := workerOf(x)
	x.Effects.Begin(w.propagates()) // a replica may have connected since the command began
	w.repl.needs.wroteAll = true
	if scopeOf(x).replays {
		return false, ""
	}
	if scopeOf(x).denials()&denyInSync != 0 {
		return false, errNoInSyncReplicas
	}
	held := h.s.slotMoves.holds.Writes.Load()
	paused = held != nil && held.Has(slot) || h.s.pause.holds(x.Now, spec, connOf(x))
	return paused, w.deniesWrites(connOf(x), spec, denial(h.s.denials.Load()))
}
