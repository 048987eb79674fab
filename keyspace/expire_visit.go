package keyspace

import (
	"math/bits"
	"unsafe"

	"clusternode/internal/sys/prefetch"
)

// The work of expiration is measured in entries read.
const (
	removalWork = 8    // of a key, a field or a record
	rangeWork   = 16   // of finding a range and updating its bound
	visitWork   = 2048 // the usual limit for one hold of a slot lock
)

// visit removes expired data from one partition, during one hold of its slot lock.
type visit struct {
	p      *Part
	kind   deadlineKind
	now    int64
	budget int // the work that is left
	read   int // the work of reading the current range; it is charged afterwards, so that every visit makes progress

	removals
}

// run visits the ranges whose bounds have passed, earliest first, and makes those bounds exact.
func (v *visit) run() {
	p := v.p
	b := p.bounds(v.kind)
	for b.due < v.now && v.budget > 0 {
		t, keys := b.tree(p.arena), p.Len()
		i := t.earliest()
		r := t.hashes(i)
		due := v.expireRange(r)
		if v.kind == recordDeadlines && due >= v.now {
			due = max(due, v.now+recordPollMillis)
		}
		if b.ref != 0 {
			due = t.set(i, due)
		}
		if due != b.due {
			p.db.deadlines(v.kind).set(p.slot, due)
		}
		if due == never && !p.multi { // a large tree takes too long to create again for each new deadline
			b.freeTree(p.arena)
		}
		if p.Len() < keys {
			p.shrinkNow(r.first << belowBits)
		}
		v.budget -= rangeWork + v.read
		v.read = 0
	}
	b.updateSpread(p.arena)
	p.db.ks.house.work.expired.Add(int64(v.keys))
}

// expireRange removes the expired data of a range, and returns its next deadline.
func (v *visit) expireRange(r hashRange) int64 {
	next := int64(never)
	var buf [2 * maxRangeKeys]place
	for end := r.end; r.first < end && v.p.base != nil; r.first = r.end {
		t := v.p.view(r.first << belowBits)
		r.end = min(end, t.s.end(r.first))
		next = min(next, v.expirePlaces(t, r, t.appendVolatile(buf[:0], r)))
	}
	return next
}

func (v *visit) expirePlaces(t view, r hashRange, places []place) int64 {
	a, next := v.p.arena, int64(never)
	for _, at := range places {
		prefetch.Line(a.At(at.b.refs[at.i]))
	}
	v.read += len(places)
	for _, at := range places {
		e := Entry{a.At(at.b.refs[at.i])}
		deadline := v.deadline(e)
		if deadline == never && !e.HasExpire() {
			at.b.setVolatile(at.i, e.hasMarkedValue())
		}
		if deadline >= v.now && deadline >= next {
			continue
		}
		hash := hashKey(e.Key())
		if prefix := prefixOf(hash); prefix < r.first || prefix >= r.end {
			continue
		}
		if deadline < v.now && v.budget > 0 {
			deadline = v.expireEntry(t, hash, e, at)
		}
		next = min(next, deadline)
	}
	return next
}

// appendVolatile appends the places of the volatile entries of a range within the segment, and of some
// with neighboring prefixes. It reads no entry.
func (v view) appendVolatile(list []place, r hashRange) []place {
	at := v.s.home(r.first)
	homes := v.s.home(r.end-1) - at + 1
	for i := range homes {
		prefetch.Line(unsafe.Pointer(v.bucket(at + i)))
	}
	for n := 1; n <= int(v.s.buckets); n++ {
		b := v.bucket(at)
		places := b.volatile() &^ (r.otherTags(b.tagsLow) | r.otherTags(uint64(b.tagsHigh))<<8)
		if n > homes {
			places &= b.displaced()
		}
		for ; places != 0; places &= places - 1 {
			list = append(list, place{b, bits.TrailingZeros32(places)})
		}
		if n >= homes && !b.passed() {
			break
		}
		at = v.s.after(at)
	}
	return list
}

// deadline returns the time after which an entry needs expireEntry.
func (v *visit) deadline(e Entry) int64 {
	switch {
	case v.kind == recordDeadlines:
		return v.nextRecord(e)
	case e.Type() == TypeHash:
		return min(e.deadline(), v.p.fieldDeadline(e))
	}
	return e.deadline()
}

// deadline returns the last millisecond in which the key exists.
func (e Entry) deadline() int64 {
	if e.HasExpire() {
		return e.ExpireAt()
	}
	return never
}

// expireEntry removes a key, or some of its fields or records, and returns its next deadline.
func (v *visit) expireEntry(t view, hash uint64, e Entry, at place) int64 {
	if v.kind == recordDeadlines {
		return v.expireRecords(e, at)
	}
	if e.deadline() >= v.now {
		return v.expireFields(t, hash, e, at)
	}
	p := v.p
	if told := p.db.ks.house.told; told != nil {
		told(p.db.index, p.slot, e.Key())
	}
	if e.hasTrees() {
		v.budget -= freeAtOnce * removalWork
	}
	v.bytes += p.bytesOf(e)
	p.expiredWatch(e.Key())
	p.removeAt(t, hash, e, at)
	v.keys++
	v.budget -= removalWork
	return never
}
