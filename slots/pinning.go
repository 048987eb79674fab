package slots

// Pinning is the number of the first pinned database, or 0 if there is none. All keys of a
// pinned database belong to one slot, whatever their names. A standalone node uses [Folded] instead.
type Pinning int

// Pins reports whether a database is pinned. For a tenant's database, that follows from its number alone.
func (p Pinning) Pins(db int) bool {
	if db >= FirstTenantDB {
		return db >= firstPinnedTenantDB
	}
	return p > 0 && db >= int(p)
}

// Of returns the slot of a key in a database.
func (p Pinning) Of(db int, key []byte) Slot {
	if p.Pins(db) {
		return OfDatabase(db)
	}
	return p.Fold(Slot(checksum(HashPart(key)))) // Of is not inlined, and would be a second call
}

// databaseStep is Count divided by the golden ratio, so that consecutive databases spread evenly
// over any division into ranges. It is odd, so that any Count consecutive databases have distinct
// slots. Clusters depend on it to find their keys: it must never change.
const databaseStep = 10125

// OfDatabase returns the slot that a database has if it is pinned.
func OfDatabase(db int) Slot {
	if db >= firstPinnedTenantDB {
		return Tenant(db).Slot()
	}
	return Slot(uint(db) * databaseStep % Count)
}

// DatabaseIn returns the first pinned database that belongs to a slot, out of count databases.
func (p Pinning) DatabaseIn(s Slot, count int) (db int, ok bool) {
	const inverse = 13125 // of databaseStep, modulo Count
	db = int(p) + int((uint(s)*inverse-uint(p))%Count)
	return db, p > 0 && db < count
}

// Among returns the pinning of the first count databases, which is 0 if none of them is pinned.
func (p Pinning) Among(count int) Pinning {
	if int(p) >= count {
		return 0
	}
	return p
}
