package keyspace

import (
	"math"
	"sync"
	"sync/atomic"

	"clusternode/slots"
)

// A listing returns the keys that a database had when it was settled (settle.go), although it locks only a few keys at
// a time. Writers tell it about the keys that they create or remove ahead of its cursor.
type listing struct {
	cursor atomic.Uint64 // a slot and a hash prefix; it changes under the lock of the slot that it passes
	// slotBySlot means that each slot is listed as it is when the cursor enters it.
	slotBySlot bool

	mu      sync.Mutex
	earlier map[string]earlierKey // nil once the listing has ended
	any     atomic.Bool           // earlier has been used
}

// earlierKey is a key before its first change.
type earlierKey struct {
	existed  bool
	slot     slots.Slot
	deadline int64
}

// changeKind says what a writer does to a key.
type changeKind uint8

const (
	creation changeKind = iota
	replacement
	removal
)

// listStep is about how many keys a listing reads under one lock.
const listStep = 256

func position(s slots.Slot, prefix uint64) uint64 { return uint64(s)<<prefixBits + prefix }

// note is called under the lock of the key's slot.
func (l *listing) note(s slots.Slot, hash uint64, key []byte, kind changeKind, deadline int64) {
	cursor := l.cursor.Load()
	if position(s, prefixOf(hash)) < cursor || l.slotBySlot && cursor <= position(s, 0) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch was, known := l.earlier[string(key)]; {
	case l.earlier == nil:
	case !known:
		l.earlier[string(key)] = earlierKey{kind != creation, s, deadline}
		l.any.Store(true)
	case !was.existed && kind == removal: // keys that come and go take no memory
		delete(l.earlier, string(key))
	}
}

// knows reports whether a key has changed since the start.
func (l *listing) knows(key []byte) bool {
	if !l.any.Load() {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.earlier[string(key)]
	return known
}

// beginListing returns a listing that writers report to. d may be nil.
func (d *database) beginListing(slotBySlot bool) *listing {
	l := &listing{slotBySlot: slotBySlot, earlier: map[string]earlierKey{}}
	if d != nil {
		d.ks.mu.Lock()
		defer d.ks.mu.Unlock()
		d.listings.insert(0, l)
	}
	return l
}

// endListing returns the keys that have changed ahead of the cursor. d may be nil.
func (d *database) endListing(l *listing) (earlier map[string]earlierKey) {
	if d == nil {
		return nil
	}
	d.ks.mu.Lock()
	d.listings.remove(func(o *listing) bool { return o == l })
	d.ks.mu.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	earlier, l.earlier = l.earlier, nil
	return earlier
}

// Lister receives the result of List.
type Lister interface {
	// Key adds a key, which is valid during the call. deadline is its last millisecond, or far in the future.
	Key(key []byte, deadline int64)
	// Reset forgets the keys so far.
	Reset()
}

// List passes the keys of a database to out, except those of hidden slots. It sees all or nothing of each command,
// transaction and script. With a nil l, it never sleeps. It reports false if it would have to, or if the executor's
// Interrupt is closed.
func (ks *Keyspace) List(l Locker, db int, out Lister) bool {
	if l != nil && l != NoLock {
		return ks.list(l, db, 0, slots.Count, out)
	}
	// An event loop has few keys to read, so it only checks afterwards that none has changed.
	c, d := census{ks: ks, db: db}, ks.dbs.get(db)
	var version uint64
	if l == nil {
		if !c.begin() || ks.allLocked() {
			return false
		}
		if d == nil {
			return true
		}
		if _, ok := d.settleEach(ks.TryLockBriefly); !ok {
			return false
		}
		version = d.settled.Load()
	}
	_, busy := ks.TryScanDB(l, db, 0, math.MaxInt, func(_ slots.Slot, e Entry) { out.Key(e.Key(), e.deadline()) })
	return l == NoLock || !busy && !d.anyChanged() && d.settled.Load() == version && !c.flushed(d)
}

// ListSlot is List for one slot.
func (ks *Keyspace) ListSlot(l Locker, db int, s slots.Slot, out Lister) bool {
	if l != NoLock {
		return ks.list(l, db, s, s+1, out)
	}
	if ks.CountShownIn(db, s) > 0 {
		ks.Part(db, s).Scan(0, math.MaxInt, func(e Entry) { out.Key(e.Key(), e.deadline()) })
	}
	return true
}

// list lists all slots or a single one.
func (ks *Keyspace) list(locker Locker, db int, first, end slots.Slot, out Lister) bool {
	for c := ks.newCensus(locker, db); c.begin(); out.Reset() {
		var d *database
		var l *listing
		how := slotBySlot
		if end-first > 1 {
			how = c.settle(func(now *database) {
				d.endListing(l)
				d, l = now, now.beginListing(false)
			})
		} else if ks.allLocked() && !c.awaitSlot(first) {
			how = gaveUp
		}
		if how == slotBySlot {
			d.endListing(l)
			d = ks.dbs.get(db)
			l = d.beginListing(true)
		}
		complete := how != gaveUp && c.walk(d, l, first, end, out)
		earlier := d.endListing(l)
		switch {
		case c.flushed(d):
			continue
		case !complete:
			return false
		}
		for key, was := range earlier {
			if was.existed && !ks.hides(int(was.slot)) {
				out.Key(bytesOf(key), was.deadline)
			}
		}
		return true
	}
	return false
}

// walk passes the unchanged keys to out. It reports false if it gives up, or if the database is flushed. d may be nil.
func (c *census) walk(d *database, l *listing, first, end slots.Slot, out Lister) bool {
	visit := func(_ slots.Slot, e Entry) {
		if key := e.Key(); !l.knows(key) {
			out.Key(key, e.deadline())
		}
	}
	for s := first; d != nil && s < end; s++ {
		if !l.slotBySlot {
			if s = slots.Slot(d.nonEmpty.next(int(s))); s == slots.Count {
				break
			}
		} else if n, ok := d.settledLen(s); ok && n == 0 {
			continue
		}
		for prefix := uint64(0); prefix < prefixEnd && !c.ks.hides(int(s)); {
			if c.x != nil {
				c.x.Yield()
			}
			if !c.lock(s) {
				return false
			}
			if c.flushed(d) {
				c.ks.Unlock(s)
				return false
			}
			if following := d.nonEmpty.next(int(s) + 1); following < slots.Count {
				d.part(slots.Slot(following)).WarmPart()
			}
			prefix, _ = d.part(s).scan(prefix, listStep, visit)
			l.cursor.Store(position(s, prefix))
			c.ks.Unlock(s)
		}
	}
	return true
}
