package server

import (
	"context"
	"errors"
	"runtime"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/push/hub"
	"clusternode/internal/script/locks"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

// errRestart ends a run that has had no effect. No client gets it.
var errRestart = errors.New("ERR Script must run again")

const (
	// slotPatience is how long a script that can start again waits for a slot while it holds others.
	slotPatience = 10 * time.Millisecond
	// maxSlotRestarts is how often it starts again for that reason. Slots that are busy in turn must not starve it.
	maxSlotRestarts = 4
)

// slotRestarts records how a command has given up its locks for busy slots.
type slotRestarts struct {
	count int
	slot  slots.Slot // the last one, which the next run locks at its start
}

// untouched reports whether the unit is a single script that has had no effect.
func (u *scriptUnit) untouched() bool { return u.program != nil && !u.hadEffect }

// awaitSlot sleeps until it has locked a slot. A long wait, such as for a tenant's script, would stall all scripts that
// need crossSlotLock. The unit therefore starts again if it can, and waits for the slot without holding any lock.
func (w *worker) awaitSlot(s slots.Slot) error {
	u := &w.scripts.unit
	// A function may have changed its library's variables.
	repeatable := u.untouched() && u.program.Library == nil && !u.scope.replays
	if !repeatable || !w.scripts.locks.Has(crossSlotLock) || u.restarts.count == maxSlotRestarts {
		w.x.LockSlots([]slots.Slot{s})
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), slotPatience)
	defer cancel()
	if w.x.LockSlotsUnless([]slots.Slot{s}, ctx.Done()) {
		return nil
	}
	u.restart = true
	u.restarts = slotRestarts{count: u.restarts.count + 1, slot: s}
	return errRestart
}

// commitToRun is called before a script has an effect or takes a further lock. A tentative unit needs crossSlotLock for
// that, and cannot wait for it while it holds its slot. If the lock is busy, the unit starts again and waits then.
func (w *worker) commitToRun() error {
	u := &w.scripts.unit
	if !u.tentative {
		return nil
	}
	u.program.Reach.Store(uint32(locks.AnySlot))
	if !w.s.ks.TryLock(crossSlotLock) {
		u.restart = true
		return errRestart
	}
	w.scripts.locks.Add(crossSlotLock)
	u.tentative = false
	return nil
}

// acquire adds a lock to those of the unit. It fails only if the unit has to restart, or at shutdown.
func (w *worker) acquire(s slots.Slot) error {
	if w.scripts.locks.Has(s) {
		return nil
	}
	if err := w.commitToRun(); err != nil {
		return err
	}
	for !w.s.ks.TryLock(s) {
		// Most locks are free again within microseconds, sooner than a loop can be moved.
		if w.l != nil && w.tick()-w.scripts.unit.began < longCommand {
			continue
		}
		w.becomeLong()
		if err := w.awaitSlot(s); err != nil {
			return err
		}
		break
	}
	w.scripts.locks.Add(s)
	if w.s.scripting.abandoned.Load() {
		return w.abandonUnit()
	}
	return nil
}

// acquireAll locks every slot, for a command that may use any key.
func (w *worker) acquireAll() error {
	for s := slots.Slot(0); !w.scripts.unit.allSlots && s < slots.Count; s++ {
		if err := w.acquire(s); err != nil {
			return err
		}
	}
	w.scripts.unit.allSlots = true
	return nil
}

// needsAllSlots reports whether the bound command may use any key, or takes the global lock.
func needsAllSlots(x *core.Ctx, spec *core.Spec) bool {
	return spec.Blocks || spec.LockFor(x.Env, x.Args) != core.LockKeys
}

// acquireFor locks what the bound command needs.
func (w *worker) acquireFor(spec *core.Spec) error {
	if needsAllSlots(&w.cx, spec) {
		if w.scripts.unit.budget.confined() {
			return errAllSlots
		}
		w.becomeLong()
		return w.acquireAll()
	}
	for i := range w.cx.Keys {
		if err := w.acquire(w.cx.Keys[i].Slot); err != nil {
			return err
		}
	}
	if spec.LocksLinks(w.cx.Env, w.cx.Args) {
		for _, s := range w.cx.LinkedSlots() {
			if err := w.acquire(s); err != nil {
				return err
			}
		}
	}
	return nil
}

// callInUnit runs the bound command after acquireFor. A unit takes the global lock for
// single commands only: no Lua code runs under it, so SCRIPT KILL always gets through.
func (w *worker) callInUnit(c *conn, spec *core.Spec) {
	if spec.Blocks || spec.Lock == core.LockGate {
		w.stopWorldInUnit(func() { w.runTimed(c, spec) })
		return
	}
	w.runTimed(c, spec)
}

// limitMessages sends the messages that the unit holds back, if they take too much memory. No subscriber may then read
// a key that the unit has yet to write, so it first locks all that it can use.
func (w *worker) limitMessages() error {
	u := &w.scripts.unit
	all, published := w.publisher.HeldBytes()
	// A larger burst could overflow a link of the cluster bus, which all tenants share.
	if all <= hub.MaxBacklog && (published <= tenant.SmallWork || !u.budget.confined()) {
		return nil
	}
	if u.tentative || w.scripts.locks.Has(crossSlotLock) {
		w.becomeLong()
		if err := w.acquireAll(); err != nil {
			return err
		}
	}
	w.publisher.Release() // it needs no further lock, so later messages need not wait
	w.s.hub.SendPostponed(&w.publisher)
	return nil
}

// execInUnit runs a bound command of a transaction that contains scripts.
func (w *worker) execInUnit(c *conn, spec *core.Spec) {
	if w.scripts.unit.abandoned {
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
	} else if w.s.bus != nil && callsBus(spec) && w.scripts.unit.releaseBus == nil {
		w.scripts.unit.releaseBus = w.s.env.Cluster.Hold()
	}
	w.callInUnit(c, spec)
}

func (w *worker) releaseBus() {
	if release := w.scripts.unit.releaseBus; release != nil {
		w.scripts.unit.releaseBus = nil
		release()
	}
}

// stopWorldInUnit runs f under the global lock. The unit holds every slot.
func (w *worker) stopWorldInUnit(f func()) {
	w.scripts.unit.usedGate = true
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
