package indexer

import (
	"slices"
	"time"

	"clusternode/internal/search/source"
	"clusternode/internal/sys/chans"
	"clusternode/slots"
)

const (
	// batchSize is how many changes are published together, besides the other members of their groups.
	batchSize = 256
	// maxRounds is how often a writer follows the changes that join a group while it copies that group.
	maxRounds = 3
)

// batch is what a writer publishes next.
type batch struct {
	candidates []*change
	taken      []*change
	required   []*change // they share a group with a taken change, and may be taken already
	abandoned  bool      // the contents of the index were discarded meanwhile
}

// indexBatch puts the oldest changes into the index. It reports whether they may be published.
func (w *writer) indexBatch() bool {
	b := &w.batch
	*b = batch{candidates: w.oldestChanges(b.candidates[:0]), taken: b.taken[:0]}
	clear(w.busy)
	began := time.Now()
	for _, c := range b.candidates {
		if len(b.taken) >= batchSize || b.abandoned {
			break
		}
		if !c.taken && !w.busy[c.slot] && !w.indexChange(c) {
			w.busy[c.slot] = true
		}
	}
	w.completeGroups()
	if len(b.taken) > 0 {
		w.live.spent.Add(int64(time.Since(began)))
	}
	return !b.abandoned
}

// oldestChanges appends the candidates for a batch. It looks past those of slots that were busy.
func (w *writer) oldestChanges(list []*change) []*change {
	l := w.live
	l.mu.Lock()
	defer l.mu.Unlock()
	for c, free := l.queue.first, 0; c != nil && free < batchSize && len(list) < maxQueued; c = c.next {
		list = append(list, c)
		if !w.busy[c.slot] {
			free++
		}
	}
	return list
}

// keyCopy is what the writer has read of a changed key.
type keyCopy struct {
	record  *source.Record
	exists  bool
	partial bool // the record has only these fields
	fields  []int
}

// indexChange copies and indexes one key. It reports false if its slot is busy.
func (w *writer) indexChange(c *change) bool {
	var copied keyCopy
	if !w.withSlot(c.slot, func() { copied = w.take(c, w.record) }) {
		return false
	}
	w.apply(copied)
	return true
}

// take copies a key whose slot is locked.
func (w *writer) take(c *change, to *source.Record) keyCopy {
	l, b := w.live, &w.batch
	l.mu.Lock()
	b.abandoned = l.todo.rebuild
	companions := l.queue.take(c)
	l.mu.Unlock()
	b.taken, b.required = append(b.taken, c), append(b.required, companions...)
	copied, now := keyCopy{record: to}, w.turnBegan.UnixMilli()
	copied.partial = c.fields != source.Everything && l.index.CanPutFields([]byte(c.key), now)
	if copied.partial {
		copied.fields = to.OnlyChanged(c.fields)
	} else {
		to.Only()
	}
	copied.exists = to.Load(w.ks, l.db, c.slot, c.key, now)
	return copied
}

// apply indexes a copy. The writer holds no lock.
func (w *writer) apply(c keyCopy) {
	if !c.exists || !w.put(c) {
		w.live.index.Delete(c.record.Key())
	}
	if time.Since(w.turnBegan) > turnLength {
		w.endTurn()
		w.beginTurn()
	}
}

func (w *writer) put(c keyCopy) (indexed bool) {
	l := w.live
	doc, err := c.record.Document()
	switch {
	case doc == nil:
	case c.partial:
		err = l.index.PutFields(doc, c.fields)
	default:
		err = l.index.Put(doc)
	}
	if err != nil {
		l.countFailure(c.record.Key(), err)
	}
	return doc != nil && err == nil
}

// completeGroups indexes the rest of every transaction of which the batch has a part.
func (w *writer) completeGroups() {
	b := &w.batch
	for range maxRounds {
		round := b.required
		b.required = nil
		for _, c := range round {
			for !c.taken && !b.abandoned && !w.indexChange(c) {
				b.abandoned = chans.IsClosed(w.live.closed)
			}
		}
	}
	// New transactions keep joining the group. Only holding all its slots at once stops them.
	var set []slots.Slot
	for !b.abandoned {
		if b.required = slices.DeleteFunc(b.required, func(c *change) bool { return c.taken }); len(b.required) == 0 {
			return
		}
		for _, c := range b.required {
			set = append(set, c.slot)
		}
		set = slots.Sorted(set)
		var copies []keyCopy
		if !w.awaitSlots(set, w.live.closed, func() { copies = w.takeRequired(set) }) {
			b.abandoned = true
		}
		for _, c := range copies {
			w.apply(c)
		}
	}
}

// takeRequired copies the required keys of the locked slots, and of all others that it can lock as well.
func (w *writer) takeRequired(locked []slots.Slot) (copies []keyCopy) {
	var held slots.Set
	for _, slot := range locked {
		held.Add(slot)
	}
	var added []slots.Slot
	var left []*change
	b := &w.batch
	for i := 0; i < len(b.required); i++ { // take appends to the list
		c := b.required[i]
		if c.taken {
			continue
		}
		if !held.Has(c.slot) {
			if !w.ks.TryLockBriefly(c.slot) {
				left = append(left, c)
				continue
			}
			held.Add(c.slot)
			added = append(added, c.slot)
		}
		copies = append(copies, w.take(c, w.record.Source().NewRecord()))
	}
	w.ks.UnlockMany(added)
	b.required = left
	return copies
}
