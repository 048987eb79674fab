package keyspace

import (
	"math/bits"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/sys/prefetch"
	"clusternode/object"
	"clusternode/slots"
)

// A lookup of a random key waits for memory three times: for its partition,
// for a bucket, for the entry. Whoever has several keys to look up takes these
// three steps for all of them first, one step at a time: then the waits of one
// step overlap.

// WarmSlot fetches the lock and the partition of a slot. It needs no lock, so it can be
// called as soon as the slot is known.
func (ks *Keyspace) WarmSlot(db int, s slots.Slot) {
	if uint(db) >= uint(len(ks.dbs.ordinary)) {
		return // looking up a tenant would cost what the prefetch saves
	}
	if d := ks.dbs.ordinary[db].Load(); d != nil {
		// A prefetch of nil does nothing.
		prefetch.Lines(unsafe.Pointer(d.existing(s)), unsafe.Pointer(&ks.locks.words[s]))
	}
}

// Hint identifies a key that will probably be looked up soon.
type Hint struct {
	DB   int
	Slot slots.Slot
	Hash uint64

	locked *Part
}

// WarmKeys fetches the buckets and entries of keys, after WarmSlot. It locks their slots meanwhile,
// and skips those that are locked or awaited. It creates no database or partition. The caller has
// entered.
func (ks *Keyspace) WarmKeys(keys []Hint) {
	var lookups Lookups
	for i := range keys {
		k := &keys[i]
		if d := ks.dbs.get(k.DB); d != nil {
			if p := d.existing(k.Slot); p != nil && ks.locks.words[k.Slot].CompareAndSwap(0, lockHeld) {
				k.locked = p
			}
		}
	}
	for i := range keys {
		if k := &keys[i]; k.locked != nil {
			lookups.Add(k.locked, k.Hash)
		}
	}
	lookups.Flush()
	for i := range keys {
		if k := &keys[i]; k.locked != nil {
			k.locked = nil
			ks.Unlock(k.Slot)
		}
	}
}

// WarmPart fetches what WarmTable needs.
func (p *Part) WarmPart() { prefetch.Line(unsafe.Pointer(p)) }

// WarmWatches fetches the partition's first watches. The slot is locked.
func (p *Part) WarmWatches() {
	if l := p.watched; l != nil {
		prefetch.Lines(unsafe.Pointer(l), unsafe.Pointer(&l.keys.first[1]))
	}
}

// WarmTable fetches the bucket in which Find begins.
func (p *Part) WarmTable(hash uint64) {
	if v := p.view(hash); v.base != nil {
		prefetch.Line(unsafe.Pointer(v.bucket(v.s.home(prefixOf(hash)))))
	}
}

// WarmEntry fetches the beginning of the entry that is probably the key's, or the next
// bucket if the lookup will continue there.
func (p *Part) WarmEntry(hash uint64) {
	v := p.view(hash)
	if v.base == nil {
		return
	}
	if r := v.bucket(v.s.home(prefixOf(hash))).likely(hash); r != 0 {
		entry := p.arena.At(r)
		prefetch.Offsets(entry, 0, 64)
	} else {
		p.warmBeyondHome(hash)
	}
}

// likely returns the first entry of the bucket that has the tag of a hash, or 0.
func (b *bucket) likely(hash uint64) arena.Ref {
	tags := uint64(tagOf(hash)) * lowBits
	if m := gather(zeroBytes(b.tagsLow^tags)) | gather(zeroBytes(uint64(b.tagsHigh)^tags)&0x80808080)<<8; m != 0 {
		return b.refs[bits.TrailingZeros64(m)]
	}
	return 0
}

// warmBeyondHome is for a key that is not in its home bucket.
func (p *Part) warmBeyondHome(hash uint64) {
	v := p.view(hash)
	home := v.s.home(prefixOf(hash))
	if p.Expires() > 0 { // the key may be about to be created with a TTL
		p.prefetchBounds()
	}
	if v.bucket(home).passed() {
		prefetch.Line(unsafe.Pointer(v.bucket(v.s.after(home))))
	}
}

// warmSlice fetches the first two cache lines of the entries in the buckets that slice will visit.
func (p *Part) warmSlice(prefix uint64, count int) {
	if p.base == nil {
		return
	}
	v := p.view(prefix << belowBits)
	first := v.s.home(prefix)
	for i := first; i < min(first+count, int(v.s.buckets)); i++ {
		b := v.bucket(i)
		for m := b.occupied(); m != 0; m &= m - 1 {
			entry := p.arena.At(b.refs[bits.TrailingZeros32(m)])
			prefetch.Offsets(entry, 0, 64)
		}
	}
}

// WarmElements fetches what lookups of the elements in the value of a key need, if it is a
// big collection; see object.WarmElements.
func (p *Part) WarmElements(hash uint64, key []byte, elements [][]byte) {
	if e := p.Find(hash, key); e.Exists() && !e.Compressed() {
		object.WarmElements(p.Space(), e.Encoding(), e.Value(), elements)
	}
}

// ElementWarmer is WarmElements for several keys, whose slots stay locked until Flush.
type ElementWarmer struct{ object.Warmer }

// OpenKey is Warmer.Open for the value of a key.
func (w *ElementWarmer) OpenKey(p *Part, hash uint64, key []byte, often bool) bool {
	e := p.Find(hash, key)
	return e.Exists() && !e.Compressed() && w.Open(p.space, e.Encoding(), e.Value(), often)
}
