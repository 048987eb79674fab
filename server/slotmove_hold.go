package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/netx/pausing"
	"clusternode/slots"
)

// anyHeld is a quick check whether holdsSlot may be true.
func anyHeld(h *pausing.Holds) bool { return h.All.Load() != nil || h.Writes.Load() != nil }

// holdsSlot reports whether the command, which is bound, has to wait for slots that change
// their owner. One that empties databases changes all slots.
func (w *worker) holdsSlot(c *conn, spec *core.Spec) bool {
	h := &w.s.slotMoves.holds
	all, writes := h.All.Load(), h.Writes.Load()
	if all == nil && writes == nil || c.Has(core.ClientImports) {
		return false
	}
	unit := &w.scripts.unit
	if unit.c != nil && !unit.budget.confined() { // a script may use any slot, whatever it declares
		return all != nil || spec == w.s.specs.exec || spec.Is(core.Write|core.MayReplicate)
	}
	write := spec.Is(core.Write) || unit.c != nil && (spec == w.s.specs.exec || spec.Is(core.MayReplicate))
	touches := func(s slots.Slot) bool { return all != nil && all.Has(s) || write && writes != nil && writes.Has(s) }
	if spec != w.s.specs.exec {
		for i := range w.cx.Keys {
			if touches(w.cx.Keys[i].Slot) {
				return true
			}
		}
		return write && len(w.cx.Keys) == 0
	}
	for i := range c.multi {
		queued := c.multi[i].spec
		if write = write || queued.Is(core.Write); queued.Is(core.Write) && len(queued.Keys) == 0 && queued.FindKeys == nil {
			return true
		}
	}
	for _, s := range c.appendQueuedSlots(w.cx.Env, make([]slots.Slot, 0, 32)) {
		if touches(s) {
			return true
		}
	}
	return false
}
