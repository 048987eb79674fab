package server

import "slices"

// flushedAll is called under the gate when FLUSHALL has removed all keys. As in Redis, it cancels a
// BGSAVE in progress, and a node with save rules replaces its RDB file before it replies.
func (s *Server) flushedAll() {
	if s.aof.replays.Load() {
		return // the RDB file may be newer than a FLUSHALL in the AOF
	}
	hasRules := len(s.saves.rules.Load().list) > 0
	// A SAVE in progress is ordered before the flush, so it may finish unless its file would
	// overwrite the new one.
	if run := s.snaps.current(); run != nil && (hasRules || !run.hasWaitingClient()) {
		s.saves.flushCancels.Add(1)
		s.endSaving("Canceling the RDB save in progress because the dataset was flushed")
	}
	s.saves.flushPending = s.saves.flushPending || hasRules
}

// hasWaitingClient reports whether SAVE or SHUTDOWN waits for the snapshot's file.
func (run *snapshotRun) hasWaitingClient() bool {
	run.mu.Lock()
	defer run.mu.Unlock()
	return slices.ContainsFunc(run.files, func(r *fileRequest) bool { return r.save && !r.background })
}

// saveIfFlushed writes the RDB file that flushedAll asked for. It runs under the gate after the
// whole command or transaction, so the file never holds part of a transaction.
func (w *worker) saveIfFlushed() {
	s := w.s
	if !s.saves.flushPending || s.scripting.abandoned.Load() {
		return
	}
	s.saves.flushPending = false
	w.appendEffects() // the replication offset in the file must include the flush
	// Save logs a failure. FLUSHALL still succeeds, as in Redis, and the save rules try again.
	_ = dumpFiles{s}.Save()
}

// saveAfterReset replaces the RDB file of a replica whose keys CLUSTER RESET has removed. A node
// that restarted with the old file would claim the slots of those keys.
func (s *Server) saveAfterReset() {
	if len(s.saves.rules.Load().list) > 0 {
		s.saveInBackground(false)
	}
}
