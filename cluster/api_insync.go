package cluster

import (
	"time"

	"clusternode/internal/commit"
)

// SetProgress tells a primary how far its replicas are. Call it right before Tick, after the last view has taken effect.
func (m *Machine) SetProgress(list []commit.Progress) { m.sync.progress = list }

// Resigns reports whether this node was a replica of a synchronous shard in the previous view, and has been reset
// since.
func (v *View) Resigns(previous *View) bool {
	was := previous.Durability()
	return previous.IsReplica() && !was.Async() && !v.IsReplica() && v.Durability().Name != was.Name
}

// SetLeaving makes or withdraws this replica's request to be removed from the in-sync set. A request returns ErrInSync
// until the primary has granted it. It lapses after a node timeout, and at least two seconds, unless it is repeated.
func (m *Machine) SetLeaving(now time.Duration, leaving bool) error {
	m.at(now)
	switch {
	case leaving && !m.sync.mayLeave():
		return ErrInSync
	case !leaving && m.self.rec.sync.leaving:
		m.sync.stayInSet()
		m.dirty.tellAll = true
	}
	return nil
}
