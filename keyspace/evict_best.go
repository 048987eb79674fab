package keyspace

import (
	"math/bits"

	"clusternode/arena"
	"clusternode/slots"
)

// lockPatience is the number of consecutive attempts that give up because the best candidate's slot is
// locked. Later ones take a worse candidate. Most locks are brief, and the slot that is being written
// often has all the good victims.
const lockPatience = 32

// evictBest samples some keys and removes the best victim known.
func (v *Evictor) evictBest() EvictResult {
	if !v.sample() {
		return EvictedNone
	}
	for i := v.pool.n - 1; i >= 0; {
		c := v.pool.list[i]
		isBest := c.score == v.pool.list[v.pool.n-1].score
		if !isBest && v.deferred < lockPatience {
			v.deferred++
			return EvictedLater
		}
		switch v.take(c) {
		case taken:
			v.pool.drop(i)
			v.sampler.lastVictim = int(c.db)
			if isBest {
				v.deferred = 0
			}
			return EvictedOne
		case gone:
			v.pool.drop(i)
			i--
		case usedSince:
			// It has its new place in the pool; the next look at it finds the
			// score that it has.
			i = v.pool.n - 1
		case locked:
			i--
		}
	}
	if v.pool.n == poolSize {
		v.pool.drop(0) // All are locked. Make room for a key of another slot.
	}
	v.sampler.left = 0 // The databases that were sampled may be empty by now.
	return EvictedLater
}

// taking is what became of a candidate.
type taking uint8

const (
	taken taking = iota
	gone
	usedSince
	locked
)

// take removes the key of a candidate if it is still as good a victim.
func (v *Evictor) take(c candidate) taking {
	d, s := v.ks.dbs.get(int(c.db)), slots.Slot(c.slot)
	if d == nil {
		return gone
	}
	if !v.lock(s) {
		return locked
	}
	defer v.unlock(s)
	p := d.part(s)
	t := p.view(c.hash)
	e, at := t.findHash(p.arena, c.hash)
	if !e.Exists() || !v.allows(e) {
		return gone
	}
	if now := v.score(e); now > c.score {
		c.score = now
		v.pool.put(c)
		return usedSince
	}
	v.remove(d, p, t, c.hash, e, at)
	return taken
}

// findHash is find by the hash alone.
func (v view) findHash(a *arena.Arena, hash uint64) (Entry, place) {
	if v.base == nil {
		return Entry{}, place{}
	}
	home := v.s.home(prefixOf(hash))
	for at := home; ; {
		b := v.bucket(at)
		for m := b.tagged(tagOf(hash)); m != 0; m &= m - 1 {
			i := bits.TrailingZeros32(m)
			if b.refs[i] == 0 {
				continue
			}
			if e := (Entry{a.At(b.refs[i])}); hashKey(e.Key()) == hash {
				return e, place{b, i}
			}
		}
		if !b.passed() {
			return Entry{}, place{}
		}
		if at = v.s.after(at); at == home {
			return Entry{}, place{}
		}
	}
}

// An LFU score consists of the key's counter, the minute of its last access, and the mean counter of
// its database, which consider adds.
const (
	counterShift = 48
	minuteShift  = 12
	heatSteps    = 8   // the mean's resolution, per unit of the counter
	heatSamples  = 256 // the length of its moving average
)

// score says how bad a victim the entry is.
func (v *Evictor) score(e Entry) int64 {
	switch {
	case v.rules.Policy == VolatileTTL:
		return e.ExpireAt()
	case v.rules.Policy.LFU():
		minutes := v.seconds / 60
		lru := e.LRU()
		counter := int64(LFUCounter(lru, uint32(minutes), v.rules.LFUDecay))
		// Of equally frequent ones, the one that was not used for longer.
		return counter<<counterShift | max(minutes-(minutes-int64(lru>>8))&0xffff, 0)<<minuteShift
	}
	return v.seconds - int64(LRUIdle(e.LRU(), uint32(v.seconds)&lruMask))
}

// consider puts a key into the pool if it is good enough.
func (v *Evictor) consider(w *sweep, p *Part, e Entry) {
	score := v.score(e)
	if v.rules.Policy.LFU() && len(v.sampler.dbs) > 1 {
		// Many keys have the same counter and minute. Those of a database whose keys are rarely
		// read are the least likely to be read again.
		w.heat += score>>counterShift - w.heat/heatSamples
		score |= w.heat * heatSteps / heatSamples
	}
	if v.pool.wants(score) {
		v.pool.put(candidate{score: score, hash: hashKey(e.Key()), db: int32(p.db.index), slot: int32(p.slot)})
	}
}

// tagged is the set of places with a tag, and sometimes one beside such.
func (b *bucket) tagged(tag uint8) uint32 {
	tags := uint64(tag) * lowBits
	low, high := zeroBytes(b.tagsLow^tags), zeroBytes(uint64(b.tagsHigh)^tags)&0x80808080
	return uint32(gather(low) | gather(high)<<8)
}
