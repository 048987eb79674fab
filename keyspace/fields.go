package keyspace

import (
	"cmp"
	"slices"

	"clusternode/object"
)

// A hash with field TTLs is volatile in its bucket, like a key with a TTL. The bit may outlive its
// reason, until expiration next visits the bucket.

const (
	fieldsPerVisit = 500 // the most fields of a hash, or records of a stream, that expire at once
	retryMillis    = 100 // after a removal of fields has failed for lack of memory
)

func (e Entry) hasFieldTTLs() bool {
	return e.Type() == TypeHash && !e.Compressed() && object.HasFieldTTLs(TypeHash, e.Encoding(), e.Value())
}

// MarkFields must be called after fields of the hash in the cell may have been given TTLs.
func (c *Cell) MarkFields() { c.p.markValue(c.at, c.e) }

func (p *Part) markFields(at place, e Entry) {
	at.b.setVolatile(at.i, true)
	p.db.marks[fieldTTLMark].set(p.slot)
	p.noteDeadline(ttlDeadlines, hashKey(e.Key()), p.fieldDeadline(e))
}

// fieldDeadline returns the earliest deadline of the fields of a hash.
func (p *Part) fieldDeadline(e Entry) int64 {
	if e.Compressed() {
		return never
	}
	h := object.HashOf(p.space, e.Encoding(), e.Value())
	return cmp.Or(h.FirstExpire(), never)
}

// expireFields removes expired fields of a hash, and the key with the last one. It returns the key's
// next deadline.
func (v *visit) expireFields(t view, hash uint64, e Entry, at place) int64 {
	p, house := v.p, &v.p.db.ks.house
	var names [][]byte
	var collect func(field []byte)
	if house.named != nil && house.named() {
		collect = func(field []byte) { names = append(names, slices.Clone(field)) }
	}
	c := Cell{p, p.own(e, at), at}
	h := object.OpenHash(&c)
	fieldBytes := p.bytesOf(c.e) / int64(max(h.Len(), 1))
	n, err := h.RemoveExpired(v.now, fieldsPerVisit, collect)
	v.elements += n
	v.bytes += int64(n) * fieldBytes
	v.budget -= n * removalWork
	empty := h.Len() == 0
	if n > 0 {
		key := c.e.Key()
		p.Changed(hash, key)
		p.Report(hash, key, Unit{})
		house.work.subkeys.Add(int64(n))
		if house.fields != nil {
			house.fields(p.db.index, p.slot, key, names, empty)
		}
	}
	switch {
	case empty:
		p.removeAt(t, hash, c.e, at)
		return never
	case err != nil:
		return min(c.e.deadline(), v.now+retryMillis)
	}
	at.b.setVolatile(at.i, c.e.HasExpire() || c.e.hasFieldTTLs())
	return v.deadline(c.e)
}
