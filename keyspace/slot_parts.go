package keyspace

import (
	"iter"

	"clusternode/slots"
)

// SlotParts yields the partitions of a slot with their database numbers. It skips
// those that were never used. Without the slot's lock, only Len may be called on them.
func (ks *Keyspace) SlotParts(s slots.Slot) iter.Seq2[int, *Part] {
	return func(yield func(int, *Part) bool) {
		for db := range ks.dbs {
			if d := ks.dbs[db].Load(); d != nil {
				if p := d.existing(s); p != nil && !yield(db, p) {
					return
				}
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

// LastUsedDB is the highest number of a database that has keys, or -1 if there are no keys.
func (ks *Keyspace) LastUsedDB() int {
	db := len(ks.dbs) - 1
	for db >= 0 && ks.DBSize(db) == 0 {
		db--
	}
	return db
}
