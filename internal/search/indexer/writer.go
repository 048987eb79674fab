package indexer

import (
	"context"
	"runtime"
	"time"

	"clusternode/internal/search/index"
	"clusternode/internal/search/source"
	"clusternode/internal/sys/chans"
	"clusternode/keyspace"
	"clusternode/slots"
)

const (
	// linger is how long an idle writer collects changes, unless a query waits for them.
	linger = 2 * time.Millisecond
	// pauseLength is how long a build that lacks memory waits before it checks again.
	pauseLength = 100 * time.Millisecond
	// patience is how long a writer waits for a slot before it turns to others.
	patience = 2 * time.Millisecond
	// turnLength is how long a writer computes before it lets other indexes and commands run.
	turnLength = 2 * time.Millisecond
)

// writer is the state of the goroutine that changes an index.
type writer struct {
	live *liveIndex
	ks   *keyspace.Keyspace
	x    *keyspace.Executor

	turnBegan       time.Time
	busy            map[slots.Slot]bool // the slots that it has given up on in the last batch
	record          *source.Record
	batch           batch
	maintaining     bool // the last step left maintenance to do
	scan, extension scan
	paused          bool // a scan lacks memory
}

// runWriter works until the index is up to date and needs no maintenance, or is closed.
func runWriter(l *liveIndex) {
	in := l.owner
	if in.options.Loaded != nil {
		select {
		case <-in.options.Loaded:
		case <-l.closed:
		}
	}
	w := &writer{live: l, ks: in.options.KS, x: in.executors.get(), busy: map[slots.Slot]bool{}, record: l.source.Load().NewRecord()}
	defer in.executors.put(w.x)
	timer := time.NewTimer(linger)
	defer timer.Stop()
	for more := false; !chans.IsClosed(l.closed); {
		if !more {
			if w.paused {
				timer.Reset(pauseLength)
			} else {
				timer.Reset(linger)
			}
			select {
			case <-timer.C:
			case <-l.hurry:
			}
			if l.retireWriter() {
				return
			}
		}
		w.beginTurn()
		more = w.step()
		w.endTurn()
	}
	w.release()
}

// retireWriter reports whether there is nothing to do. The writer must then end.
func (l *liveIndex) retireWriter() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writing = l.queue.length > 0 || !l.completeLocked() || l.extension.running || l.tidy
	l.tidy = false
	return !l.writing
}

// step does a bounded amount of work, and reports whether more should follow at once.
func (w *writer) step() (more bool) {
	l := w.live
	if !w.takeTasks() {
		return true
	}
	w.continueScan()
	if !w.indexBatch() {
		return true
	}
	w.publish()
	if w.scan.loadsGraphs { // maintenance would link the vectors anew
		return !w.paused || len(w.batch.taken) > 0
	}
	more = l.index.Maintain()
	info := infoOf(l.index)
	l.mu.Lock()
	defer l.mu.Unlock()
	if w.maintaining || more {
		l.version++
	}
	w.maintaining = more
	l.usage.measure(info)
	l.accountLocked()
	if w.paused {
		return more || len(w.batch.taken) > 0
	}
	return more || l.queue.length >= batchSize/4 || l.progress != nil || !l.completeLocked() || l.extension.running
}

// publish makes the batch visible, and ends a build that is complete.
func (w *writer) publish() {
	l := w.live
	l.index.Publish()
	info := infoOf(l.index)
	l.mu.Lock()
	oldest := l.queue.first
	for _, c := range w.batch.taken {
		l.queue.remove(c)
	}
	if l.queue.first != oldest {
		l.noteProgressLocked(oldest.seq <= max(w.scan.lastQueued, w.extension.lastQueued))
	}
	if len(w.batch.taken) > 0 || l.build.running {
		l.version++
	}
	ended := func(s *scan) bool { return len(s.slots) == 0 && !s.midUnit && l.queue.passed(s.lastQueued) }
	built := l.build.running && ended(&w.scan)
	extended := l.extension.running && l.completeLocked() && ended(&w.extension)
	l.usage.measure(info)
	l.accountLocked()
	l.announceLocked()
	l.mu.Unlock()
	if built {
		w.finishBuild(info.Documents)
	}
	if extended {
		w.finishExtension()
	}
}

func infoOf(ix *index.Index) index.Info {
	v := ix.Acquire()
	defer v.Release()
	return v.Info()
}

// release frees an index that is closed.
func (w *writer) release() {
	l := w.live
	l.mu.Lock()
	ix, seed := l.index, l.seed
	l.index, l.seed = nil, nil
	l.queue.clear()
	l.usage.account.Close()
	l.usage.account = nil
	l.mu.Unlock()
	if seed != nil {
		seed.Release()
	}
	if ix != nil {
		ix.Close()
	}
	l.arena.Close()
}

// beginTurn waits for the right to compute. The writer must be outside the keyspace.
func (w *writer) beginTurn() {
	w.live.owner.turns <- struct{}{}
	w.turnBegan = time.Now()
}

func (w *writer) endTurn() {
	<-w.live.owner.turns
	runtime.Gosched()
}

// withSlot calls f with a slot locked. It reports false if the slot stays busy.
func (w *writer) withSlot(slot slots.Slot, f func()) bool {
	w.x.Enter()
	if w.ks.TryLockBriefly(slot) {
		f()
		w.ks.Unlock(slot)
		w.x.Leave()
		return true
	}
	w.x.Leave()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return w.awaitSlots([]slots.Slot{slot}, ctx.Done(), f)
}

// awaitSlots calls f with the slots locked, unless cancel is closed first. Other writers run meanwhile.
func (w *writer) awaitSlots(set []slots.Slot, cancel <-chan struct{}, f func()) bool {
	w.endTurn()
	defer w.beginTurn()
	w.x.Enter()
	defer w.x.Leave()
	if !w.x.LockSlotsUnless(set, cancel) {
		return false
	}
	f()
	w.ks.UnlockMany(set)
	return true
}
