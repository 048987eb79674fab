package keyspace

import "clusternode/slots"

// Hide makes the keys of some slots invisible to whoever looks at a whole database, and
// keeps eviction and expiry off them: they are on their way from another node. nil: none
// are hidden. It replaces the set of before.
func (ks *Keyspace) Hide(set *slots.Set) { ks.hidden.Store(set) }

// Hidden returns the set of Hide, which must not be changed.
func (ks *Keyspace) Hidden() *slots.Set { return ks.hidden.Load() }

func (ks *Keyspace) hides(s int) bool {
	set := ks.hidden.Load()
	return set != nil && set.Has(slots.Slot(s))
}

// Visible is DBSize and Expires without the keys of hidden slots.
func (ks *Keyspace) Visible(db int) (keys, expires int) {
	keys, expires = ks.DBSize(db), ks.Expires(db)
	d, set := ks.dbs.get(db), ks.hidden.Load()
	if d == nil || set == nil {
		return keys, expires
	}
	if d.dense == nil { // it usually has keys in fewer slots than are hidden
		for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
			if s := slots.Slot(i); set.Has(s) {
				keys, expires = keys-d.part(s).Len(), expires-d.part(s).Expires()
			}
		}
		return max(keys, 0), max(expires, 0)
	}
	for s := range set.All() {
		if p := d.existing(s); p != nil {
			keys, expires = keys-p.Len(), expires-p.Expires()
		}
	}
	return max(keys, 0), max(expires, 0) // writers go on
}

// CountShown is CountKeys for clients, to whom hidden slots are empty.
func (ks *Keyspace) CountShown(s slots.Slot) int { return ks.CountShownIn(0, s) }

// CountShownIn is CountShown for any database.
func (ks *Keyspace) CountShownIn(db int, s slots.Slot) int {
	d := ks.dbs.get(db)
	if d == nil || ks.hides(int(s)) {
		return 0
	}
	return d.keysIn(s)
}

// VisibleKeys is the first result of Visible, at half its cost.
func (ks *Keyspace) VisibleKeys(db int) int {
	if ks.hidden.Load() == nil {
		return ks.DBSize(db)
	}
	keys, _ := ks.Visible(db)
	return keys
}
