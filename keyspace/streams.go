package keyspace

import (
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
	for i := range ks.dbs {
		if d := ks.dbs[i].Load(); d != nil && d.extended.next(0) < slots.Count {
			return true
		}
	}
	return false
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
