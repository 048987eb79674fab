package keyspace

import (
	"math/bits"
	"unsafe"

	"clusternode/internal/sys/prefetch"
	"clusternode/slots"
)

const (
	// sweepCursors is the number of cursors of a sweep. A small database has one per cursorKeys keys.
	sweepCursors = 32
	cursorKeys   = 16
	// cursorStride is the step from one cursor to the one whose turn is next. It is a prime above
	// sweepCursors, so that all get a turn, and consecutive turns are far apart.
	cursorStride = 83
	// sweepBuckets is how many buckets of a database an attempt visits at most, in about ten
	// microseconds. It matters when few of many keys have a TTL.
	sweepBuckets = 1024
)

// sweep samples the keys of one database, each about equally often. Its cursors go round the database
// in the order of slots and hashes, which is cheaper than random draws and misses fewer keys.
//
// Neighboring keys may share a hash tag and all be hot. The cursors are therefore spaced evenly over
// the keys, and take turns to supply one sample each.
type sweep struct {
	cursors []sweepPoint
	turn    int
	// spare takes the turns of cursors that are in a locked slot. If those skipped the slot, they
	// would all end up at the same key.
	spare sweepPoint
	keys  int   // evictable keys when the cursors were spaced
	left  int   // samples until they are spaced again
	heat  int64 // the mean LFU counter of recent samples, times heatSamples
}

// sweepPoint is a slot, a hash prefix that selects a bucket, and a place in that bucket.
type sweepPoint struct {
	slot   int
	prefix uint64
	place  int
}

// sampleDB offers some keys of a database to the pool.
func (v *Evictor) sampleDB(db *countedDB, samples int) {
	w, keys := db.sweep, db.keys
	d := v.ks.dbs.get(db.index)
	if d == nil {
		return
	}
	resized := keys > w.keys+w.keys/4 || keys < w.keys-w.keys/4
	if w.left <= 0 || resized {
		v.spaceCursors(w, d, keys)
	}
	buckets := sweepBuckets
	// The count may be a little out of date, so it does not limit the samples exactly.
	for n := min(samples, 2*keys); n > 0 && buckets > 0; n-- {
		w.left--
		if samples < keys { // otherwise one cursor visits all keys
			if w.turn == 0 {
				v.prefetchCursors(w, d)
			}
			w.turn = (w.turn + cursorStride) % len(w.cursors)
		}
		if !v.sampleAt(w, &w.cursors[w.turn], d, &buckets) && !v.sampleAt(w, &w.spare, d, &buckets) {
			w.spare = sweepPoint{slot: w.spare.slot + 1}
		}
	}
}

// spaceCursors keeps the first cursor, and places the others after it at equal numbers of keys. It
// takes no lock, so writers make the spacing inexact.
func (v *Evictor) spaceCursors(w *sweep, d *database, keys int) {
	w.keys, w.left = keys, keys
	w.cursors, w.turn = w.cursors[:1], 0
	want := min(keys/cursorKeys, sweepCursors)
	first, members := w.cursors[0], v.members(d)
	before := 0 // keys from the first cursor to the start of slot i
	// The first cursor's slot is visited again at the end, for the keys that precede the cursor.
	for lap, from := range [2]int{first.slot, 0} {
		for i := members.next(from); i < slots.Count && len(w.cursors) < want; i = members.next(i + 1) {
			n := v.countIn(d, i)
			if lap == 0 && i == first.slot {
				before = -int(first.prefix * uint64(n) >> prefixBits)
			}
			for len(w.cursors) < want && len(w.cursors)*(keys/want) < before+n {
				rank := len(w.cursors)*(keys/want) - before
				w.cursors = append(w.cursors, sweepPoint{slot: i, prefix: uint64(rank) << prefixBits / uint64(n)})
			}
			before += n
		}
	}
}

// sampleAt advances a cursor until it has sampled one key or used up the buckets. It returns false if
// it stopped at a locked slot.
func (v *Evictor) sampleAt(w *sweep, at *sweepPoint, d *database, buckets *int) bool {
	members := v.members(d)
	for ; *buckets > 0; *buckets-- {
		i := members.next(at.slot)
		if i == slots.Count {
			if i = members.next(0); i == slots.Count {
				break
			}
		}
		if i != at.slot {
			*at = sweepPoint{slot: i}
		}
		if v.ks.hides(i) {
			*at = sweepPoint{slot: i + 1}
			continue
		}
		if !v.lock(slots.Slot(i)) {
			return false
		}
		found := v.samplePart(w, at, d.part(slots.Slot(i)), buckets)
		v.unlock(slots.Slot(i))
		if at.prefix >= prefixEnd {
			*at = sweepPoint{slot: i + 1}
		}
		if found {
			break
		}
	}
	return true
}

// samplePart is sampleAt within a locked partition. It reports whether it sampled a key.
func (v *Evictor) samplePart(w *sweep, at *sweepPoint, p *Part, buckets *int) (found bool) {
	if p.base == nil {
		at.prefix = prefixEnd
	}
	for !found && *buckets > 0 && at.prefix < prefixEnd {
		t := p.view(at.prefix << belowBits)
		home := t.s.home(at.prefix)
		b := t.bucket(home)
		m := v.may(b) >> at.place << at.place
		for ; m != 0 && !found; m &= m - 1 {
			at.place = bits.TrailingZeros32(m) + 1
			if e := (Entry{p.arena.At(b.refs[at.place-1])}); v.allows(e) {
				found = true
				v.consider(w, p, e)
			}
		}
		if m == 0 {
			at.prefix, at.place = t.s.from(at.prefix, home+1), 0
			*buckets--
		}
	}
	return found
}

// prefetchCursors fetches the keys of each cursor that has come to a new bucket. It works in stages
// over all cursors, so that their cache misses overlap.
func (v *Evictor) prefetchCursors(w *sweep, d *database) {
	var parts [sweepCursors]*Part
	var buckets [sweepCursors]*bucket
	for i, at := range w.cursors {
		if s := v.members(d).next(at.slot); at.place == 0 && s < slots.Count {
			parts[i] = d.part(slots.Slot(s))
			parts[i].WarmPart()
		}
	}
	for i, p := range parts {
		// A slot that several cursors share is locked by the first, and the others do without.
		if p == nil || v.alone || !v.ks.TryLock(p.slot) {
			parts[i] = nil
		} else if prefix := w.cursors[i].prefix; p.base != nil {
			t := p.view(prefix << belowBits)
			buckets[i] = t.bucket(t.s.home(prefix))
			prefetch.Line(unsafe.Pointer(buckets[i]))
		}
	}
	for i, p := range parts {
		if buckets[i] != nil {
			buckets[i].prefetchEntries(p.arena)
		}
		if p != nil {
			v.ks.Unlock(p.slot)
		}
	}
}
