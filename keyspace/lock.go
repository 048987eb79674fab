package keyspace

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/slots"
)

// A slot lock is one atomic word with the bits below. The wait queues are guarded by a few mutexes,
// which are taken only under contention.
//
// Unlock does not transfer the lock. It wakes the first waiter, which gets a turn: one more
// attempt. Another goroutine may take the lock first, which keeps a contended slot busy while the
// waiter's event loop wakes up. A waiter that loses its turn returns to the front of the queue. To
// prevent starvation, the slot is reserved for it after lostTurns losses. Other callers then cannot
// take the free lock, except with TryLock.
//
// A goroutine must call Executor.Leave before it sleeps for a slot. Otherwise it can deadlock with
// the gate (the global lock): the turn may belong to a connection whose event loop waits for the
// gate, while the gate waits for the sleeper.
const (
	lockHeld     = 1 << iota // the slot is locked
	lockQueued               // its queue is not empty
	lockReserved             // the lock is reserved for a waiter that has been woken
	lockMarked               // the Probe, which detects stalls, saw it locked and no progress since
)

const (
	lostTurns   = 3
	spinTime    = 10 * time.Microsecond
	queueShards = 64
)

// Waiter is an element of a slot's wait queue. It is embedded in its owner, such as a connection,
// and must not be copied. The owner makes one locking attempt at a time.
type Waiter struct {
	// Wake tells the owner to call LockOrWait again, inside Resume. The unlocking goroutine calls
	// it after releasing the slot and the queue's mutex. One spurious call is possible after
	// CancelWait, or after the owner has acquired the lock in another way.
	Wake func()

	slot  slots.Slot    // the owner may change it while state is waitIdle
	state atomic.Uint32 // waitIdle, waitQueued or waitTurn; written under lockShard.mu

	requeued bool // queued since Resume began; used only by the owner

	// Guarded by the slot's lockShard.mu. In state waitTurn, the owner may read reserved without
	// it.
	reserved   bool
	turns      int // number of turns lost
	prev, next *Waiter
}

const (
	waitIdle   uint32 = iota
	waitQueued        // in the queue of slot
	waitTurn          // dequeued and woken, but has not retried yet
)

// ExtraLocks is the number of additional locks, which are numbered from slots.Count. They guard no
// keys, but work like slot locks and can be taken together with them.
const ExtraLocks = 1024

// CrossSlot is the first of them. Only its holder may wait for a slot while it holds others, which rules out deadlocks.
const CrossSlot = slots.Slot(slots.Count)

type lockTable struct {
	words  [slots.Count + ExtraLocks]atomic.Uint32
	shards [queueShards]lockShard
}

// lockShard holds the wait queues of the slots that are equal modulo queueShards.
type lockShard struct {
	mu     sync.Mutex
	queues map[slots.Slot]*waitQueue
	_      [48]byte
}

func (t *lockTable) shard(s slots.Slot) *lockShard { return &t.shards[s%queueShards] }

// TryLock takes the slot's lock if it is free.
func (ks *Keyspace) TryLock(s slots.Slot) bool {
	return ks.locks.take(s, lockHeld)
}

// Locked reports whether the slot is locked.
func (ks *Keyspace) Locked(s slots.Slot) bool {
	return ks.locks.words[s].Load()&lockHeld != 0
}

// LockOrWait locks the slot, or queues w and returns false. It spins briefly and never sleeps. The
// owner of w calls it again after Wake.
func (ks *Keyspace) LockOrWait(s slots.Slot, w *Waiter) bool {
	if w.state.Load() == waitIdle && ks.locks.words[s].CompareAndSwap(0, lockHeld) {
		return true
	}
	t := &ks.locks
	if t.spin(s, t.refused(s, w)) {
		t.settle(w)
		return true
	}
	return t.queue(s, w, t.refused(s, w))
}

// LockManyOrWait locks all slots in set, which must be ascending and unique. If one is unavailable,
// it releases the others, queues w for that slot and returns false.
func (ks *Keyspace) LockManyOrWait(set []slots.Slot, w *Waiter) bool {
	t := &ks.locks
	for have := -1; ; {
		missing := -1
		for i, s := range set {
			if i != have && !t.words[s].CompareAndSwap(0, lockHeld) && !t.spin(s, t.refused(s, w)) {
				missing = i
				break
			}
		}
		if missing < 0 {
			t.settle(w)
			return true
		}
		for i, s := range set {
			if i < missing || i == have {
				ks.Unlock(s)
			}
		}
		turns := w.turns
		if !t.queue(set[missing], w, t.refused(set[missing], w)) {
			return false
		}
		have, w.turns = missing, turns // the slot became free, and queue locked it
	}
}

// LockSlot locks the slot, sleeping if necessary. The executor must have entered the keyspace and
// hold no slot lock. It leaves the keyspace while it sleeps, and LockSlot then returns false:
// databases may have been flushed or swapped, so all earlier lookups are invalid. Event loops must
// use LockOrWait instead.
func (x *Executor) LockSlot(s slots.Slot) (stayed bool) {
	stayed = true
	for !x.ks.LockOrWait(s, &x.waiter) {
		stayed = false
		x.sleep()
	}
	return stayed
}

// housekeepingPatience is how long housekeeping waits for a slot that long work may hold.
const housekeepingPatience = 2 * time.Millisecond

// lockUnlessPinned is LockSlot for housekeeping. On a node with tenants it gives up if the slot stays locked while long
// work runs. Otherwise one tenant's scripts would stop the active expiry of all.
func (x *Executor) lockUnlessPinned(s slots.Slot) (locked, stayed bool) {
	for stayed = true; !x.ks.LockOrWait(s, &x.waiter); stayed = false {
		if !x.ks.HasTenantKeys() {
			x.sleep()
			continue
		}
		for woken := false; !woken; {
			ctx, cancel := context.WithTimeout(context.Background(), housekeepingPatience)
			woken = x.await(x.turn, ctx.Done())
			cancel()
			if !woken && x.g.pins.Load() > 0 {
				x.ks.CancelWait(&x.waiter)
				return false, false
			}
		}
	}
	return true, stayed
}

// LockSlots is like LockSlot for several slots, which must be ascending and unique.
func (x *Executor) LockSlots(set []slots.Slot) (stayed bool) {
	stayed = true
	for len(set) > 0 && !x.ks.LockManyOrWait(set, &x.waiter) {
		stayed = false
		x.sleep()
	}
	return stayed
}

// LockSlotsUnless is like LockSlots, but gives up when cancel is closed. It reports whether it
// acquired the locks.
func (x *Executor) LockSlotsUnless(set []slots.Slot, cancel <-chan struct{}) bool {
	for len(set) > 0 && !x.ks.LockManyOrWait(set, &x.waiter) {
		if !x.await(x.turn, cancel) {
			x.ks.CancelWait(&x.waiter)
			return false
		}
	}
	return true
}

func (x *Executor) sleep() {
	x.Leave()
	<-x.turn
	x.Enter()
}

// Resume calls work, in which the owner of w continues after a wait. Unless work queues w
// again, its turn and reservation end with the call. An owner that got the lock by TryLock
// or did not need it may therefore wait for anything else without blocking the slot.
func (ks *Keyspace) Resume(w *Waiter, work func()) {
	w.requeued = false
	work()
	if !w.requeued {
		ks.locks.settle(w)
	}
}

// CancelWait abandons a locking attempt. It removes w from its queue, or passes its turn to the
// next waiter.
func (ks *Keyspace) CancelWait(w *Waiter) { ks.locks.settle(w) }

// Unlock releases the slot's lock and wakes the first waiter.
func (ks *Keyspace) Unlock(s slots.Slot) {
	if !ks.locks.words[s].CompareAndSwap(lockHeld, 0) {
		ks.locks.unlockSlow(s)
	}
}

// UnlockMany unlocks all slots in set.
func (ks *Keyspace) UnlockMany(set []slots.Slot) {
	for _, s := range set {
		ks.Unlock(s)
	}
}

// Locker locks slots one at a time, for a command that iterates over many. The executor must have
// entered the keyspace and hold no slot lock. Lock may leave the keyspace temporarily, which
// invalidates all earlier lookups, including those of databases.
type Locker interface {
	Lock(s slots.Slot)
	Unlock(s slots.Slot)
}

type slotLocker struct{ x *Executor }

// Lock first yields to a pending gate request, so that a long iteration does not stall the node.
func (l slotLocker) Lock(s slots.Slot)   { l.x.Yield(); l.x.LockSlot(s) }
func (l slotLocker) Unlock(s slots.Slot) { l.x.ks.Unlock(s) }

type noLock struct{}

func (noLock) Lock(slots.Slot)   {}
func (noLock) Unlock(slots.Slot) {}

// NoLock is the Locker for code that holds the gate. It does nothing.
var NoLock Locker = noLock{}

// SlotLocker returns a Locker that uses x. It may sleep, so event loops must not use it.
func (x *Executor) SlotLocker() Locker { return slotLocker{x} }

// TryLockBriefly is like TryLock, but spins briefly and fails if the slot is reserved for a waiter.
func (ks *Keyspace) TryLockBriefly(s slots.Slot) bool {
	return ks.locks.words[s].CompareAndSwap(0, lockHeld) || ks.locks.spin(s, lockHeld|lockReserved)
}

// lockWith locks a slot with l. If l is nil, it never sleeps, and returns false if the slot is
// busy.
func (ks *Keyspace) lockWith(l Locker, s slots.Slot) bool {
	if l == nil {
		return ks.TryLockBriefly(s)
	}
	l.Lock(s)
	return true
}

func (ks *Keyspace) unlockWith(l Locker, s slots.Slot) {
	if l == nil {
		ks.Unlock(s)
	} else {
		l.Unlock(s)
	}
}
