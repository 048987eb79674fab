package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/script"
	"clusternode/resp"
	"clusternode/slots"
)

// What commands cost is counted per slot while cluster-slot-stats-enabled says
// so, for CLUSTER SLOT-STATS: time in handlers, and the bytes of requests and
// replies. A command belongs to the slot of its first key, and is counted under
// that slot's lock. What arises elsewhere goes through Env.ChargeSlot.

// bindSlotUsage connects the counting with its directive.
func (s *Server) bindSlotUsage() {
	s.apply(func() error {
		s.env.CountSlotUsage(s.cfg.Bool("cluster-slot-stats-enabled") && s.cfg.Bool("cluster-enabled"))
		return nil
	}, "cluster-slot-stats-enabled")
}

// resetSlotUsage begins the counting anew; the world is stopped.
func (s *Server) resetSlotUsage() {
	for i := range slots.Slot(slots.Count) {
		s.env.ResetSlotUsage(i)
	}
}

// forgetUsage begins anew for the slots that the node's shard had in one table
// and has not in the next.
func (s *Server) forgetUsage(was, now *slots.Table) {
	if s.env.Usage.Load() == nil || was == nil {
		return
	}
	var lost []slots.Slot
	for i := range slots.Slot(slots.Count) {
		if was.Mine(i) && !now.Mine(i) {
			lost = append(lost, i)
		}
	}
	if len(lost) == 0 {
		return
	}
	s.pool.goUse(func(w *worker) {
		for _, i := range lost {
			w.locker.Lock(i)
			s.env.ResetSlotUsage(i)
			w.locker.Unlock(i)
		}
	})
}

// chargeBytes counts the request and the reply, of which there was so much
// before, of the command that ran.
func (w *worker) chargeBytes(u *core.SlotUsages, args [][]byte, before int) {
	if len(w.cx.Keys) > 0 && !w.scripts.run.running() { // a script is charged as a whole
		o := &u[w.cx.Keys[0].Slot]
		o.NetIn += resp.RequestSize(args)
		o.NetOut += int64(w.replyBytes() - before)
	}
}

// chargeTime counts the time of the command that ran.
func (w *worker) chargeTime(u *core.SlotUsages, nanos int64) {
	if len(w.cx.Keys) > 0 && !w.scripts.run.running() {
		u[w.cx.Keys[0].Slot].CPU += nanos
	}
}

// chargeExec counts what a transaction costs beside its commands: MULTI and EXEC,
// the replies to them, and QUEUED for each command.
func (w *worker) chargeExec(u *core.SlotUsages, s slots.Slot, queued int) {
	u[s].NetIn += int64(len("*1\r\n$5\r\nmulti\r\n*1\r\n$4\r\nexec\r\n"))
	u[s].NetOut += int64(len("+OK\r\n*\r\n") + resp.Digits(queued) + queued*len("+QUEUED\r\n"))
}

// chargeWait counts a blocking command when its wait has ended, with a reply of that many bytes.
func (w *worker) chargeWait(b *blocking, reply int) {
	if len(b.keys) > 0 && w.s.env.Usage.Load() != nil {
		w.s.env.ChargeSlot(b.keys[0].slot, core.SlotUsage{CPU: b.nanos, NetIn: resp.RequestSize(b.args), NetOut: int64(reply)})
	}
}

// chargeScript counts a script without declared keys for the slot that it used, if it may use only one. reply and
// effects are the bytes that it produced.
func (w *worker) chargeScript(r *scriptRun, reply, effects int) {
	if len(r.keys) == 0 && r.hasSlot && !w.scripts.unit.restart && r.program.Flags&(script.Declared|script.AllowCrossSlotKeys) == script.Declared {
		out := reply + effects*w.s.repl.primary.ReplicaCount()
		w.s.env.ChargeSlot(r.slot, core.SlotUsage{CPU: w.tick() - r.began, NetIn: resp.RequestSize(r.args), NetOut: int64(out)})
	}
}

// chargeEffects counts the bytes that the command or transaction that ran sends to each replica.
func (w *worker) chargeEffects(spec *core.Spec, n int) {
	u := core.SlotUsage{NetOut: int64(n * w.s.repl.primary.ReplicaCount())}
	switch {
	case u.NetOut <= 0:
	case spec != w.s.specs.exec && len(w.cx.Keys) > 0:
		w.s.env.ChargeSlot(w.cx.Keys[0].Slot, u)
	case spec == w.s.specs.exec && len(w.slots) > 0 && w.slots[0] < crossSlotLock:
		w.s.env.ChargeSlot(w.slots[0], u)
	}
}
