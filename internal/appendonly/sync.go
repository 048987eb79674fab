package appendonly

import (
	"time"

	"clusternode/internal/observe/latency"
)

// due reports whether RequestSync or appendfsync everysec wants a sync now.
func (w *Writer) due() bool {
	if !w.fresh && !w.a.syncing.Load() && w.a.synced.Load() < min(w.a.wanted.Load(), w.c.Offset()) {
		return true
	}
	if !w.unsynced || w.a.syncing.Load() || w.policy() != syncEverySecond || time.Since(w.syncedAt) < time.Second {
		return false
	}
	return !w.a.settings.quiet.True() || !w.a.snaps.Running()
}

// sync brings everything that was written to the disk, and releases who waits for it.
func (w *Writer) sync() error {
	if err := w.finishSync(); err != nil {
		return err
	}
	needed := w.unsynced || w.a.failing.Load()
	if !needed && w.a.synced.Load() == w.c.Offset() {
		return nil
	}
	w.syncedAt, w.syncOffset = time.Now(), w.c.Offset()
	if needed {
		lap := w.a.syncWatch.Start()
		err := w.l.Sync()
		lap.Stop()
		if err != nil {
			return err
		}
	}
	w.unsynced = false
	w.recordSync()
	return nil
}

// startSync starts the fsync of appendfsync everysec. Writes continue meanwhile.
func (w *Writer) startSync() error {
	lap := w.a.syncWatch.Start()
	ended := func() {
		lap.Stop()
		w.ring()
	}
	if err := w.l.StartSync(ended); err != nil {
		lap.Stop()
		return err
	}
	w.unsynced, w.syncedAt, w.syncOffset = false, time.Now(), w.c.Offset()
	w.a.syncing.Store(true)
	w.count()
	return nil
}

// finishSync waits for the fsync of startSync, if there is one.
func (w *Writer) finishSync() error {
	if !w.a.syncing.Load() {
		return nil
	}
	err := w.l.FinishSync()
	w.a.syncing.Store(false)
	if err == nil {
		w.recordSync()
	}
	return err
}

// recordSync publishes a successful fsync.
func (w *Writer) recordSync() {
	w.count() // with the seal
	w.syncTook = time.Since(w.syncedAt)
	if w.syncTook > aofSlowSync {
		w.a.delayed.Add(1)
	}
	if w.a.strict.Load() {
		w.a.latency.Event(latency.EventSync, int64(w.syncTook))
	}
	if !w.fresh {
		w.proof.file.raise(w.syncOffset) // before these writes are acknowledged
		w.a.synced.Store(w.syncOffset)
		w.publish()
		w.proofSynced()
		w.a.host.Synced()
	}
}

// syncBeforeRotation fsyncs the increment that a rewrite is about to close. Rotate would
// do so too, but replies would wait for all of it, however much is unsynced.
func (w *Writer) syncBeforeRotation() {
	defer w.behindFsync()()
	err := w.finishSync()
	if err == nil && !w.fresh {
		err = w.sync()
	}
	if err != nil {
		w.fail(err)
	}
}

// DiskWait returns how long the oldest running write or fsync has taken, or 0 if there is none.
func (a *AOF) DiskWait() time.Duration { return max(a.writeWatch.Elapsed(), a.syncWatch.Elapsed()) }
