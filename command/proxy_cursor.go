package command

import (
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/slots"
)

// HSCAN, SSCAN, ZSCAN and the SCAN of a pinned database iterate in the order of a 32-bit hash, whose seed differs in each
// process. A proxy client does not notice when another process takes over. Its cursors therefore have a tag that
// identifies the seed, followed by the high bits of the next hash. A cursor with another tag restarts the iteration.
// Tagged cursors are below 10^14, so Lua prints them exactly.

const (
	hashBits     = 32
	positionBits = hashBits - object.ScanGroupBits
	orderTags    = 1 << 22
	minOrderTag  = 1 << 16 // keeps tagged cursors above all hashes

	// legacySlotShift is the place of the slot in a SCAN cursor of release 0.3.0.
	legacySlotShift = 39
)

// orderTag is the part of a cursor that identifies the order of the iteration.
type orderTag uint64

func (c *Ctx) orderTag() orderTag {
	tag := (minOrderTag + c.KS.Hash([]byte("cursor"))%orderTags) << positionBits
	if tag>>legacySlotShift == uint64(slots.OfDatabase(c.C.DB)) { // see TaggedScanCursor
		tag ^= 1 << legacySlotShift
	}
	return orderTag(tag)
}

// hash returns the hash at which a cursor continues.
func (t orderTag) hash(cursor uint64) uint64 {
	if position := cursor ^ uint64(t); position < 1<<positionBits {
		return position << object.ScanGroupBits
	}
	return 0
}

// cursor returns the cursor that continues with the group of a hash. Both are 0 at the end.
func (t orderTag) cursor(hash uint64) uint64 {
	if hash == 0 {
		return 0
	}
	return uint64(t) | hash>>object.ScanGroupBits
}

// scanPinned is scanSome with tagged cursors, for a pinned database.
func (c *Ctx) scanPinned(cursor uint64, count int, visit func(slots.Slot, keyspace.Entry)) uint64 {
	const inGroup = 1<<object.ScanGroupBits - 1
	tag, first := c.orderTag(), uint64(slots.OfDatabase(c.C.DB))<<hashBits
	next := c.scanSome(first+tag.hash(cursor), count, visit)
	if next == 0 {
		return 0
	}
	// The step has ended at a bucket, but a cursor can only point to the start of a group.
	end := (next - first + inGroup) &^ inGroup
	for next != 0 && next < first+end && !c.GaveUp {
		next = c.scanSome(next, 1, func(s slots.Slot, e keyspace.Entry) {
			if c.KS.Hash(e.Key())>>(64-hashBits) < end {
				visit(s, e)
			}
		})
	}
	return tag.cursor(end % (1 << hashBits))
}

// TaggedScanCursor reports whether a cursor of SCAN in the pinned database db is not one of release 0.3.0.
func TaggedScanCursor(text []byte, db int) bool {
	cursor, ok := parseCursor(text)
	return ok && cursor != 0 && cursor>>legacySlotShift != uint64(slots.OfDatabase(db))
}

// TaggedValueCursor reports whether a cursor of HSCAN, SSCAN or ZSCAN is not one of release 0.3.0.
func TaggedValueCursor(text []byte) bool {
	cursor, ok := parseCursor(text)
	return ok && cursor >= 1<<hashBits
}
