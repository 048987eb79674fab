package keyspace

import (
	"context"
	"math/bits"
	"sync/atomic"
	"time"

	"clusternode/internal/sys/chans"
	"clusternode/slots"
)

// DBSIZE and KEYS must see all or nothing of a command, a transaction or a script, without stopping the others.
//
// Each of those holds its slot locks until it ends. A writer marks a slot in shard.changed before it creates or
// removes a key there, and a reader clears the mark under the slot's lock. While a reader holds all marked slots, the
// database is therefore settled: no change to its set of keys is half done.

const (
	// settleRounds is how often one attempt locks the slots that have changed meanwhile.
	settleRounds = 64
	// settleAttempts is how many attempts release their slots in order to wait for a busy one.
	settleAttempts = 4
)

// mark returns where the mark of one of the shard's slots is.
func (sh *shard) mark(s slots.Slot) (word *atomic.Uint64, bit uint64) {
	return &sh.changed[s/shards/64], 1 << (s / shards % 64)
}

func (d *database) markChanged(s slots.Slot) {
	if word, bit := d.shard(s).mark(s); word.Load()&bit == 0 {
		word.Or(bit)
	}
}

func (d *database) isChanged(s slots.Slot) bool {
	sh := d.shard(s)
	if sh == nil {
		return false
	}
	word, bit := sh.mark(s)
	return word.Load()&bit != 0
}

// changedSlots yields the marked slots, in no particular order.
func (d *database) changedSlots(yield func(slots.Slot) bool) {
	for i, sh := range d.allShards() {
		for w := range sh.changed {
			for m := sh.changed[w].Load(); m != 0; m &= m - 1 {
				if !yield(slots.Slot((w*64+bits.TrailingZeros64(m))*shards + i)) {
					return
				}
			}
		}
	}
}

func (d *database) anyChanged() bool {
	for range d.changedSlots {
		return true
	}
	return false
}

// noteChange is called before a key is created, removed or replaced. deadline is the one that it has until then.
func (p *Part) noteChange(hash uint64, key []byte, kind changeKind, deadline int64) {
	d := p.db
	d.markChanged(p.slot)
	for _, l := range d.listings.load() {
		l.note(p.slot, hash, key, kind, deadline)
	}
}

// noteClearing is noteChange for the removal of all keys.
func (p *Part) noteClearing() {
	p.db.markChanged(p.slot)
	if len(p.db.listings.load()) > 0 {
		p.Each(func(e Entry) bool {
			p.noteChange(hashKey(e.Key()), e.Key(), removal, e.deadline())
			return true
		})
	}
}

// settleSlot clears the mark of a slot. The caller holds its lock, and has not changed the database.
func (d *database) settleSlot(s slots.Slot) {
	if d.isChanged(s) {
		d.settled.Add(1)
		word, bit := d.shard(s).mark(s)
		word.And(^bit)
	}
}

// SettleOthers says that the holder of a slot changes only the keys of one tenant. Count then need not wait for it in
// the databases of others.
func (ks *Keyspace) SettleOthers(s slots.Slot, t slots.Tenant) {
	for db, p := range ks.SlotParts(s) {
		if slots.TenantOf(db) != t {
			p.db.settleSlot(s)
		}
	}
}

// BeginPartialFlush announces a flush of a tenant that takes one slot at a time. Count and List wait for its end.
func (ks *Keyspace) BeginPartialFlush(t slots.Tenant) (end func()) {
	o := ks.dbs.tenant(t)
	if o == nil {
		return func() {}
	}
	o.flushesBegun.Add(1)
	return func() { o.flushesEnded.Add(1) }
}

// census is one call of Count or List.
type census struct {
	ks *Keyspace
	db int
	x  *Executor // nil on an event loop

	tenant  *tenantData // of db, or nil
	flushes uint64      // its flushesBegun at the start
}

func (ks *Keyspace) newCensus(l Locker, db int) census {
	c := census{ks: ks, db: db}
	if l != nil {
		c.x = l.(slotLocker).x
	}
	return c
}

func (c *census) mayWait() bool { return c.x != nil && !chans.IsClosed(c.x.Interrupt) }

// begin waits for the tenant's partial flushes. It reports false if it gives up.
func (c *census) begin() bool {
	for {
		if c.tenant = nil; slots.TenantOf(c.db) != 0 {
			c.tenant = c.ks.dbs.tenant(slots.TenantOf(c.db))
		}
		if c.tenant == nil {
			return true
		}
		ended := c.tenant.flushesEnded.Load()
		if c.flushes = c.tenant.flushesBegun.Load(); c.flushes == ended {
			return true
		}
		if !c.mayWait() {
			return false
		}
		c.x.Leave()
		time.Sleep(time.Millisecond)
		c.x.Enter()
	}
}

// flushed reports whether a flush since begin has made the result invalid. d may be nil.
func (c *census) flushed(d *database) bool {
	replaced := d != nil && c.ks.dbs.get(d.index) != d
	return replaced || c.tenant != nil && c.tenant.flushesBegun.Load() != c.flushes
}

// lock waits for a slot, and reports false if it gives up. It may leave the keyspace meanwhile.
func (c *census) lock(s slots.Slot) bool {
	return c.ks.TryLockBriefly(s) || c.x != nil && c.x.LockSlotsUnless([]slots.Slot{s}, c.x.Interrupt)
}

// awaitSlot waits until a slot has been free, or has lost its mark. It reports false if it gives up.
func (c *census) awaitSlot(s slots.Slot) bool {
	for patience := time.Millisecond; c.mayWait(); patience = min(2*patience, time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		locked := c.x.LockSlotsUnless([]slots.Slot{s}, ctx.Done())
		cancel()
		d := c.ks.dbs.get(c.db)
		if locked {
			if d != nil {
				d.settleSlot(s)
			}
			c.ks.Unlock(s)
			return true
		}
		if !c.ks.allLocked() && (d == nil || !d.isChanged(s)) {
			return true
		}
	}
	return false
}

// allLocked reports whether a script may hold all slots. It may then have flushed or swapped databases, which
// the marks do not tell.
func (ks *Keyspace) allLocked() bool {
	for s := range slots.Slot(slots.Count) {
		if !ks.Locked(s) {
			return false
		}
	}
	return true
}

// outcome is the result of settle.
type outcome uint8

const (
	gaveUp outcome = iota
	settled
	// slotBySlot is for a sharded tenant whose slots are never all free. It must not hold slots while it waits, because
	// others use them too. It can read one slot at a time instead, because its commands and scripts have only one.
	slotBySlot
)

// settle calls read until the database, which may be nil, was settled throughout a call.
func (c *census) settle(read func(d *database)) outcome {
	for range settleAttempts {
		busy, ok := c.attempt(c.ks.TryLockBriefly, settleRounds, read)
		if ok {
			return settled
		}
		if !c.awaitSlot(busy) {
			return gaveUp
		}
	}
	if slots.TenantOf(c.db) != 0 {
		return slotBySlot
	}
	if !c.x.Pinned() {
		c.x.Pin()
		defer c.x.Unpin()
	}
	if !c.lock(CrossSlot) {
		return gaveUp
	}
	defer c.ks.Unlock(CrossSlot)
	for c.mayWait() {
		if _, ok := c.attempt(c.lock, slots.Count, read); ok {
			return settled
		}
	}
	return gaveUp
}

// attempt is settle with one way to lock a slot. If it fails, it returns the slot to wait for.
func (c *census) attempt(lock func(slots.Slot) bool, rounds int, read func(d *database)) (busy slots.Slot, ok bool) {
	if c.ks.allLocked() {
		if !lock(0) {
			return 0, false
		}
		c.ks.Unlock(0)
	}
	d := c.ks.dbs.get(c.db)
	if d == nil {
		read(nil)
		return 0, true
	}
	if busy, ok = d.settleEach(lock); !ok {
		return busy, false
	}
	var held slots.Set
	var list []slots.Slot
	defer func() { c.ks.UnlockMany(list) }()
	for range rounds {
		version := d.settled.Load()
		read(d)
		ok = true
		for s := range d.changedSlots {
			if !held.Has(s) {
				if !lock(s) {
					return s, false
				}
				held.Add(s)
				list, busy, ok = append(list, s), s, false
			}
		}
		if ok && d.settled.Load() == version {
			return 0, true
		}
	}
	return busy, false
}

// settleEach clears the marks, one at a time. If it fails, it returns the slot that it could not lock.
func (d *database) settleEach(lock func(slots.Slot) bool) (busy slots.Slot, ok bool) {
	for s := range d.changedSlots {
		if !lock(s) {
			return s, false
		}
		d.settleSlot(s)
		d.ks.Unlock(s)
	}
	return 0, true
}

// settledLen returns the number of keys of a slot, if it can tell without the lock that no change is half done.
func (d *database) settledLen(s slots.Slot) (n int, ok bool) {
	version := d.settled.Load()
	n = d.keysIn(s)
	return n, !d.isChanged(s) && d.settled.Load() == version
}

// Count is VisibleKeys, but sees all or nothing of each command, transaction and script. With a nil l, it never sleeps.
// ok is false if it would have to, or if the executor's Interrupt is closed.
func (ks *Keyspace) Count(l Locker, db int) (n int, ok bool) {
	if l == NoLock {
		return ks.VisibleKeys(db), true
	}
	for c := ks.newCensus(l, db); c.begin(); {
		var d *database
		switch c.settle(func(*database) { n = ks.VisibleKeys(db) }) {
		case gaveUp:
			return 0, false
		case slotBySlot:
			d = ks.dbs.get(db)
			if n, ok = c.countEach(d); !ok {
				return 0, false
			}
		}
		if !c.flushed(d) {
			return n, true
		}
	}
	return 0, false
}

// countEach counts one slot at a time. d may be nil.
func (c *census) countEach(d *database) (total int, ok bool) {
	for s := slots.Slot(0); d != nil && s < slots.Count; s++ {
		n, ok := d.settledLen(s)
		if !ok {
			if !c.lock(s) {
				return 0, false
			}
			n = d.keysIn(s)
			c.ks.Unlock(s)
		}
		if !c.ks.hides(int(s)) {
			total += n
		}
	}
	return total, true
}
