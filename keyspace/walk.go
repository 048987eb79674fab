package keyspace

import (
	"math/bits"
	"math/rand/v2"

	"clusternode/internal/sys/prefetch"
	"clusternode/slots"
)

// ScanDB is one step of an iteration over a database. The cursor is a slot and
// a hash prefix, 0 to begin with; the returned one is 0 at the end. About
// count keys are visited, empty partitions cost nothing, and each slot is
// locked with l while f sees its entries.
func (ks *Keyspace) ScanDB(l Locker, db int, cursor uint64, count int, f func(s slots.Slot, e Entry)) (next uint64) {
	next, _ = ks.TryScanDB(l, db, cursor, count, f)
	return next
}

// TryScanDB is ScanDB that also accepts a nil l, for an event loop. Then it never
// sleeps: it stops at a busy slot and reports that.
func (ks *Keyspace) TryScanDB(l Locker, db int, cursor uint64, count int, f func(s slots.Slot, e Entry)) (next uint64, busy bool) {
	d := ks.dbs.get(db)
	if d == nil || cursor>>prefixBits >= slots.Count {
		return 0, false
	}
	from, prefix := int(cursor>>prefixBits), cursor&(1<<prefixBits-1)
	for i := d.nonEmpty.next(from); i < slots.Count; {
		if ks.hides(i) {
			i = d.nonEmpty.next(i + 1)
			continue
		}
		if i != from {
			prefix = 0
		}
		if l == nil && prefix == 0 {
			if following, seen := d.scanSparse(i, count, f); following != i {
				i, count = following, count-seen
				continue
			}
		}
		s := slots.Slot(i)
		if count <= 0 || !ks.lockWith(l, s) {
			return uint64(i)<<prefixBits | prefix, count > 0
		}
		if d = ks.dbs.get(db); d == nil { // flushed while we waited
			ks.unlockWith(l, s)
			return 0, false
		}
		following := d.nonEmpty.next(i + 1)
		if following < slots.Count {
			d.part(slots.Slot(following)).WarmPart()
		}
		at, seen := d.part(s).scan(prefix, count, f)
		ks.unlockWith(l, s)
		if at < prefixEnd {
			return uint64(i)<<prefixBits | at, false
		}
		i, count = following, count-seen
	}
	return 0, false
}

// scanSparse visits consecutive partitions from slot i on, as long as they are free and have
// only one bucket. It locks them together, so that their cache misses overlap. It returns the
// next slot that has keys, which is i if it visited none.
func (d *database) scanSparse(i, count int, f func(s slots.Slot, e Entry)) (following, seen int) {
	var group [16]*Part
	n, ks := 0, d.ks
	for ; n < len(group) && seen < count && i < slots.Count && !ks.hides(i); i = d.nonEmpty.next(i + 1) {
		p := d.part(slots.Slot(i))
		if p.Len() > bucketPlaces || !ks.locks.words[i].CompareAndSwap(0, lockHeld) {
			break
		}
		if p.base == nil || p.multi || p.seg.buckets != 1 {
			ks.Unlock(p.slot)
			break
		}
		prefetch.Line(p.base)
		group[n], n, seen = p, n+1, seen+p.Len()
	}
	for _, p := range group[:n] {
		p.view(0).bucket(0).prefetchEntries(p.arena)
	}
	for _, p := range group[:n] {
		b := p.view(0).bucket(0)
		for m := b.occupied(); m != 0; m &= m - 1 {
			f(p.slot, Entry{p.arena.At(b.refs[bits.TrailingZeros32(m)])})
		}
		ks.Unlock(p.slot)
	}
	return i, seen
}

// EachSlot calls f for every partition that has keys, its slot locked with l,
// until f returns false.
func (ks *Keyspace) EachSlot(db int, l Locker, f func(s slots.Slot, p *Part) bool) {
	d := ks.dbs.get(db)
	if d == nil {
		return
	}
	for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
		s := slots.Slot(i)
		l.Lock(s)
		if d = ks.dbs.get(db); d == nil { // flushed while we waited
			l.Unlock(s)
			return
		}
		more := d.part(s).Len() == 0 || f(s, d.part(s))
		l.Unlock(s)
		if !more {
			return
		}
	}
}

// RandomKey calls f with a random key of the database, its slot locked with l,
// and reports whether there was one. Each key is about as likely: a slot is
// picked by its number of keys.
func (ks *Keyspace) RandomKey(l Locker, db int, r *rand.Rand, f func(s slots.Slot, e Entry)) bool {
	found, _ := ks.TryRandomKey(l, db, r, f)
	return found
}

// TryRandomKey is RandomKey that also accepts a nil l, as TryScanDB does.
func (ks *Keyspace) TryRandomKey(l Locker, db int, r *rand.Rand, f func(s slots.Slot, e Entry)) (found, busy bool) {
	d := ks.dbs.get(db)
	if d == nil {
		return false, false
	}
	tries := 3 // the pick may have been emptied meanwhile
	if ks.hidden.Load() != nil {
		tries = 100 // or be hidden
	}
	for range tries {
		if s, ok := d.pickSlot(r); ok {
			if found, busy = ks.visitRandom(l, db, s, r, f); found || busy {
				return found, busy
			}
		}
		if d = ks.dbs.get(db); d == nil { // flushed while we waited
			return false, false
		}
	}
	for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
		if found, busy = ks.visitRandom(l, db, slots.Slot(i), r, f); found || busy {
			return found, busy
		}
		if d = ks.dbs.get(db); d == nil {
			break
		}
	}
	return false, false
}

// pickSlot picks a slot, each in proportion to its keys: first the shard, then
// the slot in it. It takes no lock; writers make it a little wrong.
func (d *database) pickSlot(r *rand.Rand) (slots.Slot, bool) {
	total := d.keys()
	if total <= 0 {
		return 0, false
	}
	n := r.Int64N(total)
	for i, sh := range d.allShards() {
		k := sh.keys.Load()
		if n >= k {
			n -= k
			continue
		}
		for s := i; s < slots.Count; s += shards {
			if !d.nonEmpty.has(slots.Slot(s)) { // cheaper than a look at the partition
				continue
			}
			k := int64(d.keysIn(slots.Slot(s)))
			if n < k {
				return slots.Slot(s), true
			}
			n -= k
		}
	}
	return 0, false
}

func (ks *Keyspace) visitRandom(l Locker, db int, s slots.Slot, r *rand.Rand, f func(s slots.Slot, e Entry)) (found, busy bool) {
	if ks.hides(int(s)) {
		return false, false
	}
	if !ks.lockWith(l, s) {
		return false, true
	}
	defer ks.unlockWith(l, s)
	d := ks.dbs.get(db)
	if d == nil {
		return false, false
	}
	e := d.part(s).Random(r)
	if e.Exists() {
		f(s, e)
	}
	return e.Exists(), false
}
