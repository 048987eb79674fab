package keyspace

import (
	"time"

	"clusternode/slots"
)

// A database within these limits is emptied faster than a new one is made.
const (
	smallDBKeys  = 4096
	smallDBBytes = 1 << 20
)

// FlushDB removes all keys of a database and returns how many there were. It
// is called under the gate, and takes a short time whatever there was: a small
// database is emptied, and another is replaced and its memory given back by
// housekeeping. That is so for both kinds of flush; async is what the client asked for.
//
// For a database of a pinned tenant, the lock of its slot is enough.
func (ks *Keyspace) FlushDB(db int, async bool) int {
	d := ks.dbs.get(db)
	if d == nil {
		return 0
	}
	if slots.TenantOf(db).Pinned() {
		return d.flushPinned()
	}
	n := int(d.keys())
	if n == 0 && d.dense != nil {
		return 0 // nothing changes, for watchers either
	}
	if n <= smallDBKeys && d.emptiesInPlace() {
		d.empty()
		ks.house.work.freed.Add(int64(n))
	} else {
		ks.replaceDB(db)
	}
	return n
}

// replaceDB flushes a database of any size, and leaves its memory to housekeeping.
func (ks *Keyspace) replaceDB(db int) {
	if d := ks.dbs.get(db); d != nil {
		ks.setDB(db, ks.succeed(d, nil, unixMillis())) // nil: made again when it is used
		ks.giveUp(d)
	}
}

// emptiesInPlace reports whether a flush should free the keys one by one. An open snapshot
// needs them, and a guest has memory there. A sparse database is cheap to make again. Under a
// memory limit, only database 0 keeps its partitions, which count as used.
func (d *database) emptiesInPlace() bool {
	if d.dense == nil || d.ks.snapshot.Load() != nil || d.guests.Load() > 0 || d.index != 0 && d.ks.pool.Summing() {
		return false
	}
	used := int64(0)
	for _, sh := range d.allShards() {
		s := sh.space.Arena.Stats()
		used += s.Entries + s.Tables
	}
	return used <= smallDBBytes
}

// empty frees all keys and tells their watchers; the world is stopped.
func (d *database) empty() {
	rest := new(Part)
	for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
		p := d.part(slots.Slot(i))
		p.clearBounds()
		p.detachTable(rest)
		(&remains{p: rest, d: d}).free(time.Time{})
	}
	for kind := range markKinds {
		marked := &d.marks[kind].slots
		for i := marked.next(0); i < slots.Count; i = marked.next(i + 1) {
			marked.clear(slots.Slot(i))
		}
	}
	d.expiry.avgTTL.Store(0)
	d.forgetDictionaries()
	reportReplacement(d.observers.load())
}

// FlushAll is FlushDB of all databases that belong to no tenant.
func (ks *Keyspace) FlushAll(async bool) int {
	n := 0
	for db := range ks.dbs.of(0) {
		n += ks.FlushDB(db, async)
	}
	return n
}

// SwapDB exchanges two ordinary databases; it is called under the gate. Watchers belong
// to the number, not to the data: those of keys that exist on either side are
// dirty.
func (ks *Keyspace) SwapDB(a, b int) {
	if a == b {
		return
	}
	da, db := ks.dbs.get(a), ks.dbs.get(b)
	if da == nil {
		da = ks.makeDB(a)
	}
	if db == nil {
		db = ks.makeDB(b)
	}
	now := unixMillis()
	next := func(from int) int { return min(da.watched.next(from), db.watched.next(from)) }
	for i := next(0); i < slots.Count; i = next(i + 1) {
		pa, pb := da.part(slots.Slot(i)), db.part(slots.Slot(i))
		pa.replaced(pb, now)
		pb.replaced(pa, now)
		pa.watched, pb.watched = pb.watched, pa.watched
		for _, p := range []*Part{pa, pb} {
			p.db.watched.clear(p.slot)
			if p.watched != nil {
				p.db.watched.set(p.slot)
			}
		}
	}
	da.index, db.index = b, a
	ks.setDB(a, db)
	ks.setDB(b, da)
}
