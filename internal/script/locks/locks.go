package locks

import (
	"clusternode/keyspace"
	"clusternode/slots"
)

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
