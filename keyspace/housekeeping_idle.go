package keyspace

import "time"

// Housekeeping that has nothing to do rests: each wake-up of an idle process
// costs far more than what it then does, since the Go scheduler starts watching
// again. It looks around once in restPeriod, and is woken when there is an earlier
// deadline, or something to collect.
const restPeriod = time.Second

// mayRest decides after a run whether the next one has time.
func (h *housekeeper) mayRest() bool {
	if !h.idle() {
		return false
	}
	h.resting.Store(true) // first, so that a deadline that comes after the check ends the rest
	if h.expiryMayRest() {
		return true
	}
	h.resting.Store(false)
	return false
}

// idle reports whether the last run left nothing for the next.
func (h *housekeeper) idle() bool {
	h.mu.Lock()
	dead := len(h.dbs) + len(h.remains) + len(h.trees) + len(h.kept)
	h.mu.Unlock()
	h.turn.Lock()
	busy := h.evac.busy() || h.ks.compression.pass.running
	h.turn.Unlock()
	return dead == 0 && !busy && h.ks.pool.Stats().Spare <= h.spare()
}

// endRest wakes housekeeping if it rests.
func (h *housekeeper) endRest() {
	if h.resting.Load() {
		h.wake()
	}
}
