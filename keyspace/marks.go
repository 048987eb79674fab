package keyspace

import (
	"math/bits"
	"sync/atomic"

	"clusternode/slots"
)

// A snapshot needs a newer RDB version if there is a hash with field TTLs or an extended stream.
// Writers mark the slots that get such a value. Housekeeping removes outdated marks until it finds
// one such value, and from then on only checks that this value is still there.

type markKind uint8

const (
	fieldTTLMark markKind = iota
	extendedStreamMark
	markKinds
)

// slotMarks are the slots of a database that may have values of one markKind.
type slotMarks struct {
	slots slotBits
	// checked is 1 plus the slot that is being checked. A writer in that slot resets it, because its
	// value may lie before the cursor.
	checked atomic.Int32
	cursor  tablePoint // guarded by housekeeper.turn
}

// set marks a slot, whose lock the caller holds.
func (m *slotMarks) set(s slots.Slot) {
	if !m.slots.has(s) {
		m.slots.set(s)
	}
	if m.checked.Load() == int32(s)+1 {
		m.checked.Store(0)
	}
}

func (k markKind) matches(e Entry) bool {
	if k == fieldTTLMark {
		return e.hasFieldTTLs()
	}
	return e.isExtendedStream()
}

// hasMarkedValue reports whether a key is volatile in its bucket even without a TTL.
func (e Entry) hasMarkedValue() bool { return e.hasFieldTTLs() || e.isExtendedStream() }

// markValue records the marks and deadlines of a value that has been written.
func (p *Part) markValue(at place, e Entry) {
	switch t := e.Type(); {
	case t == TypeHash && e.hasFieldTTLs():
		p.markFields(at, e)
	case t == TypeStream:
		p.markStream(at, e)
	}
}

// HasFieldTTLs reports whether there may be hashes with field TTLs. It stays true until housekeeping
// has seen that there are none.
func (ks *Keyspace) HasFieldTTLs() bool { return ks.firstMarked(fieldTTLMark, 0) != nil }

// HasExtendedStreams reports whether there may be extended streams. It stays true until housekeeping
// has seen that there are none.
func (ks *Keyspace) HasExtendedStreams() bool { return ks.firstMarked(extendedStreamMark, 0) != nil }

func (ks *Keyspace) firstMarked(kind markKind, from int) *database {
	for _, d := range ks.dbs.from(from) {
		if d.marks[kind].slots.next(0) < slots.Count {
			return d
		}
	}
	return nil
}

// checkMarks removes outdated marks. It reports false if inTime ended it early.
func (h *housekeeper) checkMarks(x *Executor, inTime func() bool) bool {
	for kind := range markKinds {
		for d := h.ks.firstMarked(kind, 0); d != nil && h.checkSlice(x, d, kind); d = h.ks.firstMarked(kind, d.index) {
			if !inTime() {
				return false
			}
		}
	}
	return true
}

// checkSlice checks a few buckets of a marked slot. It reports whether the check should continue.
func (h *housekeeper) checkSlice(x *Executor, d *database, kind markKind) bool {
	m := &d.marks[kind]
	s, ok := m.cursor.seek(&m.slots)
	if !ok || !h.lockPart(x, d, s) {
		return false
	}
	defer h.unlockPart(s)
	if m.cursor.prefix == 0 {
		m.checked.Store(int32(s) + 1)
	}
	p, found := d.part(s), false
	next := p.slice(m.cursor.prefix, sliceBuckets, func(_ view, b *bucket, places uint32) {
		for places &= b.volatile(); places != 0 && !found; places &= places - 1 {
			found = kind.matches(Entry{p.arena.At(b.refs[bits.TrailingZeros32(places)])})
		}
	})
	if found {
		return false
	}
	if next == prefixEnd && m.checked.Load() == int32(s)+1 {
		m.slots.clear(s)
	}
	m.cursor.advance(next)
	return true
}
