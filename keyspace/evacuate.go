package keyspace

import (
	"math/bits"
	"slices"
	"unsafe"

	"clusternode/arena"
	"clusternode/object"
	"clusternode/slots"
)

// A round of evacuation empties sparse pages: the pool picks shared pages, and then one arena after
// the other picks its own. A walk over the tables of the arena's slots moves the blocks that lie in
// those pages. A reference alone tells that, so a walk is cheap. One slot is locked for a few
// buckets at a time, or for a part of a large value. evacuate_pace.go decides when rounds run.

// evacuation is the state of a round.
type evacuation struct {
	pace     evacuationPace
	running  bool
	moved    int // blocks, in this round
	db, next int // where to look for the next arena

	d          *database // nil: no arena is being walked
	shard      int
	slot       int
	prefix     uint64
	unfinished []largeValue      // of the last buckets
	first      object.Evacuation // for the first step in each value
}

// largeValue is a value whose evacuation takes several steps.
type largeValue struct {
	key []byte
	at  object.Evacuation
}

// The work for one hold of a slot's lock.
const (
	evacuateBuckets   = 8
	evacuateFirstWork = 64   // in each value of those buckets; see object.Evacuation
	evacuateWork      = 2048 // in one large value
)

// Evacuate empties all sparse pages at once and gives them back, and prunes the databases. It serves
// MEMORY PURGE and tests. The caller has not entered.
func (ks *Keyspace) Evacuate() {
	h := &ks.house
	h.turn.Lock()
	x := ks.NewExecutor("evacuate")
	x.Enter()
	for h.evac.running {
		h.evacuateStep(x)
	}
	for h.beginRound(0, 100); h.evac.running; {
		h.evacuateStep(x)
	}
	x.Leave()
	x.Close()
	ks.pruneDatabases(ks.worthPruning(0))
	h.turn.Unlock()
	ks.Collect()
}

// beginRound starts a round. It empties shared pages only if that frees minShared bytes.
func (h *housekeeper) beginRound(minShared int64, share int) {
	e := &h.evac
	e.running = true
	e.moved, e.db, e.next = 0, 0, 0
	h.ks.pool.BeginEvacuation(minShared)
	h.work.began(share)
}

// evacuateStep does a short piece of the running round.
func (h *housekeeper) evacuateStep(x *Executor) {
	x.Yield()
	if h.evac.d != nil {
		h.evacuateSlice(x)
	} else if !h.tryNextArena() {
		h.ks.pool.EndEvacuation()
		h.evac.running = false
		h.work.ended()
	}
}

// tryNextArena begins to walk the next arena if it has blocks to move. It returns false after the last one.
func (h *housekeeper) tryNextArena() bool {
	e := &h.evac
	for db, d := range h.ks.dbs.from(e.db) {
		for i, sh := range d.allShards() {
			if db == e.db && i < e.next {
				continue
			}
			e.db, e.next = db, i+1
			if sh.space.Arena.BeginEvacuation(0) > 0 {
				e.d, e.shard, e.slot, e.prefix = d, i, i, 0
			}
			return true
		}
	}
	return false
}

func (e *evacuation) endArena() {
	e.d.shards[e.shard].Load().space.Arena.EndEvacuation()
	e.d, e.unfinished = nil, nil
}

func (e *evacuation) nextSlot() { e.slot, e.prefix, e.unfinished = e.slot+shards, 0, nil }

// evacuateSlice moves blocks under one hold of a slot's lock. Meanwhile the database may be
// flushed or swapped: a flushed one is given up.
func (h *housekeeper) evacuateSlice(x *Executor) {
	e := &h.evac
	for e.slot < slots.Count && !e.d.nonEmpty.has(slots.Slot(e.slot)) {
		e.nextSlot()
	}
	if e.slot >= slots.Count || h.ks.dbs.get(e.d.index) != e.d {
		e.endArena()
		return
	}
	s := slots.Slot(e.slot)
	locked, stayed := x.lockUnlessPinned(s)
	if !locked {
		e.nextSlot() // a long command must not hold up the other slots
		return
	}
	if !stayed && h.ks.dbs.get(e.d.index) != e.d {
		h.ks.Unlock(s)
		return
	}
	h.hold.begin()
	var n evacuated
	if len(e.unfinished) > 0 {
		e.continueValue(e.d.part(s), &n)
	} else {
		e.continueTable(e.d.part(s), &n)
	}
	h.hold.end()
	h.ks.Unlock(s)
	n.count(&h.work)
	e.moved += n.moved
	if e.prefix == prefixEnd && len(e.unfinished) == 0 {
		e.nextSlot()
	}
}

func (e *evacuation) continueTable(p *Part, n *evacuated) {
	p.moveTable(e.prefix)
	e.prefix = p.slice(e.prefix, evacuateBuckets, func(_ view, b *bucket, places uint32) {
		e.moveEntries(p, b, places, n)
	})
}

func (e *evacuation) continueValue(p *Part, n *evacuated) {
	v, done := &e.unfinished[0], true
	if entry := p.Find(hashKey(v.key), v.key); entry.Exists() {
		n.moved, done = v.at.Step(p.space, entry.Type(), entry.Encoding(), entry.Value(), evacuateWork)
	}
	if done {
		e.unfinished = e.unfinished[1:]
	}
}

// moveEntries moves the entries at some places of a bucket if they lie in pages
// being emptied.
func (e *evacuation) moveEntries(p *Part, b *bucket, places uint32, n *evacuated) {
	trees := p.db.shard(p.slot).trees.Load() > 0 // else no entry need be looked at
	if trees {
		b.prefetchEntries(p.arena)
	}
	for m := places; m != 0; m &= m - 1 {
		i := bits.TrailingZeros32(m)
		moved := 0
		if p.arena.Leaving(b.refs[i]) {
			if r, _, ok := p.arena.Move(b.refs[i]); ok {
				b.refs[i] = r
				moved++
			}
		}
		n.stayed += 1 - moved
		if entry := (Entry{p.arena.At(b.refs[i])}); trees && entry.hasTrees() {
			moved += e.beginValue(p, entry)
		}
		n.moved += moved
		if moved > 0 {
			n.keysMoved++
		} else {
			n.keysStayed++
		}
	}
}

// beginValue takes the first step in a value with trees, and returns how many blocks it moved.
func (e *evacuation) beginValue(p *Part, entry Entry) int {
	moved, done := e.first.Step(p.space, entry.Type(), entry.Encoding(), entry.Value(), evacuateFirstWork)
	if !done {
		e.unfinished = append(e.unfinished, largeValue{slices.Clone(entry.Key()), e.first})
		e.first = object.Evacuation{}
	}
	return moved
}

// evacuated counts what became of the blocks of some buckets. Of a value with
// trees, only those that moved are known.
type evacuated struct{ moved, stayed, keysMoved, keysStayed int }

func (n *evacuated) count(w *houseWork) {
	w.moved.Add(int64(n.moved))
	w.stayed.Add(int64(n.stayed))
	w.keysMoved.Add(int64(n.keysMoved))
	w.keysStayed.Add(int64(n.keysStayed))
}

// moveTable moves the buckets of the segment at prefix, if they lie in a page
// being emptied, and with the first segment the directory.
func (p *Part) moveTable(prefix uint64) {
	if p.base == nil {
		return
	}
	hash := prefix << belowBits
	move := func(r arena.Ref) (arena.Ref, unsafe.Pointer, bool) {
		if !p.arena.Leaving(r) {
			return r, nil, false
		}
		return p.arena.Move(r)
	}
	if prefix == 0 {
		p.moveBounds()
	}
	if r, at, ok := move(p.view(hash).s.ref); ok {
		p.setBuckets(hash, r, at)
	}
	if !p.multi || prefix != 0 {
		return
	}
	if r, at, ok := move(p.seg.ref); ok {
		p.seg.ref, p.base = r, at
	}
}
