package keyspace

import (
	"math/bits"

	"clusternode/arena"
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

// sampleDB offers the pool maxmemory-samples keys of a database. keys is a recent count of its
// evictable keys.
func (v *Evictor) sampleDB(w *sweep, d *database, keys int) {
	resized := keys > w.keys+w.keys/4 || keys < w.keys-w.keys/4
	if w.left <= 0 || resized {
		v.spaceCursors(w, d, keys)
	}
	buckets := sweepBuckets
	for n := min(v.rules.Samples, keys); n > 0 && buckets > 0; n-- {
		w.left--
		w.turn = (w.turn + cursorStride) % len(w.cursors)
		if !v.sampleAt(w, &w.cursors[w.turn], d, &buckets) && !v.sampleAt(w, &w.spare, d, &buckets) {
			w.spare = sweepPoint{slot: w.spare.slot + 1}
		}
	}
}

// spaceCursors keeps the first cursor, and places the others after it at equal numbers of keys. It
// takes no lock, so writers make the spacing inexact.
func (v *Evictor) spaceCursors(w *sweep, d *database, keys int) {
	w.keys, w.left = keys, keys/2
	w.cursors = w.cursors[:1]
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
	for found := false; !found && *buckets > 0; *buckets-- {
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
		found = v.samplePart(w, at, d.part(slots.Slot(i)), buckets)
		v.unlock(slots.Slot(i))
		if at.prefix >= prefixEnd {
			*at = sweepPoint{slot: i + 1}
		}
	}
	return true
}

// samplePart is sampleAt within a locked partition. It reports whether it sampled a key.
func (v *Evictor) samplePart(w *sweep, at *sweepPoint, p *Part, buckets *int) (found bool) {
	if p.base == nil {
		at.prefix = prefixEnd
	}
	for ; !found && *buckets > 0 && at.prefix < prefixEnd; *buckets-- {
		t := p.view(at.prefix << belowBits)
		home := t.s.home(at.prefix)
		b := t.bucket(home)
		m := v.may(b) >> at.place << at.place
		if at.place == 0 {
			v.warmed += b.warm(p.arena, m)
		}
		for ; m != 0 && !found; m &= m - 1 {
			at.place = bits.TrailingZeros32(m) + 1
			if e := (Entry{p.arena.At(b.refs[at.place-1])}); v.allows(e) {
				found = true
				v.consider(w, p, e)
			}
		}
		if m == 0 {
			at.prefix, at.place = t.s.from(at.prefix, home+1), 0
		}
	}
	return found
}

// warm reads the headers of the entries in some places, so that the processor
// fetches them at once. What it returns means nothing.
//
//go:noinline
func (b *bucket) warm(a *arena.Arena, places uint32) (sum uint64) {
	for m := places; m != 0; m &= m - 1 {
		sum += *(*uint64)(a.At(b.refs[bits.TrailingZeros32(m)]))
	}
	return sum
}
