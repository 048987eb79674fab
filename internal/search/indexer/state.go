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
	// maxLag is how long a change may stay queued before the index counts as being built.
	maxLag = 2 * time.Second
	// maxRises is how many bursts of writes prolong the wait for an index that lags.
	maxRises = 3
)

// lag measures how long changes stay in the queue, one at a time. Nothing limits the queue of a replica.
type lag struct {
	seq     uint64 // the change that is being measured
	queued  time.Time
	tooLong bool

	// While the lag is too long, only a queue that gets shorter makes progress. Waiting for any other would not end.
	progressed time.Time
	length     int // the longest since then
	rises      int // how often the queue has grown again after it was shorter
	shrank     bool
}

// noteProgressLocked is called when the oldest change has been published. ofScan means that a scan was waiting for it.
func (l *liveIndex) noteProgressLocked(ofScan bool) {
	now, lag := time.Now(), &l.lag
	if ofScan {
		l.build.progressed, l.extension.progressed = now, now
	}
	wasTooLong := lag.tooLong
	late := lag.seq != 0 && now.Sub(lag.queued) > maxLag
	switch {
	case l.queue.length == 0:
		lag.seq, lag.tooLong = 0, false
	case l.queue.passed(lag.seq):
		lag.seq, lag.queued, lag.tooLong = l.queue.seq, now, late
	case late:
		lag.tooLong = true
	}
	switch length := l.queue.length; {
	case !lag.tooLong || chans.IsClosed(l.closed):
	case !wasTooLong:
		lag.progressed, lag.length, lag.rises, lag.shrank = now, length, 0, false
		l.owner.building.Store(l, nil)
	case length < lag.length-lag.length/20:
		lag.progressed, lag.length, lag.shrank = now, length, true
	case !lag.shrank:
		lag.length = max(lag.length, length)
	case length > 2*lag.length && lag.rises < maxRises:
		lag.length, lag.shrank = length, false
		lag.rises++
	}
}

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
	case chans.IsClosed(l.closed) || !l.todo.rebuild && !b.running && !l.lag.tooLong:
		l.owner.building.Delete(l)
	case !l.isNewLocked() && l.lag.tooLong && time.Since(l.lag.progressed) <= stalledAfter:
		return indexstate.Building
	case l.todo.rebuild && l.restoring:
		return indexstate.Restoring
	case l.todo.rebuild || !b.running || l.pausedLocked(b) || time.Since(b.progressed) > stalledAfter:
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
