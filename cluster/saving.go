package cluster

import "time"

// SaveWait is how long a driver may wait for a Save before it begins a Backlog: one interval between heartbeats.
func (m *Machine) SaveWait() time.Duration { return m.cfg.heartbeatEvery() }

// WaitedForSave reports that the driver has waited for the disk. The next tick is that much later, but not for lack of
// CPU time.
func (m *Machine) WaitedForSave(took time.Duration) { m.timers.starvation.lastTick += took }

// savingState is what the machine knows about the writes of nodes.conf.
type savingState struct {
	failing bool        // see SetSaveFailing
	role    savedRole   // as of the last rewrite
	before  *savedState // nil unless a save is slow, see told
	hang    hangState

	plan      SavePlan
	postponed bool // there are changes that no Save has had
}

// savedState is the part of a Save that heartbeats tell.
type savedState struct {
	serial uint64 // the place of the Save in a Backlog

	epoch         uint64 // currentEpoch
	promise       promise
	term, counter uint64 // of this node's in-sync set
}

// told is the state that heartbeats may tell. During a slow save it is the one before that save:
//   - A candidate's epoch would make competing candidates take a later one before its own request has left.
//   - A longer promise would be forgotten in a crash.
//   - Voters give no lease for an in-sync set that they do not know, and they learn it after the save.
func (m *Machine) told() savedState {
	now := m.stateToSave()
	if m.saving.before == nil {
		return now
	}
	before := *m.saving.before
	before.promise = min(before.promise, now.promise)
	return before
}

func (m *Machine) stateToSave() savedState {
	return savedState{epoch: m.epochs.current, promise: m.cfg.promise(), term: m.self.rec.sync.term, counter: m.self.rec.sync.counter}
}

// toldSet is the version of a node's in-sync set that the hash of the voters covers.
func (c *core) toldSet(n *node) (term, counter uint64) {
	if n == c.self && c.saving.before != nil {
		return c.saving.before.term, c.saving.before.counter
	}
	return n.rec.sync.term, n.rec.sync.counter
}

// SetSaveFailing says whether nodes.conf lacks something that had to be synced.
func (m *Machine) SetSaveFailing(failing bool) { m.saving.failing = failing }
