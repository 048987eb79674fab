package server

import (
	"sync"
	"sync/atomic"

	"clusternode/command"
	"clusternode/slots"
)

// While slots change their owner, their commands wait. First writes do, on the source, so that
// the target can get the last ones. From when the source has given the slots away until the
// target has them for certain, reads do as well, on both.

// holds are the slots whose commands wait. Clients stand in lot meanwhile.
type holds struct {
	writes atomic.Pointer[slots.Set] // nil: none
	all    atomic.Pointer[slots.Set]
	// promoting is set while the table that makes this replica a primary waits to take effect.
	promoting atomic.Bool

	mu    sync.Mutex
	wants map[*slots.Set]bool // guarded by mu: what writes is the union of
	lot   pause
}

// hold lets writes to some slots wait until release.
func (h *holds) hold(set *slots.Set) (release func()) {
	own := *set
	h.change(func() { h.wants[&own] = true })
	return func() { h.change(func() { delete(h.wants, &own) }) }
}

func (h *holds) change(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.wants == nil {
		h.wants = make(map[*slots.Set]bool)
	}
	f()
	var sum *slots.Set
	for set := range h.wants {
		if sum == nil {
			sum = new(slots.Set)
		}
		sum.Union(set)
	}
	h.writes.Store(sum)
	h.callLocked()
}

// callLocked lets those who stand in the lot look again.
func (h *holds) callLocked() {
	h.lot.release(pauseFailover)
	if h.writes.Load() != nil || h.all.Load() != nil || h.promoting.Load() {
		h.lot.hold(pauseFailover)
	}
}

// between is called with each view before and after its table takes effect: what waits in
// either of them does so all the time.
func (h *holds) between(now, next *slots.Set) {
	if now == nil && next == nil && h.all.Load() == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if now != nil && next != nil {
		both := *now
		both.Union(next)
		next = &both
	} else if next == nil {
		next = now
	}
	h.all.Store(next)
	h.callLocked()
}

// setPromoting starts or ends the wait of commands that the old table would redirect.
func (h *holds) setPromoting(on bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.promoting.Swap(on) != on {
		h.callLocked()
	}
}

// awaitHolds makes the client run its command again when the holds have changed, or at once if there are none.
func (w *worker) awaitHolds(c *conn, spec *command.Spec) (v verdict, decided bool) {
	c.lastCmd = spec
	if c.parked != parkOffload { // else the pooled worker waits
		w.s.slotMoves.holds.lot.add(c)
	}
	return setAside, true
}

// holdsSlot reports whether the command, which is bound, has to wait for slots that change
// their owner. One that empties databases changes all slots.
func (w *worker) holdsSlot(c *conn, spec *command.Spec) bool {
	h := &w.s.slotMoves.holds
	all, writes := h.all.Load(), h.writes.Load()
	if all == nil && writes == nil || c.Has(command.ClientImports) {
		return false
	}
	if w.unit.c != nil { // a script may use any slot, whatever it declares
		return all != nil || spec == w.s.execSpec || spec.Is(command.Write|command.MayReplicate)
	}
	write := spec.Is(command.Write)
	touches := func(s slots.Slot) bool { return all != nil && all.Has(s) || write && writes != nil && writes.Has(s) }
	if spec != w.s.execSpec {
		for i := range w.cx.Keys {
			if touches(w.cx.Keys[i].Slot) {
				return true
			}
		}
		return write && len(w.cx.Keys) == 0
	}
	for i := range c.multi {
		queued := c.multi[i].spec
		if write = write || queued.Is(command.Write); queued.Is(command.Write) && len(queued.Keys) == 0 && queued.FindKeys == nil {
			return true
		}
	}
	for key := range c.queuedKeys {
		if touches(slots.Of(key)) {
			return true
		}
	}
	return false
}
