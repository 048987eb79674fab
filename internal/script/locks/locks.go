package locks

import (
	"slices"
	"sync"

	"clusternode/keyspace"
	"clusternode/slots"
)

// CrossSlot is the lock of the scripts that are expected to lock slots on demand.
const CrossSlot = slots.Slot(slots.Count)

// Set is the set of locks that a script unit holds.
type Set struct {
	list []slots.Slot
	bits [(slots.Count + keyspace.ExtraLocks) / 64]uint64
}

// Has reports whether the lock is held.
func (l *Set) Has(s slots.Slot) bool { return l.bits[s/64]>>(s%64)&1 != 0 }

// Add records a lock that has been taken.
func (l *Set) Add(s slots.Slot) {
	l.bits[s/64] |= 1 << (s % 64)
	l.list = append(l.list, s)
}

// Begin records the first locks.
func (l *Set) Begin(held []slots.Slot) {
	for _, s := range held {
		l.Add(s)
	}
}

// Release unlocks all of them.
func (l *Set) Release(ks *keyspace.Keyspace) {
	for _, s := range l.list {
		l.bits[s/64] = 0
		ks.Unlock(s)
	}
	l.list = l.list[:0]
}

// Wait is a unit that sleeps for a lock while it holds others. Nothing else does
// that, so every deadlock is a cycle of these.
type Wait struct {
	Holds       *Set
	Wants       slots.Slot
	Restartable bool
	Cancel      chan struct{} // closed for the victim of a deadlock
}

// cost ranks the members of a deadlock; the lowest is the victim.
func (l *Wait) cost() int {
	switch {
	case l.Restartable:
		return 0
	case !l.Holds.Has(CrossSlot):
		return 1
	}
	return 2
}

// Waits detects deadlocks. The list never contains a cycle.
type Waits struct {
	mu   sync.Mutex
	list []*Wait
}

// Add lists a wait, and cancels one if that closes a cycle.
func (t *Waits) Add(wait *Wait) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.list = append(t.list, wait)
	victim := wait
	for at := t.holder(wait.Wants); at != wait; at = t.holder(at.Wants) {
		if at == nil {
			return
		}
		if at.cost() < victim.cost() {
			victim = at
		}
	}
	t.removeLocked(victim)
	close(victim.Cancel)
}

// holder is the waiting unit that holds a lock, or nil.
func (t *Waits) holder(s slots.Slot) *Wait {
	for _, wait := range t.list {
		if wait.Holds.Has(s) {
			return wait
		}
	}
	return nil
}

// Remove ends a wait.
func (t *Waits) Remove(wait *Wait) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.removeLocked(wait)
}

func (t *Waits) removeLocked(wait *Wait) {
	t.list = slices.DeleteFunc(t.list, func(o *Wait) bool { return o == wait })
}

// Len is the number of units that wait.
func (t *Waits) Len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.list)
}
