package server

import (
	"sync/atomic"
	"time"
)

const (
	// inlineLimit is the most that a worker writes to the AOF itself, in bytes.
	inlineLimit = 1 << 20
	// aofStuckAfter is how long a write waits for an fsync before replies stop waiting
	// for that write. They wait again after aofStuckLimit, which bounds the possible
	// loss. Redis postpones its writes for the same two seconds.
	aofStuckAfter = 50 * time.Millisecond
	aofStuckLimit = 2 * time.Second
	// aofFastIO is the longest write or fsync after which workers still do the next one.
	aofFastIO = time.Millisecond
)

// aofBarrier is the AOF's part of the reply barrier (barrier.go).
type aofBarrier struct {
	// cleared is the stream offset that is written, or fsynced with appendfsync always.
	// It is noBarrier while the AOF is off, is failing or has no base yet.
	cleared atomic.Int64
	// behindFsyncSince is when a write began that may be waiting for an fsync, in ns
	// since the server's start; 0 if there is none.
	behindFsyncSince atomic.Int64
	// failures counts the times that appendfsync always could not be honored.
	failures atomic.Uint32

	// Owned by the caller of aofStalledFor.
	stalledAt, stalledSince int64
}

// aofClearedOffset is the offset up to which replies need not wait for the AOF.
func (s *Server) aofClearedOffset() int64 {
	if since := s.aof.behindFsyncSince.Load(); since != 0 {
		if stuck := time.Duration(s.sinceStart() - since); stuck >= aofStuckAfter && stuck < aofStuckLimit {
			return noBarrier
		}
	}
	return s.aof.cleared.Load()
}

// aofStalledFor reports for how many ns the AOF has held replies without progress. One
// goroutine calls it periodically.
func (s *Server) aofStalledFor(now int64) int64 {
	b := &s.aof.aofBarrier
	switch cleared := s.aofClearedOffset(); {
	case cleared >= s.repl.Stream.Offset():
		b.stalledSince = 0
		return 0
	case b.stalledSince == 0 || cleared != b.stalledAt:
		b.stalledAt, b.stalledSince = cleared, now
		s.repl.Stream.Wake() // a long command may not have done so yet
	}
	return now - b.stalledSince
}

// publish updates the barrier. All that the cursor has passed is written, unless the
// AOF is failing or an fsync follows.
func (w *aofWriter) publish() {
	switch {
	case w.fresh || w.a.failing.Load():
		w.a.cleared.Store(noBarrier)
	case w.a.strict.Load():
		w.a.cleared.Store(w.a.synced.Load())
	default:
		w.a.cleared.Store(w.c.Offset())
	}
	w.s.barrier.advanced()
}

// behindFsync marks the start of I/O that may have to wait for an fsync. The caller
// calls done at its end.
func (w *aofWriter) behindFsync() (done func()) {
	if w.a.strict.Load() {
		return func() {}
	}
	w.a.behindFsyncSince.Store(w.s.sinceStart())
	stuck := time.AfterFunc(aofStuckAfter, w.s.barrier.advanced)
	return func() {
		stuck.Stop()
		w.a.behindFsyncSince.Store(0)
	}
}

// writeHere lets a worker write, and with appendfsync always fsync, in place of the
// writer goroutine. It does nothing if that is busy or the I/O is likely to be slow.
func (w *aofWriter) writeHere() {
	if !w.mu.TryLock() {
		return
	}
	defer w.mu.Unlock()
	if w.fresh || w.a.failing.Load() || w.c.Lost() || w.turns.Load() != nil || w.c.Lag() == 0 || w.mayBlock() {
		return
	}
	wasSynced := !w.unsynced
	_, err := w.take()
	if err == nil && w.a.strict.Load() {
		err = w.sync()
	}
	if err != nil {
		w.fail(err)
	}
	// Next re-arms the cursor. The first unsynced write must start the everysec timer.
	if err != nil || w.c == nil || w.c.Next() != nil || wasSynced && w.unsynced {
		w.ring()
	}
}

// mayBlock reports whether the next write is likely to take too long for a worker.
func (w *aofWriter) mayBlock() bool {
	return w.a.syncing.Load() || w.c.Lag() > inlineLimit || w.writeTook > aofFastIO ||
		w.a.strict.Load() && w.syncTook > aofFastIO || w.s.env.Debug.AOFFlushSleep.Load() > 0
}

// debugSleep delays a write as DEBUG AOF-FLUSH-SLEEP asks.
func (w *aofWriter) debugSleep() {
	if d := time.Duration(w.s.env.Debug.AOFFlushSleep.Load()); d > 0 {
		select {
		case <-time.After(d):
		case <-w.s.life.stopping:
		}
	}
}
