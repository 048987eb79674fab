package labels

import (
	"sync"

	"clusternode/internal/datatype/timeseries/series"
	"clusternode/internal/script/locks"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/slots"
)

// Indexes holds the label indexes of a node.
type Indexes struct {
	KS *keyspace.Keyspace
	// Overfull reports whether a database is so far above a memory limit that a build must stop.
	Overfull func(db int) bool

	byDB sync.Map // *index
}

// index is the index of one database. It implements keyspace.Observer.
type index struct {
	owner *Indexes
	db    int

	mu        sync.RWMutex
	table     table
	account   *keyspace.IndexAccount
	unscanned []slots.Slot // the rest of the build
	cursor    uint64       // in the first of those slots
	dropped   bool
}

// open returns the index of a database, or nil if that has no series.
func (all *Indexes) open(l Locker, db int) (*index, error) {
	if err := l.Lock(locks.Probe(all.KS, db)); err != nil {
		return nil, err
	}
	defer l.Unlock()
	if known, ok := all.byDB.Load(db); ok {
		return known.(*index), nil
	}
	ix := &index{owner: all, db: db, table: newTable()}
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if known, ok := all.byDB.LoadOrStore(db, ix); ok {
		return known.(*index), nil
	}
	ix.account = all.KS.NewIndexAccount(db)
	all.KS.Observe(db, ix) // first, so that a series in any other slot is reported
	if ix.unscanned = all.KS.SlotsWith(db, series.Type); len(ix.unscanned) == 0 {
		ix.dropLocked()
		return nil, nil
	}
	return ix, nil
}

// Close drops all indexes.
func (all *Indexes) Close() {
	for _, ix := range all.byDB.Range {
		ix.(*index).Replaced()
	}
}

func (ix *index) dropLocked() {
	ix.dropped = true
	ix.unscanned = nil
	ix.owner.KS.Unobserve(ix.db, ix)
	ix.account.Close()
	ix.owner.byDB.Delete(ix.db)
}

// update makes a change, unless the index is dropped.
func (ix *index) update(change func()) {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if ix.dropped {
		return
	}
	change()
	ix.account.Set(ix.table.bytes, 0)
	if len(ix.table.entries) == 0 && len(ix.unscanned) == 0 {
		ix.dropLocked()
	}
}

func (ix *index) Changed(c keyspace.Change) keyspace.Backlog {
	if v, ok := c.Value(series.Type); ok {
		ix.update(func() { ix.table.set(c.Slot(), c.Key, series.View(v).Labels()) })
	}
	return nil
}

func (ix *index) Removed(_ slots.Slot, key []byte, t keyspace.Type) {
	if t != object.TypeRegistered {
		return
	}
	ix.update(func() {
		if e := ix.table.entries[string(key)]; e != nil {
			ix.table.remove(e)
		}
	})
}

func (ix *index) Cleared(slot slots.Slot) {
	ix.update(func() { ix.table.clearSlot(slot) })
}

func (ix *index) Replaced() {
	ix.update(func() { ix.table, ix.unscanned = table{}, nil })
}
