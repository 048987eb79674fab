package server

import (
	"slices"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/pausing"
	"clusternode/migration/transfer"
	"clusternode/slots"
)

// The server's part in a key-by-key migration of a synchronous shard. See transfer.OpenSlots.

// checkMigrating returns what a command for a migrating slot must wait for, or get as its error, before it is routed.
// That has to come first, because ASK is as wrong as a write while the slot is held or frozen.
func (w *worker) checkMigrating(c *conn, spec *core.Spec, t *slots.Table) (waits bool, refusal string) {
	slot, hasSlot := w.firstSlot(c, spec)
	if !hasSlot || t.Migrating(slot) == slots.NoNode {
		return false, ""
	}
	moves := &w.s.slotMoves
	if all := moves.holds.All.Load(); all != nil && all.Has(slot) {
		return true, ""
	}
	writes := func(s *core.Spec) bool { return s.Is(core.Write|core.MayReplicate) && !s.Is(core.PubSub) }
	if queues(&c.Client, spec) || !writes(spec) && !(spec == w.s.specs.exec && c.queuedAny(writes)) {
		return false, ""
	}
	if frozen := moves.holds.Frozen.Load(); frozen != nil && frozen.Has(slot) {
		return true, ""
	}
	if !moves.open.Unsettled(slot) {
		return false, ""
	}
	if moves.open.Overdue() {
		return false, transfer.ErrUnsettled
	}
	return true, ""
}

// firstSlot returns the slot of the bound command's first key, or of its transaction's.
func (w *worker) firstSlot(c *conn, spec *core.Spec) (slot slots.Slot, exists bool) {
	if spec == w.s.specs.exec {
		if queued := c.appendQueuedSlots(w.cx.Env, make([]slots.Slot, 0, 32)); len(queued) > 0 {
			return queued[0], true
		}
	} else if len(w.cx.Keys) > 0 {
		return w.cx.Keys[0].Slot, true
	}
	return 0, false
}

// writesFrozenKey reports whether a script's call would change a key that may have a copy on the target of a migration.
// Only a script that has not declared the slot can get that far.
func (w *worker) writesFrozenKey(spec *core.Spec) bool {
	slot := w.cx.Keys[0].Slot
	if !spec.Is(core.Write) || !w.s.repl.Commits.Synchronous() || w.s.table.Load().Migrating(slot) == slots.NoNode {
		return false
	}
	inFlight := func(k core.Key) bool { return w.s.keyMoves.InFlight(k.DB, k.Bytes) }
	return slices.ContainsFunc(w.cx.Keys, inFlight) || w.s.slotMoves.open.Unsettled(slot)
}

// noteAsk records that an ASK redirection reveals that a key is gone, like a read.
func (w *worker) noteAsk(slot slots.Slot) {
	if t, n := w.s.repl.Commits, &w.repl.needs; t.Synchronous() {
		n.offset = max(n.offset, t.LastWrite(uint16(slot)))
		w.lease.needed = true
	}
}

// openHost implements transfer.OpenHost.
type openHost struct{ transferHost }

func (h openHost) Freeze(set *slots.Set) { h.s.slotMoves.holds.Freeze(set) }
func (h openHost) LastConnection() int64 { return h.s.clients.nextID.Load() }
func (h openHost) Serves() bool {
	return h.s.life.isLoaded() && !h.s.recovering() && !h.s.repl.Replica.Load()
}

func (h openHost) WithSlot(slot slots.Slot, f func(x *core.Ctx, writable bool)) {
	h.s.pool.use(func(w *worker) {
		w.x.Leave()
		defer w.x.Enter()
		w.cx.C = new(core.Client)
		migrateExecutor{w: w}.Locked([]slots.Slot{slot}, func() {
			paused := h.s.pause.Wanted(pausing.ForFailover) || h.s.pause.Until.Load() > w.cx.Now
			f(&w.cx, h.Serves() && !paused && !h.s.ending())
		})
	})
}

func (h openHost) AwaitSlotCommit(slot slots.Slot, end time.Time) bool {
	t := h.s.repl.Commits
	if !t.Synchronous() { // the mode is only requested so far
		return true
	}
	losses, offset := t.Losses(), min(t.LastWrite(uint16(slot)), h.s.repl.Stream.Offset())
	for t.Offset() < offset {
		if time.Now().After(end) || h.s.ending() {
			return false
		}
		h.s.repl.Stream.Wake()
		time.Sleep(50 * time.Microsecond)
	}
	return t.Losses() == losses
}
