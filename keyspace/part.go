package keyspace

import (
	"sync/atomic"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/datatype"
	"clusternode/object"
	"clusternode/slots"
)

// Part is a partition: the keys of one slot in one database. Callers of its methods must hold the
// slot lock or the gate (the global lock). A Part fits in one cache line.
type Part struct {
	db      *database      // constant
	arena   *arena.Arena   // constant, shared with the other slots of the shard
	watched *watchList     // nil unless clients watch or are blocked on its keys
	base    unsafe.Pointer // the buckets, or the directory if multi is set
	seg     segment        // describes the only segment, or the directory if multi is set
	keys    atomic.Uint32  // number of keys; written under the slot lock, read without it
	expires atomic.Uint32  // number of keys with a TTL; accessed like keys
	slot    slots.Slot     // constant
	multi   bool           // the table has a directory of segments; see directory.go
	snap    uint8          // snapshot state; see snapshot_save.go
	space   *object.Space  // constant; allocates the trees of collections in the arena
}

func (p *Part) init(d *database, s slots.Slot) {
	sh := d.shard(s)
	p.db, p.slot, p.arena, p.space = d, s, sh.space.Arena, &sh.space
}

// Len is the number of keys.
func (p *Part) Len() int { return int(p.keys.Load()) }

// Expires is the number of keys with a time to live.
func (p *Part) Expires() int { return int(p.expires.Load()) }

// Slot is the slot the partition belongs to.
func (p *Part) Slot() slots.Slot { return p.slot }

// Find returns the entry of a key, even if it has expired, or the zero Entry.
func (p *Part) Find(hash uint64, key []byte) Entry {
	e, _ := p.view(hash).find(p.arena, hash, key)
	return e
}

func (p *Part) findString(hash uint64, key string) Entry { return p.Find(hash, bytesOf(key)) }

// Put creates or replaces the entry of a key, and frees the trees of the old value. The value may
// alias the old value if that has no trees. The key must not alias the partition's memory. If Put
// fails, nothing has changed.
func (p *Part) Put(hash uint64, key []byte, t Type, enc Encoding, value []byte, expireAt int64, hasExpire bool, lru uint32) (Entry, error) {
	if len(key) > MaxKey || len(value) > MaxValue {
		return Entry{}, ErrTooLong
	}
	e, at := p.view(hash).find(p.arena, hash, key)
	if !e.Exists() {
		e, at, err := p.create(hash, key, entrySize(len(key), len(value), hasExpire), hasExpire, false)
		if err == nil {
			e.write(p, key, t, enc, value, expireAt, hasExpire, lru)
			p.countTrees(false, e.hasTrees())
			p.countCoded(e, 1)
			p.reportLinks(e)
			p.markValue(at, e)
			if hasExpire {
				p.noteDeadline(ttlDeadlines, hash, expireAt)
			}
		}
		return e, err
	}
	if e.HasExpire() { // if it has expired, this creates the key for clients
		p.noteChange(hash, key, replacement, e.ExpireAt())
	}
	if hasExpire && expireAt < e.deadline() {
		p.noteDeadline(ttlDeadlines, hash, expireAt)
	}
	if e.Type() != t || t == object.TypeRegistered && e.Registered() != datatype.Of(t, value) {
		p.reportRemoval(e)
	}
	p.reportLinks(e)
	if e.hasTrees() {
		dead := e.detach(p.space)
		n, err := p.replace(e, at, key, t, enc, value, expireAt, hasExpire, lru)
		if err == nil {
			p.discard(dead)
		}
		return n, err
	}
	return p.replace(e, at, key, t, enc, value, expireAt, hasExpire, lru)
}

// replace overwrites the existing entry e. The caller is responsible for the trees of the old
// value.
func (p *Part) replace(e Entry, at place, key []byte, t Type, enc Encoding, value []byte, expireAt int64, hasExpire bool, lru uint32) (Entry, error) {
	size := entrySize(len(key), len(value), hasExpire)
	p.retime(at, e.HasExpire(), hasExpire)
	had := e.hasTrees()
	if p.mayOverwrite(e) && arena.SameBlock(e.blockLen(), size) {
		p.forgetValue(e)
		e.write(p, key, t, enc, value, expireAt, hasExpire, lru)
		p.countCoded(e, 1)
		p.reportLinks(e)
		p.countTrees(had, e.hasTrees())
		p.markValue(at, e)
		return e, nil
	}
	r, to, err := p.arena.AllocDirty(size, arena.Entry)
	if err != nil {
		p.retime(at, hasExpire, e.HasExpire())
		p.markValue(at, e)
		return Entry{}, ErrOOM
	}
	p.forgetValue(e)
	e = Entry{to}
	e.write(p, key, t, enc, value, expireAt, hasExpire, lru)
	p.countCoded(e, 1)
	p.reportLinks(e)
	p.countTrees(had, e.hasTrees())
	p.markValue(at, e)
	p.move(at, r)
	return e, nil
}

// forgetValue takes a value that is removed or overwritten out of the counts.
func (p *Part) forgetValue(e Entry) {
	p.countCoded(e, -1)
	if e.Compressed() {
		p.db.forgetCompressed(e)
	}
}

// create allocates a block of size bytes for a new key and inserts it into the table. The caller
// writes the entry. If fresh is set, arena.Zeroed applies to the block.
func (p *Part) create(hash uint64, key []byte, size int, hasExpire, fresh bool) (Entry, place, error) {
	v, err := p.makeRoom(hash)
	if err != nil {
		return Entry{}, place{}, err
	}
	var r arena.Ref
	var to unsafe.Pointer
	if fresh {
		r, to, err = p.arena.Alloc(size, arena.Entry)
	} else {
		r, to, err = p.arena.AllocDirty(size, arena.Entry)
	}
	if err != nil {
		return Entry{}, place{}, ErrOOM
	}
	p.noteChange(hash, key, creation, 0)
	at := v.insert(hash, r, hasExpire)
	p.addKeys(1)
	if hasExpire {
		p.addExpires(1)
	}
	return Entry{to}, at, nil
}

// move points a table position at block r and frees the previous block.
func (p *Part) move(at place, r arena.Ref) {
	old := at.b.refs[at.i]
	at.b.refs[at.i] = r
	p.free(old)
}

// retime updates the TTL counters and the bucket's volatile bit when a key gains or loses a TTL.
func (p *Part) retime(at place, had, has bool) {
	switch {
	case has && !had:
		p.addExpires(1)
	case had && !has:
		p.addExpires(-1)
	default:
		return
	}
	at.b.setVolatile(at.i, has)
}

// Remove deletes a key and reports whether it was there.
func (p *Part) Remove(hash uint64, key []byte) bool {
	v := p.view(hash)
	e, at := v.find(p.arena, hash, key)
	if !e.Exists() {
		return false
	}
	p.removeAt(v, hash, e, at)
	p.shrink(hash)
	return true
}

// removeAt removes an entry without shrinking the table.
func (p *Part) removeAt(v view, hash uint64, e Entry, at place) {
	if p.Observed() {
		p.reportRemoval(e)
	}
	p.reportLinks(e)
	p.noteChange(hash, e.Key(), removal, e.deadline())
	r, hadExpire := at.b.refs[at.i], e.HasExpire()
	if e.hasTrees() {
		p.discard(e.detach(p.space))
		p.countTrees(true, false)
	}
	p.forgetValue(e)
	v.remove(hash, at)
	p.free(r)
	p.addKeys(-1)
	if hadExpire {
		p.addExpires(-1)
	}
}

// RemoveExpired removes an expired key. It marks as dirty only the watchers that began to watch
// before the key expired.
func (p *Part) RemoveExpired(hash uint64, key []byte) bool {
	p.expiredWatch(key)
	return p.Remove(hash, key)
}

// SetExpire sets a key's expiration time, in Unix milliseconds. It returns the zero Entry if the
// key does not exist.
func (p *Part) SetExpire(hash uint64, key []byte, at int64) (Entry, error) {
	e, where := p.view(hash).find(p.arena, hash, key)
	if !e.Exists() {
		return e, nil
	}
	if at < e.deadline() {
		p.noteDeadline(ttlDeadlines, hash, at)
	}
	if e.HasExpire() {
		e = p.ownHead(e, where)
		e.setExpireAt(at)
		return e, nil
	}
	e, err := p.toggleExpire(e, where)
	if err == nil {
		e.setExpireAt(at)
	}
	return e, err
}

// toggleExpire adds the expiry field to an entry, whose content is then undefined, or removes it. Removing cannot fail.
func (p *Part) toggleExpire(e Entry, at place) (Entry, error) {
	had := e.HasExpire()
	from, to := headerSize, headerSize+extraSize // where the rest of the entry begins
	if had {
		from, to = to, from
	}
	size := e.blockLen() - from + to
	var r arena.Ref
	var block unsafe.Pointer
	if !p.mayOverwrite(e) || !arena.SameBlock(e.blockLen(), size) {
		var err error
		if r, block, err = p.arena.AllocDirty(size, arena.Entry); err != nil && !had {
			return Entry{}, ErrOOM
		}
	}
	if r == 0 {
		e = p.own(e, at)
		block = e.p
	}
	compressed := e.Compressed()
	if compressed {
		p.db.countCompressed(e, -1)
	}
	rest := unsafe.Slice((*byte)(e.p), e.blockLen())[from:]
	n, header := Entry{block}, e.header()^expireBit
	copy(unsafe.Slice((*byte)(block), size)[to:], rest)
	n.setHeader(header)
	if compressed {
		p.db.countCompressed(n, 1)
	}
	if r != 0 {
		p.setParity(n)
		p.move(at, r)
	}
	p.retime(at, had, !had)
	p.markValue(at, n)
	return n, nil
}

// Persist removes a key's TTL and reports whether it had one.
func (p *Part) Persist(hash uint64, key []byte) bool {
	e, at := p.view(hash).find(p.arena, hash, key)
	if !e.Exists() || !e.HasExpire() {
		return false
	}
	_, err := p.toggleExpire(e, at)
	return err == nil
}

// addKeys adds n to the key counts of the partition and its shard, and updates the database's set
// of non-empty slots.
func (p *Part) addKeys(n int) {
	was := int(p.keys.Load())
	p.keys.Store(uint32(was + n))
	p.db.shard(p.slot).keys.Add(int64(n))
	switch {
	case was == 0 && n > 0:
		// A pinned database keeps all its keys in one slot. Its other partitions are always empty,
		// so it is enough to check a partition's first key.
		db, pinning := p.db.index, p.db.ks.pinning
		if pinning.Pins(db) && p.slot != slots.OfDatabase(db) {
			panic("keyspace: a key is outside the slot of its pinned database")
		}
		if !pinning.Pins(db) && int(p.slot) >= pinning.Slots() {
			panic("keyspace: a key is in a slot that is folded into another")
		}
		p.db.nonEmpty.set(p.slot)
	case was > 0 && was+n == 0:
		p.db.nonEmpty.clear(p.slot)
	}
}

func (p *Part) addExpires(n int) {
	was := int(p.expires.Load())
	p.expires.Store(uint32(was + n))
	p.db.shard(p.slot).expires.Add(int64(n))
	switch {
	case was == 0 && n > 0:
		p.db.volatile.set(p.slot)
		if p.db.expiry.avgTTL.Load() == 0 {
			p.db.ks.house.requestSurvey()
		}
	case was > 0 && was+n == 0:
		p.db.volatile.clear(p.slot)
	}
}

// Clear removes all keys and marks their watchers as dirty. The memory is freed incrementally in
// the background.
func (p *Part) Clear() {
	if p.Len() == 0 {
		return
	}
	p.clearBounds()
	r := &remains{p: new(Part), d: p.db, keys: p.Len(), pending: p.clearedBytes()}
	p.db.addPending(r.pending)
	r.addSaving(p.clearedSaving())
	p.detachTable(r.p)
	p.reportClearing()
	if !p.db.ks.snapshot.Load().adopt(r) {
		p.db.ks.house.discard(r)
	}
}

// detachTable moves the table and its entries to rest, which leaves p empty. It marks the watchers
// of those keys as dirty.
func (p *Part) detachTable(rest *Part) {
	p.noteClearing()
	if p.watched != nil {
		p.replaced(nil, unixMillis())
	}
	*rest = Part{arena: p.arena, space: p.space, slot: p.slot, base: p.base, seg: p.seg, multi: p.multi, snap: p.snap}
	p.base, p.seg, p.multi = nil, segment{}, false
	p.snap &^= snapOpen | snapPassed
	p.addExpires(-p.Expires())
	p.addKeys(-p.Len())
	p.db.shard(p.slot).coded.forget(p.slot)
}
