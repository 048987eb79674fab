package locks

import (
	"clusternode/keyspace"
	"clusternode/slots"
)

// Probe returns a slot to lock in order to wait for a transaction or script that swaps or flushes a database. Such a
// unit excludes the users of all slots of the database, so any will do. A free one avoids the wait for other scripts.
func Probe(ks *keyspace.Keyspace, db int) slots.Slot {
	if ks.Pinning().Pins(db) {
		return slots.OfDatabase(db)
	}
	for s := range slots.Slot(slots.Count) {
		if !ks.Locked(s) {
			return s
		}
	}
	return 0
}
