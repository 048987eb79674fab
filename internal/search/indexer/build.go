package indexer

import (
	"slices"
	"time"

	"clusternode/internal/script/locks"
	"clusternode/internal/search/index"
	"clusternode/internal/search/source"
	"clusternode/internal/sys/chans"
	"clusternode/keyspace"
	"clusternode/slots"
)

const (
	keysPerLock = 128  // keys that a scan visits under one lock
	keysPerStep = 8192 // keys that it visits between two batches
	// keysPerExtensionBatch limits the keys that an extension queues at once, because queries wait for them.
	// Beside many writes it queues more, so that it keeps a share of the writer.
	keysPerExtensionBatch = 32
)

// build is the progress of the work that queries must wait for.
type build struct {
	running           bool
	scanning          bool // it is filling a new index
	visited, keys     int  // of the database
	began, progressed time.Time
	took              time.Duration // of the last complete build
}

// scan is the writer's part of a build. It only queues keys, so transactions stay whole.
type scan struct {
	slots       []slots.Slot // those that are left
	cursor      uint64       // in the first of them
	lastQueued  uint64       // the build ends when this change is published
	loadsGraphs bool         // the index is new, and has had no maintenance
	midUnit     bool         // the transaction or script that caused it may still be running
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
	keys := 0
	if todo.rebuild || todo.extend {
		keys = w.ks.DBSize(l.db)
		l.extension.keys = keys
		w.record = l.source.Load().NewRecord()
	}
	if todo.rebuild {
		if old != nil && l.seed == nil && !w.scan.loadsGraphs && keys > 0 {
			l.seed = viewWithGraphs(old)
		}
		l.index = l.owner.newIndex(def, l.arena)
		l.queue.clear()
		l.failures, l.lag = failures{}, lag{}
		l.usage.measure(index.Info{})
		l.build = build{running: true, keys: keys, began: time.Now(), progressed: time.Now()}
		l.extension, l.savedSegments = extension{}, index.Sealed{}
	}
	l.mu.Unlock()

	if todo.rebuild {
		if old != nil {
			old.Close()
		}
		w.scan = scan{slots: w.slotsToScan(), loadsGraphs: true, midUnit: true}
		w.extension = scan{}
		if keys > 0 {
			w.loadSegments(def.Name)
		}
		return true
	}
	if todo.redefine {
		l.index.Redefine(def)
	}
	if todo.extend {
		w.extension = scan{slots: slices.Collect(w.ks.UsedSlots(l.db).All())}
	}
	if todo.cleared != nil {
		// The slots may have got new keys, which the last batch may already have indexed.
		l.index.DeleteSlots(todo.cleared)
		w.scan.slots = slices.AppendSeq(w.scan.slots, todo.cleared.All())
		w.scan.midUnit = w.scan.midUnit || todo.clearedInUnit
	}
	return true
}

// slotsToScan returns the slots that a new index may find keys in.
func (w *writer) slotsToScan() []slots.Slot {
	set := w.ks.UsedSlots(w.live.db)
	for slot := range slots.Slot(slots.Count) {
		if w.inUse(slot) {
			set.Add(slot)
		}
	}
	return slices.Collect(set.All())
}

// inUse reports whether a slot may be empty only for a part of a transaction or script. A pinned database has
// partitions of slots that it never uses, and awaitUnit covers its own.
func (w *writer) inUse(slot slots.Slot) bool {
	return w.ks.Locked(slot) && !w.ks.Pinning().Pins(w.live.db) && w.ks.ExistingPart(w.live.db, slot) != nil
}

// continueScan queues the next keys, once those before them are published.
func (w *writer) continueScan() {
	l := w.live
	l.mu.Lock()
	l.build.scanning = w.scan.loadsGraphs && len(w.scan.slots) > 0
	s, b, limit := &w.scan, &l.build, maxQueued/4
	if l.extension.running && !l.build.running {
		s, b, limit = &w.extension, &l.extension.build, min(max(keysPerExtensionBatch, l.queue.length/2), limit)
		b.scanning = len(s.slots) > 0
	}
	w.paused = l.pausedLocked(b)
	due := !w.paused && l.queue.passed(s.lastQueued)
	l.mu.Unlock()
	if !due {
		return
	}
	for visited, queued := 0, 0; len(s.slots) > 0 && visited < keysPerStep && queued < limit; {
		slot, done := s.slots[0], true
		visit := func() {
			part := w.ks.ExistingPart(l.db, slot)
			if part == nil {
				return
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			s.cursor, done = part.Scan(s.cursor, min(keysPerLock, limit), func(e keyspace.Entry) {
				visited++
				b.visited++
				if l.source.Load().Covers(e) {
					l.queue.add(slot, e.Key(), source.Everything)
					queued++
				}
			})
			s.lastQueued, b.progressed = l.queue.seq, time.Now()
		}
		if (w.inUse(slot) || w.ks.CountKeysIn(l.db, slot) > 0) && !w.withSlot(slot, visit) {
			return
		}
		if done {
			s.slots, s.cursor = s.slots[1:], 0
		}
	}
	if len(s.slots) == 0 && s.midUnit {
		w.awaitUnit(s)
	}
}

// awaitUnit makes a scan include the rest of a transaction or script that has swapped or flushed the database. A scan
// of an empty database takes no other lock.
func (w *writer) awaitUnit(s *scan) {
	l := w.live
	w.withSlot(locks.Probe(w.ks, l.db), func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		s.midUnit, s.lastQueued = false, l.queue.seq
	})
}

// pausedLocked reports whether a build lacks memory. Limits stop only writes, so without the pause,
// new indexes of existing keys could take all memory of the machine.
func (l *liveIndex) pausedLocked(b *build) bool {
	overfull := l.owner.options.Overfull
	return b.scanning && overfull != nil && overfull(l.db)
}

// finishBuild opens the index to queries.
func (w *writer) finishBuild(documents int64) {
	l, isNew := w.live, w.scan.loadsGraphs
	w.scan = scan{}
	if isNew {
		l.index.DropUnconfirmed()
		l.index.Publish()
		w.endTurn() // it may wait for the disk
		l.restoreGraphs(documents)
		w.beginTurn()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if isNew {
		l.build.took = max(time.Since(l.build.began), 1)
		l.restoring = l.restoring && l.todo.rebuild
	}
	l.build.running, l.build.scanning = false, false
	l.announceLocked()
}

// progressLocked returns the share of the build that is done.
func (l *liveIndex) progressLocked() float64 {
	switch {
	case l.todo.rebuild:
		return 0
	case l.extension.running && !l.isNewLocked():
		return l.extension.share()
	case l.completeLocked():
		return 1
	}
	return l.build.share()
}

func (b *build) share() float64 { return min(float64(b.visited)/float64(max(b.keys, 1)), 0.99) }
