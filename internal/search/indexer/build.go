package indexer

import (
	"slices"
	"time"

	"clusternode/internal/search/index"
	"clusternode/internal/sys/chans"
	"clusternode/keyspace"
	"clusternode/slots"
)

const (
	keysPerLock = 128  // keys that a scan visits under one lock
	keysPerStep = 8192 // keys that it visits between two batches
)

// build is the progress of the work that queries must wait for.
type build struct {
	running       bool
	scanning      bool // it is filling a new index
	visited, keys int  // of the database
	began         time.Time
	took          time.Duration // of the last complete build
}

// scan is the writer's part of a build. It only queues keys, so transactions stay whole.
type scan struct {
	slots       []slots.Slot // those that are left
	cursor      uint64       // in the first of them
	lastQueued  uint64       // the build ends when this change is published
	paused      bool         // for lack of memory
	loadsGraphs bool         // the index is new, and has had no maintenance
}

// takeTasks begins what the index's tasks ask for. It reports false if the index is closed.
func (w *writer) takeTasks() bool {
	l := w.live
	l.mu.Lock()
	if chans.IsClosed(l.closed) {
		l.mu.Unlock()
		return false
	}
	todo, def, old := l.todo, l.def, l.index
	l.todo = tasks{}
	l.build.running = l.build.running || todo != tasks{}
	if todo.rebuild {
		keys := w.ks.DBSize(l.db)
		if old != nil && l.seed == nil && !w.scan.loadsGraphs && keys > 0 {
			l.seed = viewWithGraphs(old)
		}
		l.index = index.New(def, l.arena)
		l.queue.clear()
		l.failures = failures{}
		l.usage.measure(index.Info{})
		l.build = build{running: true, keys: keys, began: time.Now()}
	}
	l.mu.Unlock()

	if todo.rebuild {
		if old != nil {
			old.Close()
		}
		w.scan = scan{slots: slices.Collect(w.ks.UsedSlots(l.db).All()), loadsGraphs: true}
		return true
	}
	if todo.synonyms {
		l.index.SetSynonyms(def.Synonyms)
	}
	if todo.cleared != nil {
		// The slots may have got new keys, which the last batch may already have indexed.
		l.index.DeleteSlots(todo.cleared)
		w.scan.slots = slices.AppendSeq(w.scan.slots, todo.cleared.All())
	}
	return true
}

// continueScan queues the next keys, once those before them are published.
func (w *writer) continueScan() {
	l, s := w.live, &w.scan
	l.mu.Lock()
	l.build.scanning = s.loadsGraphs && len(s.slots) > 0
	s.paused = l.pausedLocked()
	due := !s.paused && l.queue.passed(s.lastQueued)
	l.mu.Unlock()
	if !due {
		return
	}
	for visited, queued := 0, 0; len(s.slots) > 0 && visited < keysPerStep && queued < maxQueued/4; {
		slot, done := s.slots[0], true
		visit := func() {
			part := w.ks.ExistingPart(l.db, slot)
			if part == nil {
				return
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			s.cursor, done = part.Scan(s.cursor, keysPerLock, func(e keyspace.Entry) {
				visited++
				l.build.visited++
				if l.source.Covers(e) {
					l.queue.add(slot, e.Key())
					queued++
				}
			})
			s.lastQueued = l.queue.seq
		}
		if w.ks.CountKeysIn(l.db, slot) > 0 && !w.withSlot(slot, visit) {
			return
		}
		if done {
			s.slots, s.cursor = s.slots[1:], 0
		}
	}
}

// pausedLocked reports whether a build lacks memory. Limits stop only writes, so without the pause,
// new indexes of existing keys could take all memory of the machine.
func (l *liveIndex) pausedLocked() bool {
	overfull := l.owner.options.Overfull
	return l.build.scanning && overfull != nil && overfull(l.db)
}

// finishBuild opens the index to queries.
func (w *writer) finishBuild(documents int64) {
	l, isNew := w.live, w.scan.loadsGraphs
	w.scan = scan{}
	if isNew {
		w.endTurn() // it may wait for the disk
		l.restoreGraphs(documents)
		w.beginTurn()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if isNew {
		l.build.took = time.Since(l.build.began)
	}
	l.build.running, l.build.scanning = false, false
	l.announceLocked()
}

// progressLocked returns the share of the build that is done.
func (l *liveIndex) progressLocked() float64 {
	switch {
	case l.completeLocked():
		return 1
	case l.todo.rebuild:
		return 0
	}
	return min(float64(l.build.visited)/float64(max(l.build.keys, 1)), 0.99)
}
