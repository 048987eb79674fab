package appendonly

import (
	"time"

	"clusternode/internal/observe/activity"
)

// Other nodes give up their copies of data when this node has taken it over: after a failover and after a slot
// migration. These methods tell whether its AOF has that data.

// Covers reports whether a restart would recover the stream up to offset, as far as the configuration promises that.
// It promises nothing while the AOF is off, or before the first base after CONFIG SET appendonly yes.
func (a *AOF) Covers(offset int64) bool {
	switch {
	case a.outdated.Load():
		return false
	case a.failing.Load():
		return a.synced.Load() >= offset
	}
	return a.cleared.Load() >= offset
}

// SyncsEachWrite reports whether the AOF is on with appendfsync always, or still has a proof that says so.
func (a *AOF) SyncsEachWrite() bool {
	return a.proof.bound.Load() || a.Current() != nil && a.configuredPolicy() == syncAlways
}

// RequestSync starts an fsync of the stream up to its current end, whatever appendfsync says, and returns that offset.
func (a *AOF) RequestSync() (offset int64) {
	offset = a.repl.Stream.Offset()
	if w := a.Current(); w != nil {
		a.wanted.Store(offset)
		w.ring()
	}
	return offset
}

// AwaitSync is RequestSync that waits for the fsync. It reports false if that has not ended by end.
func (a *AOF) AwaitSync(end time.Time) bool {
	offset := a.RequestSync()
	for !a.Covers(offset) || a.HoldsReplies() && a.synced.Load() < offset {
		if time.Now().After(end) {
			return false
		}
		activity.File(func() { time.Sleep(200 * time.Microsecond) })
	}
	return true
}
