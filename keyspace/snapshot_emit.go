package keyspace

import (
	"encoding/binary"
	"unsafe"

	"clusternode/object"
	"clusternode/slots"
)

// Record is a key as it was. Key and Value are valid while emit runs, and read
// only. The value of a collection with trees has their roots, to be read with
// Space; it needs no lock.
type Record struct {
	DB        int // its number at the start
	Slot      slots.Slot
	Key       []byte
	Type      Type
	Enc       Encoding
	Value     []byte
	ExpireAt  int64 // unix ms, with HasExpire
	HasExpire bool
	LRU       uint32
	Space     *object.Space
	// PackedTable is Entry.PackedTable.
	PackedTable bool
}

// record describes an entry.
func (s *Snapshot) record(db int, slot slots.Slot, e Entry) (r Record) {
	s.describe(&r, db, slot, e)
	return r
}

// describe is record in place: a struct that was just written is slow to copy.
func (s *Snapshot) describe(r *Record, db int, slot slots.Slot, e Entry) {
	c := &s.dbs[db]
	r.DB, r.Slot, r.Space = c.db, slot, &c.d.shard(slot).space
	r.Key, r.Value, r.Type, r.Enc = e.Key(), e.Value(), e.Type(), e.Encoding()
	r.PackedTable = e.PackedTable()
	r.HasExpire, r.ExpireAt, r.LRU = e.HasExpire(), 0, e.LRU()
	if r.HasExpire {
		r.ExpireAt = e.ExpireAt()
	}
}

// emitter hands records to emit.
type emitter struct {
	s    *Snapshot
	emit func(*Record) error
	rec  Record
	buf  []byte // of what was read from the file

	reader Reader
}

// one emits an entry that nobody else knows.
func (m *emitter) one(db int, slot slots.Slot, e Entry) error {
	m.reader.Reset()
	m.s.describe(&m.rec, db, slot, m.reader.Plain(e))
	return m.send()
}

func (m *emitter) send() error {
	if err := m.s.reason(); err != nil {
		return err
	}
	m.s.done.Add(1)
	return m.emit(&m.rec)
}

// records emits all records of a buffer.
func (m *emitter) records(buf []byte) error {
	for len(buf) > 0 {
		head := binary.LittleEndian.Uint64(buf)
		db := binary.LittleEndian.Uint64(buf[8:])
		if err := m.one(int(db), slots.Slot(head), Entry{unsafe.Pointer(&buf[recordHead])}); err != nil {
			return err
		}
		buf = buf[head>>16:]
	}
	return nil
}

// pinned emits the blocks that are pinned.
func (m *emitter) pinned() error {
	for i := range m.s.pins { // others change only whether they are orphans
		m.rec = m.s.pins[i].rec
		if err := m.send(); err != nil {
			return err
		}
	}
	return nil
}

// queued emits what is in the queue.
func (m *emitter) queued() error {
	for {
		it, err := m.s.queue.next(&m.buf)
		if err != nil || it.records == nil && it.block.ref == 0 {
			return err
		}
		if b := it.block; b.ref != 0 {
			err = m.one(b.db, b.slot, Entry{b.arena(m.s).At(b.ref)})
			m.s.freeBlock(b)
		} else {
			err = m.records(it.records)
			m.s.queue.recycle(it)
		}
		if err != nil {
			return err
		}
	}
}
