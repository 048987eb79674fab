package server

import (
	"time"

	"clusternode/internal/command/core"
)

// retryWhileHeld is how often a blocked command that is due checks whether writes are allowed again.
const retryWhileHeld = 20 * time.Millisecond

// scheduleRetry runs a blocked command again at a time, in unix milliseconds, even if no key
// changes; 0 is never. The caller holds the command's slots, and nobody can end the wait.
func (w *worker) scheduleRetry(b *blocking, at int64) {
	if at == 0 {
		return
	}
	delay := time.Duration(min(max(at-w.cx.Now, 1), maxPause)) * time.Millisecond
	if b.retry == nil {
		s := w.s
		b.retry = time.AfterFunc(time.Hour, func() {
			if !b.Over() {
				s.tasks.Go(func() { s.retryBlocked(b) })
			}
		})
	}
	b.retry.Reset(delay)
}

// retryBlocked runs a blocked command whose retry time has come. Unlike a client's
// command, the timer has not passed the checks that hold writes back.
func (s *Server) retryBlocked(b *blocking) {
	s.pool.use(func(w *worker) {
		k := &b.keys[0]
		w.x.LockSlots(b.slots)
		all, writes := s.slotMoves.holds.All.Load(), s.slotMoves.holds.Writes.Load()
		switch {
		case b.Over():
		case s.pause.Until.Load() != 0, s.denials.Load() != 0, all != nil && all.Has(k.slot), writes != nil && writes.Has(k.slot):
			b.retry.Reset(retryWhileHeld)
		default:
			w.serveOne(deferredWait{b: b, key: core.ReadyKey{DB: b.db, Slot: k.slot, Hash: k.hash, Key: string(k.name)}})
			w.appendEffects()
		}
		s.ks.UnlockMany(b.slots)
		w.serveDeferred(nil)
	})
}
