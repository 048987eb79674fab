package keyspace

import (
	"sort"
)

// countsLast is about the number of attempts for which the databases' key counts are reused.
const countsLast = 256

// sampler chooses the databases that an attempt samples.
type sampler struct {
	dbs        []countedDB // those with evictable keys, in ascending order
	left       int         // attempts until they are counted again
	turn       int         // index in dbs
	lastVictim int         // its database
	sweeps     map[int]*sweep
}

type countedDB struct {
	index int
	keys  int
	sum   int // of keys, up to and including this database
	sweep *sweep
}

// sample offers some keys to the pool. It returns false if the policy may evict no key.
//
// Redis takes maxmemory-samples keys from every database, which is slow if there are many. Here only
// the database of the last victim supplies that many. One more key comes from a database that is drawn
// by its size, and one from each in turn. A database of unused keys is thus found whatever its size,
// and sampled while it has victims.
func (v *Evictor) sample() bool {
	s := &v.sampler
	if s.left--; s.left < 0 {
		v.countDBs()
	}
	n := len(s.dbs)
	if n == 0 {
		return false
	}
	last := 0
	if n > 1 {
		// The drawn one is first, because the first sample is evicted if all scores are equal.
		rank := v.rand.IntN(s.dbs[n-1].sum)
		v.sampleDB(&s.dbs[sort.Search(n, func(i int) bool { return s.dbs[i].sum > rank })], 1)
		last = sort.Search(n-1, func(i int) bool { return s.dbs[i].index >= s.lastVictim })
		if s.turn = (s.turn + 1) % n; s.turn == last {
			s.turn = (s.turn + 1) % n
		}
		v.sampleDB(&s.dbs[s.turn], 1)
	}
	v.sampleDB(&s.dbs[last], v.rules.Samples)
	return true
}

// countDBs lists the databases that have evictable keys.
func (v *Evictor) countDBs() {
	s := &v.sampler
	if s.sweeps == nil {
		s.sweeps = map[int]*sweep{}
	}
	s.dbs = s.dbs[:0]
	sum := 0
	for i := range v.ks.dbs.of(v.tenant) {
		keys, expires := v.ks.Visible(i)
		if v.rules.Policy.volatile() {
			keys = expires
		}
		if keys <= 0 {
			continue
		}
		if s.sweeps[i] == nil {
			// Evictors start at different keys, so that they share the work.
			s.sweeps[i] = &sweep{cursors: []sweepPoint{{slot: v.rand.IntN(v.ks.pinning.Slots())}}, heat: lfuInit * heatSamples}
		}
		sum += keys
		s.dbs = append(s.dbs, countedDB{i, keys, sum, s.sweeps[i]})
	}
	s.left = min(countsLast+len(s.dbs), sum/16)
}
