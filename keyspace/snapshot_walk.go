package keyspace

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"time"
	"unsafe"

	"clusternode/arena"
	"clusternode/slots"
)

// walkPoint is where the walk goes on: a database, a slot in it and a prefix;
// behind the last database, the tables of slots that were cleared.
type walkPoint struct {
	db     int
	slot   int
	prefix uint64
}

// pin is a large block that emit reads while it is in its table.
type pin struct {
	e      Entry
	rec    Record // of it, but for the block's bytes: access bits may change
	p      *Part
	db     int
	ref    arena.Ref
	orphan bool // it was taken out of its table; guarded by Snapshot.mu
}

// Of the walk.
const (
	batchBytes   = 64 << 10               // gathered before they are emitted
	holdBytes    = 32 << 10               // copied per lock hold, about
	holdBuckets  = 16                     // looked at per lock hold
	walkPause    = 100 * time.Microsecond // when others want the slot
	recordHead   = 16
	discardSlice = time.Millisecond // a discarding walk works for, and then rests
)

// batch is what the walk gathers under locks and then emits without them:
// records, one behind the other, and large blocks where they are.
//
// A record is a head of 16 bytes, length of the record 48 | slot 16 and database
// 64, and the block of the entry, padded to 8 bytes.
type batch struct {
	buf   []byte
	large int // pins of this batch
	per   int // bytes of a bucket, on average lately
}

// Each calls emit with every record, in no order, until it returns an error. It
// is called once, on a goroutine of its own that is no executor and holds
// nothing; emit may block as long as it likes. It returns emit's error, or why
// the snapshot is void.
func (s *Snapshot) Each(emit func(*Record) error) error {
	s.mu.Lock()
	if s.closed || s.begun {
		s.mu.Unlock()
		return ErrSnapshotClosed
	}
	s.begun = true
	s.mu.Unlock()
	x := s.ks.NewExecutor("snapshot")
	defer func() {
		x.Close()
		close(s.left)
	}()
	err := s.each(x, &emitter{s: s, emit: emit})
	if err != nil {
		s.halt(err)
	}
	return err
}

func (s *Snapshot) each(x *Executor, em *emitter) error {
	var w batch
	for more := true; more; {
		if err := s.reason(); err != nil {
			return err
		}
		if err := em.queued(); err != nil {
			return err
		}
		x.Enter()
		for w.buf = w.buf[:0]; more && len(w.buf) < batchBytes && w.large == 0 && !s.halted.Load(); {
			more = s.pass(x, &w)
		}
		x.Leave()
		err := em.records(w.buf)
		if err == nil && w.large > 0 {
			err = em.pinned()
		}
		if w.large > 0 {
			s.unpin(x)
			w.large = 0
		}
		if err != nil {
			return err
		}
	}
	s.queue.stop() // nobody saves anything any more
	s.queue.flush()
	if err := em.queued(); err != nil {
		return err
	}
	return s.reason()
}

// pass walks a few buckets on, under one lock hold, and reports whether there is
// more. It gathers the unsaved entries in w, or drops them if that is nil.
func (s *Snapshot) pass(x *Executor, w *batch) (more bool) {
	x.Yield()
	at := &s.at
	for at.db < len(s.dbs) {
		c := &s.dbs[at.db]
		for len(c.todo) > 0 && int(c.todo[0]) < at.slot {
			c.todo = c.todo[1:]
		}
		i := slots.Count
		if len(c.todo) > 0 {
			i = int(c.todo[0])
		}
		if i != at.slot {
			at.slot, at.prefix = i, 0
		}
		if i < slots.Count {
			s.passSlot(x, c, w)
			return true
		}
		*at = walkPoint{db: at.db + 1}
	}
	// If there will be more orphans, all that was unsaved in them is being read.
	s.mu.Lock()
	orphans := s.orphans
	s.mu.Unlock()
	i := at.db - len(s.dbs)
	if i >= len(orphans) {
		return false
	}
	o := orphans[i]
	x.LockSlot(o.p.slot) // others may read something of it
	defer s.ks.Unlock(o.p.slot)
	if at.prefix = s.visit(o.p, o.db, at.prefix, w); at.prefix == prefixEnd {
		*at = walkPoint{db: at.db + 1}
	}
	return true
}

// passSlot is pass in a slot of a database. If others want the slot, it leaves it
// to them for a moment.
func (s *Snapshot) passSlot(x *Executor, c *captured, w *batch) {
	wanted := s.passLocked(x, c, w)
	if wanted && s.at.prefix != 0 {
		x.Leave()
		time.Sleep(walkPause)
		x.Enter()
	}
}

// passLocked reports whether others want the slot.
func (s *Snapshot) passLocked(x *Executor, c *captured, w *batch) (wanted bool) {
	at := &s.at
	p := c.d.part(slots.Slot(at.slot))
	// A database that was flushed has no writers, but others may read something.
	wanted = !x.LockSlot(p.slot)
	defer s.ks.Unlock(p.slot)
	at.prefix = s.visit(p, at.db, at.prefix, w)
	if at.prefix == prefixEnd {
		at.slot, at.prefix = at.slot+1, 0
	}
	return wanted || s.ks.locks.words[p.slot].Load()&lockQueued != 0
}

// visit is pass in a partition, which is locked. It returns where to go on.
func (s *Snapshot) visit(p *Part, db int, prefix uint64, w *batch) (next uint64) {
	if p.snap&snapOpen == 0 {
		return prefixEnd // it was cleared
	}
	if w == nil {
		next = p.slice(prefix, holdBuckets, func(_ view, b *bucket, places uint32) {
			for m := places; m != 0; m &= m - 1 {
				if e := (Entry{p.arena.At(b.refs[bits.TrailingZeros32(m)])}); p.unsaved(e) {
					e.flipParity()
				}
			}
		})
	} else {
		next = s.gather(p, db, prefix, w)
	}
	if next == prefixEnd {
		p.snap |= snapPassed
		s.closePassed(p)
	}
	return next
}

func (s *Snapshot) gather(p *Part, db int, prefix uint64, w *batch) (next uint64) {
	count := min(max(holdBytes/max(w.per, 1), 1), holdBuckets)
	before := len(w.buf)
	p.warmSlice(prefix, count)
	next = p.slice(prefix, count, func(_ view, b *bucket, places uint32) {
		for m := places; m != 0; m &= m - 1 {
			r := b.refs[bits.TrailingZeros32(m)]
			e := Entry{p.arena.At(r)}
			if !p.unsaved(e) {
				continue
			}
			if e.blockLen() > largeBlock {
				if s.pin(pin{e: e, rec: s.record(db, p.slot, e), p: p, db: db, ref: r}) {
					s.verify(db, e)
					w.large++
				}
				continue
			}
			s.verify(db, e)
			w.buf = appendRecord(w.buf, db, p.slot, e)
			e.flipParity()
		}
	})
	w.per = (w.per*7 + (len(w.buf)-before)/count) / 8
	return next
}

// appendRecord appends the record of an entry to a buffer.
func appendRecord(buf []byte, db int, s slots.Slot, e Entry) []byte {
	n := e.blockLen()
	size := recordSize(n)
	buf = slices.Grow(buf, size)
	buf = appendRecordHead(buf, db, s, size)
	buf = append(buf, unsafe.Slice((*byte)(e.p), n)...)
	return buf[:len(buf)+size-recordHead-n]
}

func recordSize(block int) int { return (recordHead + block + 7) &^ 7 }

func appendRecordHead(buf []byte, db int, s slots.Slot, size int) []byte {
	buf = binary.LittleEndian.AppendUint64(buf, uint64(size)<<16|uint64(s))
	return binary.LittleEndian.AppendUint64(buf, uint64(db))
}

// findPin is the pin of the entry, nil if there is none. The mutex is held.
func (s *Snapshot) findPin(e Entry) *pin {
	for i := range s.pins {
		if s.pins[i].e == e {
			return &s.pins[i]
		}
	}
	return nil
}

// pin lets emit read the block of an unsaved entry, unless the spiller does.
func (s *Snapshot) pin(o pin) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.findBig(o.e) != nil {
		return false
	}
	s.pins = append(s.pins, o)
	return true
}

// unpin ends the reading of all blocks that are pinned.
func (s *Snapshot) unpin(x *Executor) {
	x.Enter()
	defer x.Leave()
	s.mu.Lock()
	n := len(s.pins)
	s.mu.Unlock()
	for i := range n {
		x.Yield()
		s.mu.Lock()
		o := s.pins[i]
		s.mu.Unlock()
		x.LockSlot(o.p.slot)
		s.mu.Lock()
		o = s.pins[i]
		s.pins[i] = pin{} // it is found no more
		s.mu.Unlock()
		if !o.orphan {
			o.e.flipParity()
		}
		s.closePassed(o.p)
		s.ks.Unlock(o.p.slot)
		if o.orphan {
			s.keep(o.db, -o.p.arena.Free(o.ref, arena.Entry))
		}
	}
	s.mu.Lock()
	s.pins = s.pins[:0]
	s.mu.Unlock()
}

// discardRest walks over what is left and forgets it, taking half of the time.
func (s *Snapshot) discardRest() {
	x := s.ks.NewExecutor("snapshot")
	defer x.Close()
	for more := true; more; {
		start := time.Now()
		x.Enter()
		for more && time.Since(start) < discardSlice {
			more = s.pass(x, nil)
		}
		x.Leave()
		if more {
			time.Sleep(time.Since(start))
		}
	}
}
