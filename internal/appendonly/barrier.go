package appendonly

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/netx"
)

const (
	// aofStuckAfter is how long a write waits for an fsync before replies stop waiting
	// for that write. They wait again after StuckLimit, which bounds the possible
	// loss. Redis postpones its writes for the same two seconds. A bootProof allows no such loss.
	aofStuckAfter = 50 * time.Millisecond
	StuckLimit    = 2 * time.Second
	// aofFastIO is the longest write or fsync after which workers still do the next one.
	aofFastIO = time.Millisecond
	// inlineLimit is the most that a worker writes itself, in bytes.
	inlineLimit = 1 << 20
)

// NoBarrier is the cleared offset while replies do not wait for the AOF.
const NoBarrier = math.MaxInt64

// aofBarrier is the AOF's part of the reply barrier (server/barrier.go).
type aofBarrier struct {
	// cleared is the stream offset that is written, or fsynced with appendfsync always.
	// It is NoBarrier while the AOF is off, is failing or has no base yet.
	cleared  atomic.Int64
	clearing func(offset int64) // Options.Clearing; constant
	// behindFsyncSince is when a write began that may be waiting for an fsync, in ns
	// since Init; 0 if there is none.
	behindFsyncSince atomic.Int64
	// failures counts the times that appendfsync always could not be honored.
	failures atomic.Uint32
	// ackWaits is set while a replica has applied more than it may acknowledge.
	ackWaits atomic.Bool

	stallMu                 sync.Mutex
	stalledAt, stalledSince int64 // see StalledFor
}

// HoldsReplies reports whether replies wait for the AOF: it is on, has a base and is not failing.
func (a *AOF) HoldsReplies() bool { return a.cleared.Load() != NoBarrier }

// Strict reports whether replies wait for an fsync, not only for a write.
func (a *AOF) Strict() bool { return a.strict.Load() }

// Failures counts the times that appendfsync always could not be honored.
func (a *AOF) Failures() uint32 { return a.failures.Load() }

// FailedSince reports whether the AOF is failing, and appendfsync always has failed since Failures returned n.
// A bootProof that cannot be withdrawn counts as such a failure.
func (a *AOF) FailedSince(n uint32) bool {
	return (a.failing.Load() || a.boot.isFalse()) && n != a.failures.Load()
}

// advanced wakes the owners of held replies, if there are any.
func (a *AOF) advanced() {
	if a.awaited.Load() {
		a.host.Advanced()
	}
	if a.ackWaits.Load() && a.ackWaits.Swap(false) {
		a.proof.signalAck()
	}
}

// ClearedOffset is the offset up to which replies need not wait for the AOF.
func (a *AOF) ClearedOffset() int64 {
	if a.syncsLastCopy() { // the writer may not have noticed yet
		if cleared := a.cleared.Load(); cleared != NoBarrier {
			return min(cleared, a.synced.Load())
		}
	}
	if since := a.behindFsyncSince.Load(); since != 0 && !a.boot.binds(a) {
		if stuck := time.Duration(a.sinceStart() - since); stuck >= aofStuckAfter && stuck < StuckLimit {
			return NoBarrier
		}
	}
	return a.cleared.Load()
}

// StalledFor reports for how many ns the AOF has held replies without progress. It must be
// called periodically.
func (a *AOF) StalledFor(now int64) int64 {
	b := &a.aofBarrier
	b.stallMu.Lock()
	defer b.stallMu.Unlock()
	switch cleared := a.ClearedOffset(); {
	case cleared >= a.repl.Stream.Offset():
		b.stalledSince = 0
		return 0
	case b.stalledSince == 0 || cleared != b.stalledAt:
		b.stalledAt, b.stalledSince = cleared, now
		a.repl.Stream.Wake() // a long command may not have done so yet
	}
	return now - b.stalledSince
}

// publish updates the barrier. All that the cursor has passed is written, unless the
// AOF is failing or an fsync follows.
func (w *Writer) publish() {
	switch {
	case w.fresh || w.a.failing.Load():
		w.a.clear(NoBarrier)
	case w.a.strict.Load():
		w.a.clear(w.a.synced.Load())
	default:
		w.a.clear(w.c.Offset())
	}
	w.a.advanced()
}

func (a *AOF) clear(offset int64) {
	a.announce(offset)
	a.cleared.Store(offset)
}

func (a *AOF) announce(offset int64) {
	if a.clearing != nil {
		a.clearing(offset)
	}
}

// behindFsync marks the start of I/O that may have to wait for an fsync. The caller
// calls done at its end.
func (w *Writer) behindFsync() (done func()) {
	if w.a.strict.Load() {
		return func() {}
	}
	w.a.behindFsyncSince.Store(w.a.sinceStart())
	stuck := time.AfterFunc(aofStuckAfter, func() {
		w.a.announce(NoBarrier)
		w.a.advanced()
	})
	return func() {
		stuck.Stop()
		w.a.behindFsyncSince.Store(0)
	}
}

// writtenUpTo writes the stream if the caller can do so, and returns how much of it up to offset is cleared. If that is
// not all, AckDue receives later.
func (a *AOF) writtenUpTo(offset int64) int64 {
	if a.ClearedOffset() >= offset {
		return offset
	}
	if w := a.Current(); w != nil {
		w.WriteHere()
	}
	if a.ClearedOffset() >= offset {
		return offset
	}
	a.ackWaits.Store(true)
	a.repl.Stream.Wake()
	return min(offset, a.ClearedOffset())
}

// WriteHere lets a worker write, and with appendfsync always fsync, in place of the
// writer goroutine. It does nothing if that is busy or the I/O is likely to be slow.
// The caller wakes the stream's readers afterwards, in case bytes are left.
func (w *Writer) WriteHere() {
	if !w.mu.TryLock() {
		return
	}
	defer w.mu.Unlock()
	if w.fresh || w.a.failing.Load() || w.c.Lost() || w.turns.Load() != nil || w.c.Lag() == 0 || w.mayBlock() {
		return
	}
	w.followPolicy()
	wasSynced := !w.unsynced
	_, err := w.take()
	if err == nil && w.a.strict.Load() {
		err = w.sync()
	}
	if err != nil {
		w.fail(err)
	}
	// The first unsynced write must start the everysec timer.
	if err != nil || w.c == nil || wasSynced && w.unsynced {
		w.ring()
	}
}

// mayBlock reports whether the next write is likely to take too long for a worker.
func (w *Writer) mayBlock() bool {
	return w.a.syncing.Load() || w.c.Lag() > inlineLimit || w.writeTook > aofFastIO ||
		w.a.strict.Load() && w.syncTook > aofFastIO || w.a.flushSleep.Load() > 0
}

// debugSleep delays a write as DEBUG AOF-FLUSH-SLEEP asks.
func (w *Writer) debugSleep() {
	if d := time.Duration(w.a.flushSleep.Load()); d > 0 {
		netx.Sleep(w.a.stopping, d)
	}
}
