package commit

import "sync/atomic"

// slotCount is the number of hash slots.
const slotCount = 16384

// writes holds the stream offset of the last write to each slot, so that a read waits only for its own slot.
// Its exported methods may be called only after Tracker.Synchronous has returned true.
type writes struct {
	bySlot *[slotCount]atomic.Int64
	before atomic.Int64 // covers the writes from before synchronous replication began
	any    atomic.Int64 // the last write that concerned every slot
}

// begin sets synchronous. A writer appends first and then reads that flag, so its write is either recorded or before end.
func (w *writes) begin(synchronous *atomic.Bool, end func() int64) {
	if w.bySlot == nil {
		w.bySlot = new([slotCount]atomic.Int64)
	}
	for i := range w.bySlot { // a full resynchronization may have lowered the offsets
		w.bySlot[i].Store(0)
	}
	w.any.Store(0)
	w.before.Store(All)
	synchronous.Store(true)
	w.before.Store(end())
}

// Wrote records a write to a slot, which the caller has locked.
func (w *writes) Wrote(slot uint16, offset int64) { w.bySlot[slot].Store(offset) }

// WroteAll records a write that may concern any slot.
func (w *writes) WroteAll(offset int64) {
	for last := w.any.Load(); last < offset && !w.any.CompareAndSwap(last, offset); {
		last = w.any.Load()
	}
}

// LastWrite is the offset that a read of a slot, which the caller has locked, must wait for. It may be All.
func (w *writes) LastWrite(slot uint16) int64 {
	return max(w.before.Load(), w.any.Load(), w.bySlot[slot].Load())
}
