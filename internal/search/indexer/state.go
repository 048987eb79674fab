package indexer

import (
	"time"

	"clusternode/internal/indexstate"
	"clusternode/internal/sys/chans"
)

const (
	// briefBuild is how long the build of a new index may take without being announced.
	briefBuild = time.Second
	// stalledAfter is how long a build may make no progress, for example behind an endless script.
	stalledAfter = 30 * time.Second
)

// State is cheap while no index is being built.
func (in *Indexer) State() (worst indexstate.State) {
	for l := range in.building.Range {
		if worst = max(worst, l.(*liveIndex).state()); worst == indexstate.Restoring {
			break
		}
	}
	return worst
}

func (l *liveIndex) state() indexstate.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := &l.extension.build
	if l.isNewLocked() {
		b = &l.build
	}
	switch {
	case chans.IsClosed(l.closed) || !l.todo.rebuild && !b.running:
		l.owner.building.Delete(l)
	case l.todo.rebuild && l.restoring:
		return indexstate.Restoring
	case l.todo.rebuild || l.pausedLocked(b) || time.Since(b.progressed) > stalledAfter:
	case l.restoring:
		return indexstate.Restoring
	case time.Since(b.began) > briefBuild:
		return indexstate.Building
	}
	return indexstate.Ready
}

// Restore builds all indexes again, because the node has loaded its data. The caller holds the gate.
func (in *Indexer) Restore() {
	for _, l := range in.all() {
		l.mu.Lock()
		l.restoring = true
		l.discardLocked()
		l.mu.Unlock()
	}
}
