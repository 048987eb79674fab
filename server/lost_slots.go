package server

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/datasafety/discard"
	"clusternode/internal/netx/pausing"
	"clusternode/slots"
)

// The keys of a lost slot are deleted at once if they are redundant, and otherwise when they have been retained. While
// that fails, they stay in memory, where clients do not see them.

// After a failure to retain keys, the node pauses for minRetainPause, or for retainPauseFactor times as long as it tried.
const (
	minRetainPause    = time.Second
	retainPauseFactor = 10
)

// lostSlots are the slots whose keys wait for their deletion.
type lostSlots struct {
	working sync.Mutex // held by the goroutine that deletes, or by DEBUG LOADAOF; slots that are lost meanwhile share the next retained set

	mu      sync.Mutex
	pending slots.Set // guarded by mu
	served  bool      // guarded by mu: a goroutine of drop is running

	dropped map[slots.Slot]time.Time // guarded by mu: when a slot's keys were last deleted without having migrated

	failure atomic.Pointer[string] // why keys cannot be retained, or nil
}

func (l *lostSlots) add(set *slots.Set) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.Union(set)
}

// enqueue is add, and reports whether the caller has to start the goroutine that deletes.
func (l *lostSlots) enqueue(set *slots.Set) (start bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending.Union(set)
	start = !l.served
	l.served = true
	return start
}

// finish reports whether no slot is pending, in which case the goroutine that deletes has to end.
func (l *lostSlots) finish() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.served = !l.pending.Empty()
	return !l.served
}

func (l *lostSlots) take() (set slots.Set) {
	l.mu.Lock()
	defer l.mu.Unlock()
	set, l.pending = l.pending, slots.Set{}
	return set
}

// withoutPending returns the slots of set that have not been lost again.
func (l *lostSlots) withoutPending(set slots.Set) *slots.Set {
	l.mu.Lock()
	defer l.mu.Unlock()
	set.Subtract(&l.pending)
	return &set
}

func (l *lostSlots) noteDropped(slot slots.Slot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.dropped == nil {
		l.dropped = map[slots.Slot]time.Time{}
	}
	l.dropped[slot] = time.Now()
}

// leftBehind reports whether one of the moved slots has changed its owner without this node's keys, which a client may
// have written since a time. The slots in gone belong to other nodes now, even if this node does not know that yet.
func (b *bus) leftBehind(moved, gone *slots.Set, since time.Time) bool {
	for slot := range gone.All() {
		if b.s.ks.SlotSize(slot) == 0 {
			continue
		}
		v := b.node.View()
		migrated := v.Redundant(slot) || v.Held != nil && v.Held.Has(slot)
		if !migrated && v.Table.Importing(slot) == slots.NoNode {
			return true
		}
	}
	b.lost.mu.Lock() // last, because the keys may have been deleted meanwhile
	defer b.lost.mu.Unlock()
	for slot, at := range b.lost.dropped {
		if moved.Has(slot) && !at.Before(since) {
			return true
		}
	}
	return false
}

// drop deletes the keys of slots that this node no longer serves. The driver calls it and must not wait.
func (b *bus) drop(set *slots.Set) {
	if !b.lost.enqueue(set) { // on a full disk, each further goroutine would repeat the failing snapshot
		return
	}
	b.s.tasks.Go(func() {
		for b.dropPending() && !b.lost.finish() {
		}
	})
}

// dropPending does the work of drop, once the data is loaded. It reports false if the node stopped first.
func (b *bus) dropPending() bool {
	if !b.s.awaitRecovery() {
		return false
	}
	return b.untilRetained(func() error {
		// A deletion after the offset at which a replica takes over would cost this node a full resynchronization.
		for b.s.pause.Wanted(pausing.ForFailover) && !b.s.ending() {
			time.Sleep(10 * time.Millisecond)
		}
		b.lost.working.Lock()
		defer b.lost.working.Unlock()
		set := b.lost.take()
		b.s.AwaitPromotion() // as a replica it would delete nothing
		if set.Empty() || b.s.ending() {
			return nil
		}
		var postponed slots.Set
		left, err := b.s.clearSlots(&set, func(s slots.Slot) bool {
			if b.s.pause.Wanted(pausing.ForFailover) {
				postponed.Add(s)
				return false
			}
			return b.isLost(s)
		})
		left.Union(&postponed)
		b.lost.add(left)
		_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.Deleted(now, b.lost.withoutPending(set))
			return nil
		}) // fails when the node ends: its next start does it again
		return err
	})
}

// clearForImport deletes what the node has in slots that it begins to import. It tries only once, because the source is
// waiting. The end of the import then leaves the keys to drop.
func (b *bus) clearForImport(set *slots.Set) error {
	_, err := b.s.clearSlots(set, func(s slots.Slot) bool {
		v := b.latest.Load()
		return v.Table.Owner(s) != v.Table.Myself() && !v.IsReplica()
	})
	if err != nil {
		return fmt.Errorf("ERR The target has earlier keys in these slots that cannot be retained: %v. Run 'clusternode cluster check' for the remedy", err)
	}
	_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.ImportCleared(now, set)
		return nil
	}) // without this evidence, the keys of an aborted import are retained
	return nil
}

// untilRetained repeats a deletion until it succeeds. It reports false if the node stopped first.
func (b *bus) untilRetained(attempt func() error) bool {
	var failure *string
	defer func() { b.lost.failure.CompareAndSwap(failure, nil) }()
	for !b.s.ending() {
		began := time.Now()
		err := attempt()
		if err == nil || b.s.ending() {
			break
		}
		failure = new(err.Error())
		if b.lost.failure.Swap(failure) == nil {
			b.s.log.Warning("The keys of lost slots stay in memory, because they cannot be retained: %v", err)
		}
		select {
		case <-time.After(max(minRetainPause, retainPauseFactor*time.Since(began))):
		case <-b.s.life.stopping:
		}
	}
	return !b.s.ending()
}

// isLost reports whether the keys of a slot, which is locked, have to go. It may have come back,
// or its keys come again. A replica has the keys of its primary's slots, and is told what
// to delete.
func (b *bus) isLost(s slots.Slot) bool {
	t, v := b.s.table.Load(), b.latest.Load()
	if t == nil {
		return true
	}
	needed := v != nil && (v.IsReplica() || v.Incoming != nil && v.Incoming.Has(s) || v.Table.Owner(s) == v.Table.Myself())
	return t.Owner(s) != t.Myself() && t.Importing(s) == slots.NoNode && !b.s.repl.Replica.Load() && !needed
}

// clearSlots deletes the keys of slots if that is right when the slot is locked. If keys cannot be retained, it returns
// their slots with the error.
func (s *Server) clearSlots(set *slots.Set, right func(slots.Slot) bool) (left *slots.Set, err error) {
	left = s.clearRedundant(set, right, false)
	if left.Empty() {
		return left, nil
	}
	if err := s.repl.link.TryRetainSlots(left); err != nil {
		return left, err
	}
	return s.clearRedundant(left, right, true), nil
}

// clearRedundant is one pass of clearSlots. It returns the slots whose keys must be retained first.
func (s *Server) clearRedundant(set *slots.Set, right func(slots.Slot) bool, retained bool) (left *slots.Set) {
	left = new(slots.Set)
	s.pool.use(func(w *worker) {
		for slot := range set.All() {
			w.locker.Lock(slot)
			e := discard.Evidence{Path: discard.Slot, Needed: !right(slot), Redundant: true}
			if s.bus != nil {
				v := s.bus.latest.Load()
				e.RolledBack, e.OldKeys, e.Redundant = v.RolledBack(), v.HasOldKeys(), v.Redundant(slot)
			}
			switch verdict := discard.Decide(e); {
			case verdict.Action == discard.Retain && !retained && s.ks.SlotSize(slot) > 0:
				left.Add(slot)
			case verdict.Allows():
				if !e.Redundant && s.ks.SlotSize(slot) > 0 {
					s.bus.lost.noteDropped(slot)
				}
				s.repl.archive.SlotLost(slot)
				for db, p := range s.ks.SlotParts(slot) {
					s.slotLost(db, p)
					s.propagateCleared(db, p)
					p.Clear()
				}
			}
			w.locker.Unlock(slot)
		}
	})
	return left
}
