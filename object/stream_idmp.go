package object

import (
	"encoding/binary"
	"unsafe"
)

// An idempotency record maps a producer ID (pid) and an idempotent ID (iid) to
// the entry that XADD added for them. A producer is a cell of its stream's tree
// of producers,
//
//	records | order | next number | pid
//
// with two trees of its own: records has "number | entry ID | iid" by iid, and
// order has the iids by number, oldest first. A producer goes with its last record.
type idmpHead struct {
	producers         root
	records           uint64
	added, duplicates uint64
	duration          uint32 // seconds; 0: the stream has no limits of its own
	maxSize           uint32
	cursor            uint64 // rank of the producer that ExpireRecords visits next
}

type producerHead struct {
	records, order root
	next           uint64
}

const (
	producerHeadSize = int(unsafe.Sizeof(producerHead{}))
	recordHeadSize   = 8 + 16
)

var (
	producerShape = shape{keySize: 8, cell: -1, name: func(cell []byte) []byte { return cell[producerHeadSize:] }}
	recordShape   = shape{keySize: 8, cell: -1, name: func(cell []byte) []byte { return cell[recordHeadSize:] }}
	orderShape    = shape{keySize: 8, cell: -1}
)

// IdmpLimits say how long a stream keeps idempotency records, and how many for
// each producer.
type IdmpLimits struct {
	Duration int64 // seconds
	MaxSize  int64
}

// The largest limits. The smallest are 1.
const (
	MaxIdmpDuration = 86400
	MaxIdmpSize     = 10000
)

// DefaultIdmpLimits are the defaults of stream-idmp-duration and stream-idmp-maxsize.
var DefaultIdmpLimits = IdmpLimits{Duration: 100, MaxSize: 100}

// IdmpCounts are the statistics of idempotent XADD.
type IdmpCounts struct{ Added, Duplicates uint64 }

// IdmpLimits returns the stream's own limits; ok is false if it has none.
func (s *Stream) IdmpLimits() (l IdmpLimits, ok bool) {
	return IdmpLimits{int64(s.x.idmp.duration), int64(s.x.idmp.maxSize)}, s.x.idmp.duration != 0
}

// SetIdmpLimits sets limits that the caller has validated.
func (s *Stream) SetIdmpLimits(l IdmpLimits) {
	s.x.idmp.duration, s.x.idmp.maxSize = uint32(l.Duration), uint32(l.MaxSize)
}

// IdmpCounts returns the statistics.
func (s *Stream) IdmpCounts() IdmpCounts { return IdmpCounts{s.x.idmp.added, s.x.idmp.duplicates} }

// SetIdmpCounts replaces the statistics.
func (s *Stream) SetIdmpCounts(n IdmpCounts) {
	s.x.idmp.added, s.x.idmp.duplicates = n.Added, n.Duplicates
}

// Producers is the number of producers that have records.
func (s *Stream) Producers() int { return int(s.x.idmp.producers.n) }

// Records is the number of idempotency records of all producers.
func (s *Stream) Records() int { return int(s.x.idmp.records) }

// Extended reports whether the stream has state that only Redis 8.8's encoding
// can hold: NACKed entries, idempotency records, or limits other than the defaults.
func (s *Stream) Extended() bool {
	l, own := s.IdmpLimits()
	return s.x.nacked > 0 || s.x.idmp.records > 0 || own && l != DefaultIdmpLimits
}

// IsExtendedStream reports whether a value is a stream for which Extended holds.
func IsExtendedStream(t Type, value []byte) bool {
	if t != TypeStream {
		return false
	}
	s := StreamOf(nil, value)
	return s.Extended()
}

// StreamProducer is an open producer. It is invalid after a producer of the
// stream is added or removed.
type StreamProducer struct {
	sp   *Space
	h    *producerHead
	name []byte
}

func (s *Stream) producers() tree { return tree{s.sp, &producerShape, &s.x.idmp.producers} }

func (s *Stream) producerIn(cell []byte) StreamProducer {
	return StreamProducer{s.sp, (*producerHead)(unsafe.Pointer(&cell[0])), cell[producerHeadSize:]}
}

func (p *StreamProducer) records() tree { return tree{p.sp, &recordShape, &p.h.records} }
func (p *StreamProducer) order() tree   { return tree{p.sp, &orderShape, &p.h.order} }

// Name is the producer ID, in place.
func (p *StreamProducer) Name() []byte { return p.name }

// Len is the number of the producer's records.
func (p *StreamProducer) Len() int { return int(p.h.records.n) }

func (p *StreamProducer) find(iid []byte) (number uint64, id StreamID, ok bool) {
	t := p.records()
	at, ok := t.find(nameKey(iid), iid)
	if !ok {
		return 0, id, false
	}
	cell := t.cell(&at)
	return binary.LittleEndian.Uint64(cell), idFromBytes(cell[8:]), true
}

// EachRecord calls f with the records, oldest first, until it returns false.
func (p *StreamProducer) EachRecord(f func(iid []byte, id StreamID) bool) {
	t := p.order()
	for at := t.first(); at.valid(); t.next(&at) {
		iid := t.cell(&at)
		// A removal that ran out of memory may have left a cell without a record.
		if number, id, ok := p.find(iid); ok && number == t.key(&at).hi && !f(iid, id) {
			return
		}
	}
}

// EachProducer calls f with every producer by name, until it returns false.
func (s *Stream) EachProducer(f func(p *StreamProducer) bool) {
	t := s.producers()
	for at := t.first(); at.valid(); t.next(&at) {
		if p := s.producerIn(t.cell(&at)); !f(&p) {
			return
		}
	}
}

// FindRecord returns the entry ID that is recorded for pid and iid, even if the
// record has expired.
func (s *Stream) FindRecord(pid, iid []byte) (id StreamID, ok bool) {
	t := s.producers()
	at, ok := t.find(nameKey(pid), pid)
	if !ok {
		return id, false
	}
	p := s.producerIn(t.cell(&at))
	_, id, ok = p.find(iid)
	return id, ok
}

// RecordExpired reports whether a record of the entry id has expired at now,
// in unix milliseconds. As in Redis, its age is that of the entry ID.
func (s *Stream) RecordExpired(id StreamID, now int64) bool {
	limit := now - int64(s.x.idmp.duration)*1000
	return limit >= 0 && id.MS <= uint64(limit)
}

// PutRecord makes id the newest record of a producer, replacing any record of
// the same iid. It does not apply the limits. pid and iid do not lie in the arena.
func (s *Stream) PutRecord(pid, iid []byte, id StreamID) error {
	t := s.producers()
	at, found := t.find(nameKey(pid), pid)
	if !found {
		cell := make([]byte, producerHeadSize, producerHeadSize+len(pid))
		if err := t.insertAt(&at, nameKey(pid), append(cell, pid...)); err != nil {
			return err
		}
		at, _ = t.find(nameKey(pid), pid)
	}
	if err := t.own(&at); err != nil {
		return err
	}
	p := s.producerIn(t.cell(&at))
	err := s.putRecord(&p, iid, id)
	s.removeIfEmpty(&t, &at)
	return err
}

func (s *Stream) putRecord(p *StreamProducer, iid []byte, id StreamID) error {
	if err := s.removeRecord(p, iid); err != nil {
		return err
	}
	records, order := p.records(), p.order()
	end := order.end()
	if err := order.insertAt(&end, key{hi: p.h.next}, iid); err != nil {
		return err
	}
	cell := binary.LittleEndian.AppendUint64(make([]byte, 0, recordHeadSize+len(iid)), p.h.next)
	p.h.next++
	if err := records.insert(nameKey(iid), iid, append(id.appendBytes(cell), iid...)); err != nil {
		_ = order.pop(false) // readers skip a cell without a record
		return err
	}
	s.x.idmp.records++
	return nil
}

func (s *Stream) removeRecord(p *StreamProducer, iid []byte) error {
	records, order := p.records(), p.order()
	at, ok := records.find(nameKey(iid), iid)
	if !ok {
		return nil
	}
	number := binary.LittleEndian.Uint64(records.cell(&at))
	if err := records.removeAt(&at); err != nil {
		return err
	}
	s.x.idmp.records--
	if at, ok = order.find(key{hi: number}, nil); ok {
		return order.removeAt(&at)
	}
	return nil
}

// removeIfEmpty removes the producer at a position if it has no cells left.
// Without memory it stays until ExpireRecords visits it.
func (s *Stream) removeIfEmpty(t *tree, at *position) {
	if p := s.producerIn(t.cell(at)); p.h.order.n == 0 {
		_ = t.removeAt(at)
	}
}

// RemoveRecord removes the record of pid and iid, if there is one.
func (s *Stream) RemoveRecord(pid, iid []byte) error {
	t := s.producers()
	at, ok := t.find(nameKey(pid), pid)
	if !ok {
		return nil
	}
	if err := t.own(&at); err != nil {
		return err
	}
	p := s.producerIn(t.cell(&at))
	err := s.removeRecord(&p, iid)
	s.removeIfEmpty(&t, &at)
	return err
}

// LimitRecords removes the oldest records of a producer that has too many.
func (s *Stream) LimitRecords(pid []byte) {
	t := s.producers()
	if at, ok := t.find(nameKey(pid), pid); ok {
		s.prune(&t, &at, 0, maxInt)
	}
}

// ExpireRecords removes records that have expired at now, and returns how many.
// It visits or removes about work producers and records, and the next call
// continues from there.
func (s *Stream) ExpireRecords(now int64, work int) (removed int) {
	t := s.producers()
	for visits := t.len(); visits > 0 && work > 0 && t.len() > 0; visits-- {
		before := t.len()
		s.x.idmp.cursor %= uint64(before)
		at := t.at(int(s.x.idmp.cursor))
		n := s.prune(&t, &at, now, work)
		if n < work && t.len() == before {
			s.x.idmp.cursor++
		}
		removed += n
		work -= n + 1
	}
	return removed
}

// prune removes up to most of the oldest records of the producer at a position,
// while they are too many or have expired. Without memory it stops early.
func (s *Stream) prune(t *tree, at *position, now int64, most int) (n int) {
	for ; n < most; n++ {
		p := s.producerIn(t.cell(at))
		order := p.order()
		first := order.first()
		if !first.valid() {
			break
		}
		number, id, live := p.find(order.cell(&first))
		live = live && number == order.key(&first).hi
		if live && p.Len() <= int(s.x.idmp.maxSize) && !s.RecordExpired(id, now) {
			break
		}
		err := t.own(at)
		if err == nil {
			p = s.producerIn(t.cell(at))
			order = p.order()
			if live {
				err = s.removeRecord(&p, order.cell(&first))
			} else {
				err = order.pop(true)
			}
		}
		if err != nil {
			break
		}
	}
	s.removeIfEmpty(t, at)
	return n
}

// ClearRecords removes all idempotency records.
func (s *Stream) ClearRecords() {
	dead := Remains{sp: s.sp}
	s.idmpTrees(dead.add)
	s.x.idmp.producers, s.x.idmp.records = root{}, 0
	dead.Free(maxInt)
}

// idmpTrees calls visit with the trees of the records, as StreamGroup.trees does.
func (s *Stream) idmpTrees(visit func(sh *shape, r *root) bool) bool {
	more := visit(&producerShape, &s.x.idmp.producers)
	if more {
		s.EachProducer(func(p *StreamProducer) bool {
			more = visit(&recordShape, &p.h.records) && visit(&orderShape, &p.h.order)
			return more
		})
	}
	return more
}
