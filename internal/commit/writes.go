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

	// While writes are refused, latest is the last write to any slot. At other times, writers would contend for it.
	latest      atomic.Int64
	raiseLatest atomic.Bool
	knowsLatest atomic.Bool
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
	w.latest.Store(0)
	w.before.Store(All)
	synchronous.Store(true)
	w.before.Store(end())
}

// trackLatest starts or stops keeping latest. A writer stores its offset first and then reads raiseLatest, so either it
// raises latest, or the scan finds its write.
func (w *writes) trackLatest(on bool) {
	w.knowsLatest.Store(false)
	w.raiseLatest.Store(on)
	if !on {
		return
	}
	for i := range w.bySlot {
		raise(&w.latest, w.bySlot[i].Load())
	}
	w.knowsLatest.Store(true)
}

func raise(a *atomic.Int64, offset int64) {
	for last := a.Load(); last < offset && !a.CompareAndSwap(last, offset); {
		last = a.Load()
	}
}

// Wrote records a write to a slot, which the caller has locked.
func (w *writes) Wrote(slot uint16, offset int64) {
	w.bySlot[slot].Store(offset)
	if w.raiseLatest.Load() {
		raise(&w.latest, offset)
	}
}

// WroteAll records a write that may concern any slot.
func (w *writes) WroteAll(offset int64) { raise(&w.any, offset) }

// LastWrite is the offset that a read of a slot, which the caller has locked, must wait for. It may be All.
func (w *writes) LastWrite(slot uint16) int64 { return max(w.LastWriteToAll(), w.bySlot[slot].Load()) }

// LastWriteToAll is the offset that every read must wait for. It may be All.
func (w *writes) LastWriteToAll() int64 { return max(w.before.Load(), w.any.Load()) }

// LastWriteToAny is the offset that a read of all slots must wait for, or All unless writes are refused. The end of the
// stream would not do then, because nobody acknowledges its heartbeats.
func (w *writes) LastWriteToAny() int64 {
	if !w.knowsLatest.Load() {
		return All
	}
	return max(w.LastWriteToAll(), w.latest.Load())
}
