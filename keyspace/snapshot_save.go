package keyspace

import (
	"unsafe"

	"clusternode/arena"
)

// A snapshot has every entry as it was at its start. The parity bit of an entry
// says whether it has been saved: it is if the bit is that of its partition,
// which new entries get, too. When a snapshot starts, the parity of all
// partitions with keys changes, so that all their entries are unsaved, and the
// partitions are open. A walker goes over them, copies the unsaved entries and
// gives them the parity; whoever wants to change or to remove an unsaved entry
// first does the same, into the queue of pre-images. When the walker leaves a
// partition, all of its entries have its parity and it is closed.
//
// Blocks above largeBlock are not copied: the snapshot takes the block itself
// when it is freed, and who changes such an entry in place takes a copy. While
// emit reads a block that is still in its table the walker has it pinned: it is
// unsaved, and so cannot be changed or freed by others. Strings above bigBlock that
// are changed in place: see snapshot_big.go.
//
// Access bits are no change. Trees are kept by object.Space.Freeze.

// Bits of Part.snap.
const (
	snapParity = 1 << iota // of the entries
	snapOpen               // a snapshot may have unsaved entries in the partition
	snapPassed             // and its walk has left it
)

const (
	parityShift = 7
	parityBit   = 1 << parityShift

	largeBlock = 16 << 10 // bytes of an entry; blocks above never move
)

// unsaved reports whether a snapshot still needs the entry.
func (p *Part) unsaved(e Entry) bool {
	return p.snap&snapOpen != 0 && (uint8(e.header()>>parityShift)^p.snap)&snapParity != 0
}

// parity is that of new entries, in its place in the header.
func (p *Part) parity() uint64 { return uint64(p.snap&snapParity) << parityShift }

func (e Entry) flipParity() { e.setHeader(e.header() ^ parityBit) }

// Own is for whoever found an entry and will change it in place, through Value or
// SetEncoding: it returns the entry that may be changed. The other methods that
// change something do the same by themselves. Like Redis, it ends the process if
// the system refuses the memory to make a compressed value plain.
func (p *Part) Own(hash uint64, key []byte, e Entry) Entry {
	return mustBePlain(p.TryOwn(hash, key, e))
}

// TryOwn is Own for a caller that can report a lack of memory. The result is then
// still compressed, and can only be read, replaced or deleted.
func (p *Part) TryOwn(hash uint64, key []byte, e Entry) Entry {
	if p.snap&snapOpen == 0 && e.header()>>valueShift != valueExt {
		return e
	}
	return p.ownOpen(hash, key, e)
}

func (p *Part) ownOpen(hash uint64, key []byte, e Entry) Entry {
	if e.indirect() {
		e = p.findPlain(hash, key)
	}
	if !p.saved(e) {
		found, at := p.view(hash).find(p.arena, hash, key)
		e = p.ownLarge(found, at)
	}
	return e
}

// own is Own of an entry whose place is known.
func (p *Part) own(e Entry, at place) Entry {
	if p.snap&snapOpen == 0 {
		return e
	}
	return p.ownAt(e, at)
}

func (p *Part) ownAt(e Entry, at place) Entry {
	if p.saved(e) {
		return e
	}
	return p.ownLarge(e, at)
}

// mayOverwrite reports whether the block of an entry may be written to. It saves
// the entry for that if need be and if it is not large.
func (p *Part) mayOverwrite(e Entry) bool { return p.snap&snapOpen == 0 || p.saved(e) }

// saved is mayOverwrite in an open partition.
func (p *Part) saved(e Entry) bool {
	switch {
	case !p.unsaved(e):
		return true
	case e.blockLen() > largeBlock:
		return false
	}
	p.save(e)
	return true
}

// save copies an unsaved entry to the queue.
func (p *Part) save(e Entry) {
	s := p.db.ks.snapshot.Load()
	s.verify(p.db.captured-1, e)
	s.queue.save(p, e)
	e.flipParity()
}

// ownLarge leaves the block of an unsaved entry to the snapshot, and returns a copy.
// Without memory for that the snapshot is over.
func (p *Part) ownLarge(e Entry, at place) Entry {
	s := p.db.ks.snapshot.Load()
	if s.halted.Load() && s.drop(e) {
		return e
	}
	old := at.b.refs[at.i]
	r, to, err := p.arena.Alloc(p.arena.Cap(old), arena.Entry)
	if err != nil {
		s.halt(ErrOOM)
		s.drop(e)
		return e
	}
	n := e.blockLen()
	copy(unsafe.Slice((*byte)(to), n), unsafe.Slice((*byte)(e.p), n))
	e = Entry{to}
	e.flipParity()
	at.b.refs[at.i] = r
	p.free(old)
	return e
}

// drop makes an unsaved entry one that may be changed, as the snapshot is over. It
// reports false if emit still reads it. The spiller reads under the slot's lock.
func (s *Snapshot) drop(e Entry) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.findPin(e) != nil {
		return false
	}
	if s.findBig(e) == nil { // else it becomes a saved one when the spiller is through
		e.flipParity()
	}
	return true
}

// free gives the block of an entry back that is in the table no more, or leaves
// it to the snapshot.
func (p *Part) free(r arena.Ref) {
	if p.snap&snapOpen != 0 {
		if e := (Entry{p.arena.At(r)}); p.unsaved(e) && p.keepBlock(r, e) {
			return
		}
	}
	p.arena.Free(r, arena.Entry)
}

// keepBlock saves an unsaved entry whose block is about to be freed, and reports
// whether the block belongs to the snapshot now.
func (p *Part) keepBlock(r arena.Ref, e Entry) bool {
	s := p.db.ks.snapshot.Load()
	db := p.db.captured - 1
	if e.blockLen() <= largeBlock {
		s.verify(db, e)
		s.queue.save(p, e)
		return false
	}
	n := p.arena.Cap(r)
	if s.orphaned(db, e, n) {
		return true
	}
	s.verify(db, e)
	if s.halted.Load() {
		return false
	}
	s.keep(db, n)
	s.queue.saveBlock(keptBlock{db: db, slot: p.slot, ref: r, bytes: n})
	return true
}

// orphaned takes the block of an entry that is out of its table, if it is being
// read.
func (s *Snapshot) orphaned(db int, e Entry, bytes int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b := s.findBig(e); b != nil {
		b.orphan = true
	} else if o := s.findPin(e); o != nil {
		o.orphan = true
	} else {
		return false
	}
	s.keepLocked(db, bytes)
	return true
}
