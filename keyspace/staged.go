package keyspace

import (
	"slices"
	"sync/atomic"

	"clusternode/slots"
)

// Staged is data that is being loaded: databases beside those that are served,
// from the same pool. Nobody else knows them until Install puts them in the
// place of the served ones; it takes the same short time whatever there is.
type Staged struct {
	ks  *Keyspace
	dbs dbTable
}

// Stage begins to load data. Any goroutine may call it; Install or Discard ends
// it. What is staged counts as used memory.
func (ks *Keyspace) Stage() *Staged {
	st := &Staged{ks: ks, dbs: dbTable{ordinary: make([]atomic.Pointer[database], ks.Databases())}}
	ks.mu.Lock()
	ks.staged = append(ks.staged, st)
	ks.mu.Unlock()
	return st
}

// Part is the partition of slot s in database db. It needs no lock and no
// executor, but belongs to one goroutine at a time, together with those of all
// slots that are equal to it modulo 64.
func (st *Staged) Part(db int, s slots.Slot) *Part {
	d := st.dbs.get(db)
	if d == nil {
		d = st.makeDB(db)
	}
	return d.part(s)
}

func (st *Staged) makeDB(db int) *database {
	ks := st.ks
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if d := st.dbs.get(db); d != nil {
		return d
	}
	d := ks.newDatabaseLocked(db)
	st.dbs.setLocked(db, d)
	return d
}

// Keys is the number of keys so far; any goroutine may ask.
func (st *Staged) Keys() int {
	n := int64(0)
	for _, d := range st.dbs.all() {
		n += d.keys()
	}
	return int(n)
}

// Used is the bytes of entries and tables so far; any goroutine may ask.
func (st *Staged) Used() (n int64) {
	for _, d := range st.dbs.all() {
		for _, sh := range d.allShards() {
			s := sh.space.Arena.Stats()
			n += s.Entries + s.Tables
		}
	}
	return n
}

// forget takes the staged data out of the keyspace's books.
func (st *Staged) forget() {
	ks := st.ks
	ks.mu.Lock()
	ks.staged = slices.DeleteFunc(ks.staged, func(o *Staged) bool { return o == st })
	ks.mu.Unlock()
}

// Discard gives up what was staged; nobody uses it any more. After Install, or
// a second time, it does nothing.
func (st *Staged) Discard() {
	st.forget()
	for db := range st.dbs.all() {
		if d := st.take(db); d != nil {
			st.ks.giveUp(d)
		}
	}
}

// take removes a database from the staged data, and returns it or nil.
func (st *Staged) take(db int) *database {
	st.ks.mu.Lock()
	defer st.ks.mu.Unlock()
	d := st.dbs.get(db)
	if d != nil {
		st.dbs.setLocked(db, nil)
	}
	return d
}

// Install puts what was staged in the place of all databases; it is called under
// the gate. The old ones are given back in the background. Watchers belong to
// the number of a database, as in SwapDB: those of keys that exist on either
// side are dirty. Who waits for keys goes on waiting: the caller serves those
// that EachWaited finds.
func (ks *Keyspace) Install(st *Staged) {
	st.forget()
	now := unixMillis()
	for db, old := range ks.dbs.all() {
		ks.setDB(db, ks.succeed(old, st.take(db), now)) // nil: made again when it is used
		ks.giveUp(old)
	}
	for db := range st.dbs.all() {
		ks.setDB(db, st.take(db))
	}
	ks.house.requestSurvey()
	ks.compression.loaded()
}

// succeed moves the watchers of a database to the one that takes its place, nil
// being an empty one, and tells them. It returns the new one, which is still nil
// if nobody needs it.
func (ks *Keyspace) succeed(old, fresh *database, now int64) *database {
	for i := old.watched.next(0); i < slots.Count; i = old.watched.next(i + 1) {
		if fresh == nil {
			ks.mu.Lock()
			fresh = ks.newDatabaseLocked(old.index)
			ks.mu.Unlock()
		}
		p, q := old.part(slots.Slot(i)), fresh.part(slots.Slot(i))
		p.replaced(q, now)
		p.watched, q.watched = nil, p.watched
		old.watched.clear(p.slot)
		fresh.watched.set(p.slot)
	}
	return fresh
}

// giveUp gives back a database that nobody can reach any more, once the open
// snapshot does not need it; under the gate.
func (ks *Keyspace) giveUp(d *database) {
	d.retire()
	d.setServed(false)
	d.setObservers(nil)
	if !ks.snapshot.Load().adoptDB(d) {
		ks.house.discardDB(d)
	}
}
