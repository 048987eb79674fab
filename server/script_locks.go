package server

import (
	"errors"
	"runtime"
	"slices"
	"sync"

	"clusternode/command"
	"clusternode/keyspace"
	"clusternode/slots"
)

var errScriptDeadlock = errors.New("ERR Script deadlocked with another script over keys outside its declared slot. Run it again, or set the allow-cross-slot-keys flag")

// lockSet is the set of locks that a script unit holds.
type lockSet struct {
	list []slots.Slot
	bits [(slots.Count + keyspace.ExtraLocks) / 64]uint64
}

func (l *lockSet) has(s slots.Slot) bool { return l.bits[s/64]>>(s%64)&1 != 0 }

func (l *lockSet) add(s slots.Slot) {
	l.bits[s/64] |= 1 << (s % 64)
	l.list = append(l.list, s)
}

func (l *lockSet) begin(held []slots.Slot) {
	for _, s := range held {
		l.add(s)
	}
}

func (l *lockSet) release(ks *keyspace.Keyspace) {
	for _, s := range l.list {
		l.bits[s/64] = 0
		ks.Unlock(s)
	}
	l.list = l.list[:0]
}

// acquire adds a lock to those of the unit. It fails only to break a deadlock, or at shutdown.
func (w *worker) acquire(s slots.Slot) error {
	if w.locks.has(s) {
		return nil
	}
	if p := w.script.program; p != nil && !p.CrossesSlots.Load() && !w.locks.has(crossSlotLock) {
		p.CrossesSlots.Store(true)
	}
	for !w.s.ks.TryLock(s) {
		// Most locks are free again within microseconds, sooner than a loop can be moved.
		if w.l != nil && w.tick()-w.unit.began < longCommand {
			continue
		}
		if !w.waitForLock(s) {
			return errScriptDeadlock
		}
		break
	}
	w.locks.add(s)
	if w.s.scripting.abandoned.Load() {
		return w.abandonUnit()
	}
	return nil
}

func (w *worker) waitForLock(s slots.Slot) bool {
	w.becomeLong()
	wait := &lockWait{holds: &w.locks, wants: s, restartable: w.script.restartable(), cancel: make(chan struct{})}
	waits := &w.s.scripting.waits
	waits.add(wait)
	defer waits.remove(wait)
	return w.x.LockSlotsUnless([]slots.Slot{s}, wait.cancel)
}

// acquireAll locks every slot, for a command that may use any key.
func (w *worker) acquireAll() error {
	for s := slots.Slot(0); !w.unit.allSlots && s < slots.Count; s++ {
		if err := w.acquire(s); err != nil {
			return err
		}
	}
	w.unit.allSlots = true
	return nil
}

// acquireFor locks what the bound command needs.
func (w *worker) acquireFor(spec *command.Spec) error {
	if spec.Blocks || spec.LockFor(w.cx.Env, w.cx.Args) != command.LockKeys || spec.Name == "dbsize" {
		w.becomeLong()
		return w.acquireAll()
	}
	for i := range w.cx.Keys {
		if err := w.acquire(w.cx.Keys[i].Slot); err != nil {
			return err
		}
	}
	return nil
}

// callInUnit runs the bound command after acquireFor. A unit takes the global lock for
// single commands only: no Lua code runs under it, so SCRIPT KILL always gets through.
func (w *worker) callInUnit(c *conn, spec *command.Spec) {
	if spec.Blocks || spec.Lock == command.LockGate {
		w.stopWorldInUnit(func() { w.call(c, spec) })
		return
	}
	w.call(c, spec)
}

// execInUnit runs a bound command of a transaction that contains scripts.
func (w *worker) execInUnit(c *conn, spec *command.Spec) {
	if w.unit.abandoned {
		return
	}
	if err := w.acquireFor(spec); err != nil {
		w.w.Error(err.Error())
		return
	}
	// CLUSTER commands are one step for the bus, as in any transaction, but only up to the
	// next script: heartbeats must not stop while a script runs or a slot is awaited.
	if runsScript(spec) {
		w.releaseBus()
	} else if w.s.bus != nil && callsBus(spec) && w.unit.releaseBus == nil {
		w.unit.releaseBus = w.s.env.Cluster.Hold()
	}
	w.callInUnit(c, spec)
}

func (w *worker) releaseBus() {
	if release := w.unit.releaseBus; release != nil {
		w.unit.releaseBus = nil
		release()
	}
}

// stopWorldInUnit runs f under the global lock. The unit holds every slot.
func (w *worker) stopWorldInUnit(f func()) {
	w.unit.usedGate = true
	ks := w.s.ks
	w.x.ExclusivePinned(func() {
		// Code under the global lock expects all slots to be free.
		for s := range slots.Slot(slots.Count) {
			ks.Unlock(s)
		}
		w.underGate(f)
		for s := range slots.Slot(slots.Count) {
			for !ks.TryLock(s) {
				runtime.Gosched()
			}
		}
	})
}

// lockWait is a unit that sleeps for a lock while it holds others. Nothing else does
// that, so every deadlock is a cycle of these.
type lockWait struct {
	holds       *lockSet
	wants       slots.Slot
	restartable bool
	cancel      chan struct{} // closed for the victim of a deadlock
}

// cost ranks the members of a deadlock; the lowest is the victim.
func (l *lockWait) cost() int {
	switch {
	case l.restartable:
		return 0
	case !l.holds.has(crossSlotLock):
		return 1
	}
	return 2
}

// lockWaits detects deadlocks. The list never contains a cycle.
type lockWaits struct {
	mu   sync.Mutex
	list []*lockWait
}

// add lists a wait, and cancels one if that closes a cycle.
func (t *lockWaits) add(wait *lockWait) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.list = append(t.list, wait)
	victim := wait
	for at := t.holder(wait.wants); at != wait; at = t.holder(at.wants) {
		if at == nil {
			return
		}
		if at.cost() < victim.cost() {
			victim = at
		}
	}
	t.removeLocked(victim)
	close(victim.cancel)
}

// holder is the waiting unit that holds a lock, or nil.
func (t *lockWaits) holder(s slots.Slot) *lockWait {
	for _, wait := range t.list {
		if wait.holds.has(s) {
			return wait
		}
	}
	return nil
}

func (t *lockWaits) remove(wait *lockWait) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.removeLocked(wait)
}

func (t *lockWaits) removeLocked(wait *lockWait) {
	t.list = slices.DeleteFunc(t.list, func(o *lockWait) bool { return o == wait })
}
