package keyspace

import (
	"math/rand/v2"

	"clusternode/arena"
	"clusternode/slots"
)

// Eviction removes keys to make room. Who wants room has an Evictor, which takes
// one victim at a time and holds one slot at a time, and that only if it is free:
// nobody waits for eviction, and eviction waits for nobody.
//
// LRU, LFU and TTL are approximated as in Redis: a few keys are looked at, the
// best victims seen lately are kept in a pool, and the best of those goes. There
// are two differences. Keys are not drawn at random, but by a sweep of each database
// (evict_sample.go, evict_sweep.go). And a candidate is scored again before it is
// evicted, so one that was used meanwhile stays (evict_best.go). The random
// policies draw slots by their number of keys (evict_random.go).

// Policy says which keys are evicted: maxmemory-policy.
type Policy uint8

// The policies. Volatile ones take keys with a time to live only.
const (
	NoEviction Policy = iota
	AllKeysLRU
	AllKeysLFU
	AllKeysRandom
	VolatileLRU
	VolatileLFU
	VolatileRandom
	VolatileTTL
)

var policyNames = [...]string{"noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"}

// String is the policy as redis.conf writes it.
func (p Policy) String() string { return policyNames[p] }

// PolicyOf is the policy of a name, NoEviction if there is none of it.
func PolicyOf(name string) Policy {
	for i, n := range policyNames {
		if n == name {
			return Policy(i)
		}
	}
	return NoEviction
}

// LFU reports whether the policy counts accesses: the access bits of entries hold
// counters then.
func (p Policy) LFU() bool { return p == AllKeysLFU || p == VolatileLFU }

func (p Policy) volatile() bool { return p >= VolatileLRU }
func (p Policy) random() bool   { return p == AllKeysRandom || p == VolatileRandom }

// EvictRules are the directives of eviction.
type EvictRules struct {
	Policy   Policy
	Samples  int  // maxmemory-samples: keys looked at per victim
	LFUDecay int  // lfu-decay-time, minutes
	Lazy     bool // lazyfree-lazy-eviction: housekeeping frees trees
}

// EvictResult is what became of an attempt.
type EvictResult uint8

const (
	// EvictedOne: a key was removed.
	EvictedOne EvictResult = iota
	// EvictedNone: there is no key that the policy allows to take.
	EvictedNone
	// EvictedLater: the slots of the victims at hand are locked, or none was
	// found within the effort of one attempt.
	EvictedLater
)

// Evictor takes victims. It belongs to one executor, which has entered.
type Evictor struct {
	ks   *Keyspace
	rand *rand.Rand
	told func(db int, s slots.Slot, p *Part, hash uint64, key []byte)

	tenant slots.Tenant // whose keys it takes; 0: those of the ordinary databases

	rules EvictRules
	// alone: the world is stopped, no slot needs a lock.
	alone bool
	// contended is a slot whose lock was not to be had in this attempt, -1: none.
	contended int

	pool     pool
	sampler  sampler
	deferred int // see lockPatience
	seconds  int64
	weights  map[int]*slotWeights // by database, for random victims

	dead deadTrees // what the last victim left to be freed; counted as pending
}

// NewEvictor makes an evictor for the ordinary databases. told is called for every key just before it is
// removed, under its slot's lock.
func (ks *Keyspace) NewEvictor(r *rand.Rand, told func(db int, s slots.Slot, p *Part, hash uint64, key []byte)) *Evictor {
	return &Evictor{ks: ks, rand: r, told: told}
}

// NewTenantEvictor is NewEvictor for the databases of one tenant.
func (ks *Keyspace) NewTenantEvictor(t slots.Tenant, r *rand.Rand, told func(db int, s slots.Slot, p *Part, hash uint64, key []byte)) *Evictor {
	return &Evictor{ks: ks, rand: r, told: told, tenant: t}
}

// HasVictims reports whether a policy may evict any key of a tenant. It takes no lock.
func (ks *Keyspace) HasVictims(t slots.Tenant, p Policy) bool {
	if p == NoEviction {
		return false
	}
	for _, d := range ks.dbs.of(t) {
		members := p.members(d)
		for i := members.next(0); i < slots.Count; i = members.next(i + 1) {
			if !ks.hides(i) {
				return true
			}
		}
	}
	return false
}

// Evict removes one key, if it finds one. alone: the caller holds the gate, or the slot of a pinned tenant.
// now is the time in unix milliseconds.
func (v *Evictor) Evict(rules *EvictRules, now int64, alone bool) EvictResult {
	if v.rules.Policy != rules.Policy {
		v.pool.n, v.weights = 0, nil
		v.sampler = sampler{}
	}
	v.rules, v.alone, v.seconds, v.contended = *rules, alone, now/1000, -1
	if rules.Policy == NoEviction {
		return EvictedNone
	}
	if rules.Policy.random() {
		return v.evictRandom()
	}
	return v.evictBest()
}

// Contended is a slot whose lock was missing when Evict said EvictedLater; ok is
// false if that was not the reason.
func (v *Evictor) Contended() (s slots.Slot, ok bool) {
	return slots.Slot(max(v.contended, 0)), v.contended >= 0
}

// FreeSome frees some of what the last victim had beside its entry, and reports
// whether there is more. No slot is locked; the executor has not left since.
func (v *Evictor) FreeSome() (more bool) {
	if v.dead.d != nil && v.dead.freeSome() {
		v.dead = deadTrees{}
	}
	return v.dead.d != nil
}

// FreeLater leaves to housekeeping what FreeSome has not freed.
func (v *Evictor) FreeLater() {
	if v.dead.d != nil {
		v.ks.house.take(v.dead)
		v.dead = deadTrees{}
	}
}

func (v *Evictor) lock(s slots.Slot) bool {
	if v.alone || v.ks.TryLock(s) {
		return true
	}
	v.contended = int(s)
	return false
}

func (v *Evictor) unlock(s slots.Slot) {
	if !v.alone {
		v.ks.Unlock(s)
	}
}

// members are the slots in which the policy finds keys.
func (v *Evictor) members(d *database) *slotBits { return v.rules.Policy.members(d) }

func (p Policy) members(d *database) *slotBits {
	if p.volatile() {
		return &d.volatile
	}
	return &d.nonEmpty
}

// countIn is the number of keys that the policy may evict from a slot that is among the members.
func (v *Evictor) countIn(d *database, slot int) int {
	switch {
	case v.ks.hides(slot):
		return 0
	case v.rules.Policy.volatile():
		return d.part(slots.Slot(slot)).Expires()
	}
	return d.part(slots.Slot(slot)).Len()
}

// may are the places of a bucket in which the policy may find keys. Those with a
// time to live may be hashes whose fields have one.
func (v *Evictor) may(b *bucket) uint32 {
	if v.rules.Policy.volatile() {
		return b.occupied() & b.volatile()
	}
	return b.occupied()
}

func (v *Evictor) allows(e Entry) bool { return !v.rules.Policy.volatile() || e.HasExpire() }

// remove takes an entry out of its table; the slot is locked.
func (v *Evictor) remove(d *database, p *Part, t view, hash uint64, e Entry, at place) {
	v.told(d.index, p.slot, p, hash, e.Key())
	v.FreeLater()
	if e.hasTrees() {
		e = p.own(e, at) // before it is made another one
		v.dead = v.ks.house.pendingTrees(d, e.detach(p.space))
		p.forgetTrees(e)
	}
	p.removeAt(t, hash, e, at)
	p.shrink(hash)
}

// EntryBytes is what an entry with n bytes of key and value costs, about, so that
// room can be made before it is written.
func EntryBytes(n int) int { return arena.BlockSize(headerSize + n) }

// MostlyEvictable reports whether a policy may evict at least nine of ten keys. Under a volatile policy, that is not
// assumed of an empty keyspace. It takes no lock.
func (ks *Keyspace) MostlyEvictable(p Policy) bool {
	if !p.volatile() {
		return p != NoEviction
	}
	keys, expires := 0, 0
	for db := range ks.dbs.of(0) {
		keys += ks.DBSize(db)
		expires += ks.Expires(db)
	}
	return keys > 0 && expires >= keys-keys/10
}
