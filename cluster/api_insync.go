package cluster

import (
	"time"

	"clusternode/internal/commit"
)

// SetProgress tells a primary how far its replicas are. Call it right before Tick, after the last view has taken effect.
func (m *Machine) SetProgress(list []commit.Progress) { m.sync.progress = list }

// LeaveInSyncSet asks the primary to remove this replica from the in-sync set, and returns ErrInSync until it has. The
// request lapses after a node timeout, and at least two seconds, unless it is repeated.
func (m *Machine) LeaveInSyncSet(now time.Duration) error {
	m.at(now)
	if !m.sync.mayLeave() {
		return ErrInSync
	}
	return nil
}
