package keyspace

import (
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/slots"
)

const (
	tourBuckets = 16 // read in one hold of a slot's lock
	tourTries   = 32 // locked slots after which a step gives up
)

// A tour visits all keys of some databases once. Several goroutines may take its steps at the same time. It never
// waits for a slot, but returns to a locked one later.
type tour struct {
	// left counts the spans, including those that a step is working on. It changes under mu.
	left atomic.Int64

	mu    sync.Mutex
	spans []span // the last comes next
	round int    // changes when the tour is abandoned
}

// A span is the keys of a database from a prefix of slot first, up to the end of slot last.
type span struct {
	d           *database
	first, last int
	prefix      uint64
}

// addLocked adds all keys of a database.
func (w *tour) addLocked(d *database) {
	w.spans = append(w.spans, span{d: d, last: slots.Count - 1})
	w.left.Add(1)
}

// beginLocked abandons the tour, and adds all served databases.
func (w *tour) beginLocked(ks *Keyspace) {
	w.abandonLocked()
	for _, d := range ks.dbs.all() {
		w.addLocked(d)
	}
}

func (w *tour) abandonLocked() {
	w.spans = nil
	w.round++
	w.left.Store(0)
}

func (w *tour) done() bool { return w.left.Load() == 0 }

// take returns a span of one slot that has keys.
func (w *tour) take() (s span, round int, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.spans) > 0 {
		top := &w.spans[len(w.spans)-1]
		if slot := top.d.nonEmpty.next(top.first); slot <= top.last && top.d.expiry.served.Load() {
			s = span{d: top.d, first: slot, last: slot}
			if slot == top.first {
				s.prefix = top.prefix
			}
			if slot < top.last {
				top.first, top.prefix = slot+1, 0
				w.left.Add(1)
			} else {
				w.spans = slices.Delete(w.spans, len(w.spans)-1, len(w.spans))
			}
			return s, w.round, true
		}
		w.spans = slices.Delete(w.spans, len(w.spans)-1, len(w.spans))
		w.left.Add(-1)
	}
	return span{}, 0, false
}

// giveBack returns what is left of a span that take has returned. It comes next, unless its slot was locked.
func (w *tour) giveBack(s span, round int, wasLocked bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case round != w.round:
	case s.prefix == prefixEnd:
		w.left.Add(-1)
	case wasLocked:
		w.spans = slices.Insert(w.spans, 0, s)
	default:
		w.spans = append(w.spans, s)
	}
}

// step calls visit for a few keys, with their slot locked. visit must not write to the partition. step returns false
// if what is left is locked or being visited by others. The caller has entered.
func (w *tour) step(ks *Keyspace, visit func(p *Part, e Entry)) (progress bool) {
	for range tourTries {
		s, round, ok := w.take()
		if !ok {
			return w.done()
		}
		slot := slots.Slot(s.first)
		free := ks.TryLock(slot)
		if free {
			s.advance(visit)
			ks.Unlock(slot)
		}
		w.giveBack(s, round, !free)
		if free {
			return true
		}
	}
	return false
}

// advance visits the first few buckets of a span of one slot, which is locked.
func (s *span) advance(visit func(p *Part, e Entry)) {
	p := s.d.existing(slots.Slot(s.first))
	if p == nil {
		s.prefix = prefixEnd
		return
	}
	p.warmSlice(s.prefix, tourBuckets)
	s.prefix = p.slice(s.prefix, tourBuckets, func(_ view, b *bucket, places uint32) {
		for m := places; m != 0; m &= m - 1 {
			visit(p, Entry{p.arena.At(b.refs[bits.TrailingZeros32(m)])})
		}
	})
}
