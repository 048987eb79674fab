package cluster

import "clusternode/internal/commit"

// SetProgress tells a primary how far its replicas are. Call it right before Tick, after the last view has taken effect.
func (m *Machine) SetProgress(list []commit.Progress) { m.sync.progress = list }
