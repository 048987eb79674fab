package appendonly

import "time"

// sealIfDue writes a checksum once a second under appendfsync no. The other policies write one with every fsync.
func (w *Writer) sealIfDue() {
	writable := w.c != nil && !w.a.failing.Load()
	if w.policy() != syncNever || !w.unsynced || !writable || time.Since(w.sealedAt) < time.Second {
		return
	}
	w.sealedAt = time.Now()
	if err := w.l.Seal(); err != nil {
		w.fail(err)
	}
	w.count()
}

// SavePosition syncs the current replication ID to the AOF without waiting for the next command. It reports false if
// a restart could still load the previous ID.
func (a *AOF) SavePosition() (saved bool) {
	w := a.Current()
	if w == nil {
		return true
	}
	w.do(func() {
		if p := w.lastPlace(); p.ID != "" { // otherwise commands are pending, which the ID precedes
			w.unsynced = true
			_ = w.begin() // the log keeps the bytes, and flush reports the error
			w.l.Mark(p)
		}
		w.flush()
		saved = !w.fresh && !a.failing.Load() && !w.c.Lost()
	})
	return saved
}
