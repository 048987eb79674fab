package keyspace

import (
	"slices"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/storage/spill"
	"clusternode/internal/sys/chans"
)

// A string of many megabytes that is changed in place cannot be copied under the
// slot's lock. A writer that says which bytes it will change (OwnRange) saves only
// the pieces of the string that have them, and the spiller copies the string to the
// file, a little per lock hold, with the saved pieces in their places. Until it is
// through, the entry stays unsaved.

// Constant, but for tests.
var (
	bigBlock  = 1 << 20   // bytes of an entry; others are copied at once
	bigPiece  = 4 << 10   // what a writer saves
	bigCopied = 256 << 10 // per lock hold; a multiple of bigPiece
)

// bigString is such an entry.
type bigString struct {
	e      Entry
	p      *Part
	db     int
	ref    arena.Ref
	head   []byte // of the block: all before the value
	value  []byte // in the block, as long as it was
	orphan bool   // it was taken out of its table; guarded by Snapshot.mu

	// The slot's lock guards these.
	pieces map[int][]byte // by number
	copied int            // bytes of the value that are in the file
}

// OwnRange is Own for who will change only the n bytes from from on of the value.
func (p *Part) OwnRange(hash uint64, key []byte, e Entry, from, n int) Entry {
	if e.indirect() {
		e = mustBePlain(p.findPlain(hash, key))
	}
	if p.snap&snapOpen == 0 {
		return e
	}
	return p.ownRangeOpen(hash, key, e, from, n)
}

func (p *Part) ownRangeOpen(hash uint64, key []byte, e Entry, from, n int) Entry {
	if p.saved(e) {
		return e
	}
	e, at := p.view(hash).find(p.arena, hash, key)
	return p.ownPart(e, at, from, n)
}

// ownHead is own for who changes nothing of the value.
func (p *Part) ownHead(e Entry, at place) Entry {
	if p.snap&snapOpen == 0 || p.saved(e) {
		return e
	}
	return p.ownPart(e, at, 0, 0)
}

// ownPart is OwnRange of a large unsaved entry.
func (p *Part) ownPart(e Entry, at place, from, n int) Entry {
	s := p.db.ks.snapshot.Load()
	if e.blockLen() <= bigBlock || s.halted.Load() {
		return p.ownLarge(e, at)
	}
	b := s.big(p, e, at)
	if b == nil {
		return p.ownLarge(e, at)
	}
	s.queue.pieces.Add(int64(b.keep(from, n)))
	return e
}

// big is the string's place among those that the spiller copies, where it is put
// if need be; nil if emit reads it, or the snapshot is over.
func (s *Snapshot) big(p *Part, e Entry, at place) *bigString {
	s.mu.Lock()
	defer s.mu.Unlock()
	if b := s.findBig(e); b != nil {
		return b
	}
	if s.findPin(e) != nil || s.err != nil {
		return nil
	}
	s.verify(p.db.captured-1, e)
	_, _, valueAt, n := e.layout()
	b := &bigString{
		e: e, p: p, db: p.db.captured - 1, ref: at.b.refs[at.i], pieces: make(map[int][]byte),
		head:  slices.Clone(unsafe.Slice((*byte)(e.p), valueAt)),
		value: unsafe.Slice((*byte)(unsafe.Add(e.p, valueAt)), n),
	}
	s.bigs = append(s.bigs, b)
	chans.Notify(s.queue.kick)
	return b
}

// findBig is the string among those, nil if it is none of them. The mutex is held.
func (s *Snapshot) findBig(e Entry) *bigString {
	for _, b := range s.bigs {
		if b.e == e {
			return b
		}
	}
	return nil
}

// keep saves the pieces with some bytes of the value, and returns how many bytes it
// saved. The slot is locked.
func (b *bigString) keep(from, n int) (kept int) {
	end := min(from+n, len(b.value))
	for at := max(from, b.copied) / bigPiece * bigPiece; at < end; at += bigPiece {
		if b.pieces[at/bigPiece] == nil {
			piece := slices.Clone(b.value[at:min(at+bigPiece, len(b.value))])
			b.pieces[at/bigPiece] = piece
			kept += len(piece)
		}
	}
	return kept
}

// copyTo copies the next bytes of the value, as they were, and returns how many, and
// how many bytes of pieces it gave up. The slot is locked.
func (b *bigString) copyTo(buf []byte) (n, dropped int) {
	n = copy(buf, b.value[b.copied:])
	for at := b.copied; at < b.copied+n; at += bigPiece {
		if piece := b.pieces[at/bigPiece]; piece != nil {
			copy(buf[at-b.copied:], piece)
			dropped += len(piece)
			delete(b.pieces, at/bigPiece)
		}
	}
	b.copied += n
	return n, dropped
}

// spillBigs copies the strings that wait for it to the file; x belongs to the
// spiller and has not entered.
func (q *preimages) spillBigs(x *Executor) {
	for {
		q.s.mu.Lock()
		if len(q.s.bigs) == 0 {
			q.s.mu.Unlock()
			return
		}
		b := q.s.bigs[0]
		q.s.mu.Unlock()
		if !q.s.halted.Load() {
			q.fail(q.spillBig(x, b))
		}
		q.s.endBig(x, b)
	}
}

// spillBig writes one string.
func (q *preimages) spillBig(x *Executor, b *bigString) error {
	if !q.file.failed && q.file.open() != nil {
		q.spillFailed()
	}
	size := recordSize(len(b.head) + len(b.value))
	q.mu.Lock()
	seg := q.file.reserve(int64(size))
	q.mu.Unlock()
	out := bigWriter{q: q, seg: seg}
	out.write(appendRecordHead(nil, b.db, b.p.slot, size))
	out.write(b.head)
	buf := make([]byte, min(bigCopied, len(b.value)))
	for b.copied < len(b.value) && out.err == nil && !q.s.halted.Load() {
		x.Enter()
		x.LockSlot(b.p.slot)
		n, dropped := b.copyTo(buf)
		q.s.ks.Unlock(b.p.slot)
		x.Leave()
		q.pieces.Add(-int64(dropped))
		out.write(buf[:n])
	}
	out.write(make([]byte, size-recordHead-len(b.head)-len(b.value)))
	if out.err == nil && b.copied == len(b.value) {
		out.finish()
		q.s.saved.Add(1)
	}
	return out.err
}

// bigWriter writes the parts of one record to a segment of the file, or to memory if the file fails.
type bigWriter struct {
	q      *preimages
	seg    spilled
	n      int64  // bytes that are in the file
	record []byte // replaces the segment; nil while the file works
	err    error
}

func (w *bigWriter) write(b []byte) {
	file := &w.q.file
	if !file.failed {
		if _, err := file.f.WriteAt(b, w.seg.at+w.n); err == nil {
			w.n += int64(len(b))
			w.seg.sum = spill.Checksum(w.seg.sum, b)
			return
		}
		w.q.spillFailed()
	}
	if w.record == nil {
		w.record = make([]byte, w.n, w.seg.n)
		if w.n > 0 { // the string may have changed since those bytes were copied
			w.err = file.read(w.seg, w.record)
		}
	}
	w.record = append(w.record, b...)
}

// finish puts the complete record into the queue.
func (w *bigWriter) finish() {
	q := w.q
	if w.record != nil {
		q.extra.Add(w.seg.n) // one string may be most of the data
		q.put(w.record)
		return
	}
	q.mu.Lock()
	q.file.written(w.seg)
	q.mu.Unlock()
}

// endBig makes a string a saved one.
func (s *Snapshot) endBig(x *Executor, b *bigString) {
	x.Enter()
	defer x.Leave()
	x.LockSlot(b.p.slot)
	dropped := 0
	for _, piece := range b.pieces {
		dropped += len(piece)
	}
	s.queue.pieces.Add(-int64(dropped))
	s.mu.Lock()
	s.bigs = slices.DeleteFunc(s.bigs, func(o *bigString) bool { return o == b })
	orphan := b.orphan
	s.mu.Unlock()
	if !orphan {
		b.e.flipParity()
	}
	s.closePassed(b.p)
	s.ks.Unlock(b.p.slot)
	if orphan {
		s.keep(b.db, -b.p.arena.Free(b.ref, arena.Entry))
	}
}

// closePassed closes a partition that the walk has left, if nothing of it is being
// read any more. The slot is locked.
func (s *Snapshot) closePassed(p *Part) {
	if p.snap&snapPassed != 0 && !s.reads(p) {
		p.snap &^= snapOpen | snapPassed
	}
}

// reads reports whether unsaved entries of a partition are being read.
func (s *Snapshot) reads(p *Part) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.pins, func(o pin) bool { return o.p == p }) ||
		slices.ContainsFunc(s.bigs, func(b *bigString) bool { return b.p == p })
}
