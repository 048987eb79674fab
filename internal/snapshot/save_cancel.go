package snapshot

import (
	"slices"

	"clusternode/internal/command/errtext"
)

// The error replies of BGSAVE CANCEL.
const (
	ErrNotSaving  errtext.Wording = "ERR Background saving is currently not in progress or scheduled"
	ErrSaveShared errtext.Wording = "ERR Background saving cannot be cancelled: a replica, SAVE or SHUTDOWN is waiting for the file"
)

// CancelBgsave implements Valkey's BGSAVE CANCEL and returns its status reply. It cancels the
// background save that is running and those that are scheduled. The previous file stays.
func (s *Service) CancelBgsave() (status string, err error) {
	t := &s.snaps
	t.mu.Lock()
	queued := len(t.queue)
	t.queue = slices.DeleteFunc(t.queue, func(w *wish) bool { return w.file != nil && w.file.background })
	scheduled, run := len(t.queue) < queued, t.run
	t.mu.Unlock()
	background, others := run.fileRequests()
	switch {
	case background && others:
		return "", ErrSaveShared
	case background:
		s.CancelSave("Canceling the RDB save in progress at the user's request")
		return "Background saving cancelled", nil
	case scheduled:
		return "Scheduled background saving cancelled", nil
	}
	return "", ErrNotSaving
}

// fileRequests reports who waits for the snapshot's file. run may be nil.
func (run *snapshotRun) fileRequests() (background, others bool) {
	if run == nil {
		return false, false
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	for _, r := range run.files {
		background, others = background || r.background, others || !r.background
	}
	return background, others
}
