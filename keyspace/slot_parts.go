package keyspace

import (
	"iter"

	"clusternode/slots"
)

// SlotParts yields the partitions of a slot with their database numbers. It skips
// those that were never used. Without the slot's lock, only Len may be called on them.
func (ks *Keyspace) SlotParts(s slots.Slot) iter.Seq2[int, *Part] {
	return func(yield func(int, *Part) bool) {
		visit := func(db int, d *database) bool {
			p := d.existing(s)
			return p == nil || yield(db, p)
		}
		tenants := ks.dbs.tenants.Load()
		if !yieldDBs(ks.dbs.ordinary, 0, 0, visit) || tenants == nil {
			return
		}
		for _, db := range tenants.group(s).load() {
			if d := ks.dbs.tenantDB(int(db)); d != nil && !visit(int(db), d) {
				return
			}
		}
	}
}

// SlotSize is the number of keys of a slot in all databases.
func (ks *Keyspace) SlotSize(s slots.Slot) (n int) {
	for _, p := range ks.SlotParts(s) {
		n += p.Len()
	}
	return n
}

// LastUsedDB is the highest number of an ordinary database that has keys, or -1. Empty also considers tenants.
func (ks *Keyspace) LastUsedDB() int {
	db := ks.Databases() - 1
	for db >= 0 && ks.DBSize(db) == 0 {
		db--
	}
	return db
}

// HasKeysIn reports whether a database has keys in any of the slots.
func (ks *Keyspace) HasKeysIn(db int, set *slots.Set) bool {
	if d := ks.dbs.get(db); d != nil {
		for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
			if set.Has(slots.Slot(i)) {
				return true
			}
		}
	}
	return false
}
