package pausing

import (
	"sync"
	"sync/atomic"

	"clusternode/slots"
)

// While slots change their owner, their commands wait. First writes do, on the source, so that
// the target can get the last ones. From when the source has given the slots away until the
// target has them for certain, reads do as well, on both.

// Holds are the slots whose commands wait. Clients stand in Lot meanwhile.
type Holds struct {
	Writes atomic.Pointer[slots.Set] // nil: none
	All    atomic.Pointer[slots.Set]
	// Frozen are migrating slots whose writes wait. Unlike Writes, they do not stop scripts of other slots.
	Frozen atomic.Pointer[slots.Set]
	// Promoting is set while the table that makes this replica a primary waits to take effect.
	Promoting atomic.Bool

	mu    sync.Mutex
	wants map[*slots.Set]bool // guarded by mu: what Writes is the union of; the value is true for a handover
	Lot   Pause
}

// Hold lets writes to some slots wait until release, for their handover to another node.
func (h *Holds) Hold(set *slots.Set) (release func()) { return h.hold(*set, true) }

// HoldForKeys is Hold for a MIGRATE, which leaves the slots where they are.
func (h *Holds) HoldForKeys(set *slots.Set) (release func()) { return h.hold(*set, false) }

func (h *Holds) hold(set slots.Set, handover bool) (release func()) {
	h.change(func() { h.wants[&set] = handover })
	return func() { h.change(func() { delete(h.wants, &set) }) }
}

// HandsOver reports whether a slot is held for a handover.
func (h *Holds) HandsOver(slot slots.Slot) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for set, handover := range h.wants {
		if handover && set.Has(slot) {
			return true
		}
	}
	all := h.All.Load()
	return all != nil && all.Has(slot)
}

func (h *Holds) change(f func()) {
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
	h.Writes.Store(sum)
	h.callLocked()
}

// callLocked lets those who stand in the lot look again.
func (h *Holds) callLocked() {
	h.Lot.Release(ForFailover)
	if h.Writes.Load() != nil || h.All.Load() != nil || h.Frozen.Load() != nil || h.Promoting.Load() {
		h.Lot.Hold(ForFailover)
	}
}

// Between is called with each view before and after its table takes effect: what waits in
// either of them does so all the time.
func (h *Holds) Between(now, next *slots.Set) {
	if now == nil && next == nil && h.All.Load() == nil {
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
	h.All.Store(next)
	h.callLocked()
}

// Freeze replaces Frozen.
func (h *Holds) Freeze(set *slots.Set) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.Frozen.Swap(set) != set {
		h.callLocked()
	}
}

// SetPromoting starts or ends the wait of commands that the old table would redirect.
func (h *Holds) SetPromoting(on bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.Promoting.Swap(on) != on {
		h.callLocked()
	}
}
