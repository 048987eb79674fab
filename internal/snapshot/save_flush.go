package snapshot

import "slices"

// FlushedAll is called under the gate when FLUSHALL has removed all keys. As in Redis, it cancels a
// BGSAVE in progress, and a node with save rules replaces its RDB file before it replies.
func (s *Service) FlushedAll() {
	hasRules := len(s.saves.rules.Load().list) > 0
	// A SAVE in progress is ordered before the flush, so it may finish unless its file would
	// overwrite the new one.
	if run := s.snaps.current(); run != nil && (hasRules || !run.hasWaitingClient()) {
		s.saves.flushCancels.Add(1)
		s.CancelSave("Canceling the RDB save in progress because the dataset was flushed")
	}
	s.saves.flushPending = s.saves.flushPending || hasRules
}

// hasWaitingClient reports whether SAVE or SHUTDOWN waits for the snapshot's file.
func (run *snapshotRun) hasWaitingClient() bool {
	run.mu.Lock()
	defer run.mu.Unlock()
	return slices.ContainsFunc(run.files, func(r *FileRequest) bool { return r.save && !r.background })
}

// FlushPending reports whether FlushedAll has asked for an RDB file. The caller holds the gate.
func (s *Service) FlushPending() bool { return s.saves.flushPending }

// SaveFlushed writes the RDB file that FlushedAll asked for. The caller holds the gate.
func (s *Service) SaveFlushed() {
	s.saves.flushPending = false
	// A failure is logged. FLUSHALL still succeeds, as in Redis, and the save rules try again.
	_ = s.saveUnderGate(true)
}

// SaveAfterReset replaces the RDB file of a replica whose keys CLUSTER RESET has removed. A node
// that restarted with the old file would claim the slots of those keys.
func (s *Service) SaveAfterReset() {
	if s.HasSaveRules() {
		s.SaveInBackground(false)
	}
}
