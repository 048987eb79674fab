package keyspace

import (
	"math/bits"

	"clusternode/object"
	"clusternode/slots"
)

// Extended streams (object.Stream.Extended) are marked like hashes with field
// TTLs, see fields.go. Active expiry removes their old idempotency records, and
// the marks tell a snapshot which RDB version it needs.

func (e Entry) isExtendedStream() bool {
	return e.Type() == TypeStream && object.IsExtendedStream(TypeStream, e.Value())
}

// needsVisits reports whether active expiry has to visit a key that has no TTL.
func (e Entry) needsVisits() bool { return e.hasFieldTTLs() || e.isExtendedStream() }

// MarkStream tells the partition that the stream at a key may have become extended.
func (p *Part) MarkStream(hash uint64, key []byte) {
	if e, at := p.view(hash).find(p.arena, hash, key); e.Exists() {
		p.markFields(at, e)
	}
}

// HasExtendedStreams reports whether there may be extended streams. It stays
// true until active expiry has seen that there are none.
func (ks *Keyspace) HasExtendedStreams() bool {
	for _, d := range ks.dbs.all() {
		if d.extended.next(0) < slots.Count {
			return true
		}
	}
	return false
}

// recordSlices is how many slices of a database one run of expireOnlyRecords visits.
const recordSlices = 64

// expireOnlyRecords replaces active expiry while that is held, as on a replica. An expired
// record has no effect and its removal is not replicated, so every node removes its own.
// It shares its position with active expiry, because both use the marks in reextended.
func (h *housekeeper) expireOnlyRecords(x *Executor, now int64) {
	x.Enter()
	defer x.Leave()
	for db, d := range h.ks.dbs.all() {
		for range recordSlices {
			if !h.recordSlice(x, db, &d.expiry, now) {
				break
			}
		}
	}
}

// recordSlice is expireSlice for extended streams only. It reports false at the end of the database.
func (h *housekeeper) recordSlice(x *Executor, db int, at *expirePoint, now int64) (more bool) {
	x.Yield()
	d, i := h.ks.dbs.get(db), slots.Count
	if d != nil && at.slot < slots.Count {
		i = d.extended.next(at.slot)
	}
	switch {
	case i == slots.Count:
		*at = expirePoint{}
		return false
	case h.ks.hides(i):
		*at = expirePoint{slot: i + 1}
		return true
	case i != at.slot:
		*at = expirePoint{slot: i}
	}
	s := slots.Slot(i)
	if locked, _ := x.lockUnlessPinned(s); !locked {
		*at = expirePoint{slot: i + 1}
		return true
	}
	defer h.ks.Unlock(s)
	if h.ks.dbs.get(db) != d {
		return true
	}
	h.hold.begin()
	defer h.hold.end()
	p := d.part(s)
	if at.prefix == 0 {
		d.reextended.clear(s)
	}
	d.refielded.set(s) // this walk skips hashes, so it must not let their mark go
	at.prefix = p.slice(at.prefix, expireBuckets, func(_ view, b *bucket, places uint32) {
		for m := places & b.volatile(); m != 0; m &= m - 1 {
			j := bits.TrailingZeros32(m)
			if e := (Entry{p.arena.At(b.refs[j])}); e.isExtendedStream() {
				p.expireRecords(e, place{b, j}, now)
			}
		}
	})
	if at.prefix == prefixEnd {
		if !d.reextended.has(s) {
			d.extended.clear(s)
		}
		*at = expirePoint{slot: i + 1}
	}
	return true
}

// expireRecords removes expired idempotency records of an extended stream. It
// returns their number and the entry, which may have moved.
func (p *Part) expireRecords(e Entry, at place, now int64) (Entry, int) {
	n := 0
	if s := object.StreamOf(p.space, e.Value()); s.Producers() > 0 {
		e = p.own(e, at)
		s = object.StreamOf(p.space, e.Value())
		n = s.ExpireRecords(now, fieldsPerVisit)
	}
	if e.isExtendedStream() {
		p.db.refielded.set(p.slot)
		p.db.reextended.set(p.slot)
	}
	return e, n
}
