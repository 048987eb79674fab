package keyspace

import (
	"math"
	"math/bits"
	"time"

	"clusternode/arena"
	"clusternode/internal/sys/chans"
)

// remains is the table of a partition that was cleared; nobody else can reach
// it. What lies before at has been freed.
type remains struct {
	p  *Part
	d  *database // where it was
	at uint64

	keys    int   // how many there were
	pending int64 // bytes that count as pending; see clearedBytes
	saving  int64 // its part of compression.Totals.Cleared; see clearedSaving
}

// addSaving changes how many bytes of the database's saving belong to these remains.
func (r *remains) addSaving(n int64) {
	if n = max(n, -r.saving); n != 0 {
		r.saving += n
		r.d.compressed.Load().Totals.Cleared.Add(n)
	}
}

// settle takes n freed bytes out of the pending ones.
func (r *remains) settle(n int64) {
	if n = min(n, r.pending); n > 0 {
		r.pending -= n
		r.d.addPending(-n)
	}
}

// discardDB takes the memory of a database that nobody can reach any more, unless there are
// guests: then the last of them calls it again.
func (h *housekeeper) discardDB(d *database) {
	if d.abandoned = d.guests.Load() > 0; d.abandoned {
		return
	}
	if !h.started.Load() {
		d.release()
		return
	}
	h.work.discarded(int(d.keys()))
	h.mu.Lock()
	h.dbs = append(h.dbs, d)
	h.mu.Unlock()
	h.wake()
}

// discard takes the table of a partition that was cleared, with its
// entries.
func (h *housekeeper) discard(r *remains) {
	if !h.started.Load() {
		r.free(time.Time{})
		return
	}
	h.work.discarded(r.keys)
	h.mu.Lock()
	h.remains = append(h.remains, r)
	h.mu.Unlock()
	h.wake()
}

func (h *housekeeper) wake() {
	chans.Notify(h.kick)
}

// Collect gives back at once what flushes left behind, and all spare memory.
func (ks *Keyspace) Collect() {
	h := &ks.house
	h.turn.Lock()
	h.collect(time.Time{})
	h.turn.Unlock()
	ks.pool.Trim(0, math.MaxInt64)
}

// collect gives discarded memory back until the deadline, if there is one.
func (h *housekeeper) collect(deadline time.Time) {
	for {
		h.mu.Lock()
		var d *database
		var r *remains
		var t deadTrees
		var k keptTrees
		switch {
		case len(h.dbs) > 0:
			d = h.dbs[0]
			h.dbs = h.dbs[1:]
		case len(h.remains) > 0:
			r = h.remains[0]
			h.remains = h.remains[1:]
		case len(h.trees) > 0:
			t = h.trees[0]
			h.trees = h.trees[1:]
		case len(h.kept) > 0:
			k = h.kept[0]
			h.kept = h.kept[1:]
		}
		h.mu.Unlock()
		switch {
		case d != nil:
			d.release()
			h.work.done(int(d.keys()))
		case t.d != nil:
			if !t.free(deadline) {
				h.mu.Lock()
				h.trees = append(h.trees, t)
				h.mu.Unlock()
				return
			}
			h.work.done(1)
		case k.d != nil:
			if !k.free(deadline) {
				h.mu.Lock()
				h.kept = append(h.kept, k)
				h.mu.Unlock()
				return
			}
		case r == nil:
			return
		case !r.free(deadline):
			h.mu.Lock()
			h.remains = append(h.remains, r)
			h.mu.Unlock()
			return
		default:
			h.work.done(r.keys)
		}
	}
}

// release gives the memory of a database back. It is quick, a page at a time.
func (d *database) release() {
	d.released.Store(true) // remains of it go with it
	for _, sh := range d.allShards() {
		sh.space.Arena.Release()
	}
	if g := d.compressed.Load(); g != nil {
		g.Drop()
	}
}

// free frees the entries and then the table, until the deadline, if there is
// one, and reports whether it is done.
func (r *remains) free(deadline time.Time) (done bool) {
	defer func() {
		if done {
			r.settle(r.pending)
			r.addSaving(-r.saving)
		}
	}()
	p := r.p
	if r.d.released.Load() {
		return true
	}
	for r.at < prefixEnd {
		r.at = p.slice(r.at, 16, func(_ view, b *bucket, places uint32) {
			for m := places; m != 0; m &= m - 1 {
				i := bits.TrailingZeros32(m)
				if e := (Entry{p.arena.At(b.refs[i])}); e.hasTrees() {
					dead := e.detach(p.space)
					size := dead.Left()
					dead.Free(math.MaxInt)
					r.settle(int64(size))
					r.d.shard(p.slot).trees.Add(-1)
				} else if e.Compressed() {
					r.d.forgetCompressed(e)
					r.addSaving(-int64(e.saving()))
				}
				r.settle(int64(p.arena.Free(b.refs[i], arena.Entry)))
				b.clear(i) // later homes must not look at it
			}
		})
		if !deadline.IsZero() && time.Now().After(deadline) {
			return r.at >= prefixEnd && p.freeTable()
		}
	}
	return p.freeTable()
}

// freeTable frees the segments and the directory.
func (p *Part) freeTable() bool {
	if p.multi {
		for at := uint64(0); at < prefixEnd; {
			v := p.view(at << belowBits)
			at = v.s.end(at)
			p.arena.Free(v.s.ref, arena.Table)
		}
	}
	if p.base != nil {
		p.arena.Free(p.seg.ref, arena.Table)
		p.base = nil
	}
	return true
}
