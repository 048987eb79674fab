package keys

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/slots"
)

// scanPinned is scanSome with tagged cursors, for a pinned database.
func scanPinned(c *core.Ctx, cursor uint64, count int, visit func(slots.Slot, keyspace.Entry)) uint64 {
	const inGroup = 1<<object.ScanGroupBits - 1
	tag, first := core.OrderTagOf(c), uint64(slots.OfDatabase(c.C.DB))<<core.HashBits
	next := scanSome(c, first+tag.Hash(cursor), count, visit)
	if next == 0 {
		return 0
	}
	// The step has ended at a bucket, but a cursor can only point to the start of a group.
	end := (next - first + inGroup) &^ inGroup
	for next != 0 && next < first+end && !c.GaveUp {
		next = scanSome(c, next, 1, func(s slots.Slot, e keyspace.Entry) {
			if c.KS.Hash(e.Key())>>(64-core.HashBits) < end {
				visit(s, e)
			}
		})
	}
	return tag.Cursor(end % (1 << core.HashBits))
}

// TaggedScanCursor reports whether a cursor of SCAN in the pinned database db is not one of release 0.3.0.
func TaggedScanCursor(text []byte, db int) bool {
	cursor, ok := core.ParseCursor(text)
	return ok && cursor != 0 && cursor>>core.LegacySlotShift != uint64(slots.OfDatabase(db))
}

// TaggedValueCursor reports whether a cursor of HSCAN, SSCAN or ZSCAN is not one of release 0.3.0.
func TaggedValueCursor(text []byte) bool {
	cursor, ok := core.ParseCursor(text)
	return ok && cursor >= 1<<core.HashBits
}
