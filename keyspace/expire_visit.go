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

	keys     int // removed because of their own TTL
	elements int // removed fields and records
}

// run visits the ranges whose bounds have passed, earliest first, and makes those bounds exact.
func (v *visit) run() {
	p := v.p
	b := p.bounds(v.kind)
	for b.due < v.now && v.budget > 0 {
		t, keys := b.tree(p.arena), p.Len()
		i := t.earliest()
		first, end := t.prefixes(i)
		due := v.expireRange(first, end)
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
			p.shrinkNow(first << belowBits)
		}
		v.budget -= rangeWork + v.read
		v.read = 0
	}
	p.db.ks.house.work.expired.Add(int64(v.keys))
}

// expireRange removes the expired data of a range of prefixes, and returns its next deadline.
func (v *visit) expireRange(first, end uint64) int64 {
	next := int64(never)
	for first < end && v.p.base != nil {
		t := v.p.view(first << belowBits)
		stop := min(end, t.s.end(first))
		next = min(next, v.expireInSegment(t, first, stop))
		first = stop
	}
	return next
}

func (v *visit) expireInSegment(t view, first, end uint64) int64 {
	p, next := v.p, int64(never)
	t.eachVolatile(first, end, func(b *bucket, i int) { prefetch.Line(p.arena.At(b.refs[i])) })
	t.eachVolatile(first, end, func(b *bucket, i int) {
		v.read++
		e := Entry{p.arena.At(b.refs[i])}
		deadline := v.deadline(e)
		if deadline == never && !e.HasExpire() {
			b.setVolatile(i, e.hasMarkedValue())
		}
		if deadline >= v.now && deadline >= next {
			return
		}
		hash := hashKey(e.Key())
		if prefix := prefixOf(hash); prefix < first || prefix >= end {
			return
		}
		if deadline < v.now && v.budget > 0 {
			deadline = v.expireEntry(t, hash, e, place{b, i})
		}
		next = min(next, deadline)
	})
	return next
}

// eachVolatile calls f for the volatile entries with prefixes from first to before end, and for some
// of their neighbors. It reads no entry. f may remove the one that it is called for.
func (v view) eachVolatile(first, end uint64, f func(b *bucket, i int)) {
	at := v.s.home(first)
	homes := v.s.home(end-1) - at + 1
	for n := 1; n <= int(v.s.buckets); n++ {
		b := v.bucket(at)
		at = v.s.after(at)
		prefetch.Line(unsafe.Pointer(v.bucket(at)))
		places := b.volatile()
		if n > homes {
			places &= b.displaced()
		}
		for ; places != 0; places &= places - 1 {
			f(b, bits.TrailingZeros32(places))
		}
		if n >= homes && !b.passed() {
			return
		}
	}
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
	p.expiredWatch(e.Key())
	p.removeAt(t, hash, e, at)
	v.keys++
	v.budget -= removalWork
	return never
}
