package keyspace

import (
	"math"

	"clusternode/object"
)

// An extended stream (object.Stream.Extended) is volatile in its bucket, like a hash with field TTLs.
// Finding the next deadline of its idempotency records takes a lookup for each producer. A stream
// with too many producers for that is polled instead.

const (
	producersPerWrite = 2
	producersPerVisit = fieldsPerVisit
	// recordPollMillis is the least time between two visits of a range, unless the first one leaves a backlog.
	recordPollMillis = 2000
)

func (e Entry) isExtendedStream() bool {
	return e.Type() == TypeStream && object.IsExtendedStream(TypeStream, e.Value())
}

// MarkStream must be called after the stream at a key may have become extended or got a record.
func (p *Part) MarkStream(hash uint64, key []byte) {
	if e, at := p.view(hash).find(p.arena, hash, key); e.Exists() {
		p.markValue(at, e)
	}
}

func (p *Part) markStream(at place, e Entry) {
	s := object.StreamOf(p.space, e.Value())
	if !s.Extended() {
		return
	}
	at.b.setVolatile(at.i, true)
	p.db.marks[extendedStreamMark].set(p.slot)
	switch {
	case s.Producers() > producersPerWrite:
		p.noteDeadline(recordDeadlines, hashKey(e.Key()), unixMillis()+recordPollMillis/2)
	case s.Producers() > 0:
		p.noteDeadline(recordDeadlines, hashKey(e.Key()), recordDeadline(&s))
	}
}

// recordDeadline returns the last millisecond in which no producer's oldest record has expired.
func recordDeadline(s *object.Stream) int64 {
	oldest := uint64(never / 2) // an entry ID may be too large to add a duration to
	s.EachProducer(func(p *object.StreamProducer) bool {
		p.EachRecord(func(_ []byte, id object.StreamID) bool {
			oldest = min(oldest, id.MS)
			return false
		})
		return true
	})
	limits, _ := s.IdmpLimits()
	return int64(oldest) + limits.Duration*1000 - 1
}

// nextRecord is visit.deadline for records. A stream that is polled is always due.
func (v *visit) nextRecord(e Entry) int64 {
	if e.Type() != TypeStream {
		return never
	}
	s := object.StreamOf(v.p.space, e.Value())
	switch {
	case s.Producers() == 0:
		return never
	case s.Producers() > producersPerVisit:
		return math.MinInt64
	}
	v.read += s.Producers() * removalWork
	return recordDeadline(&s)
}

// expireRecords removes expired records of a stream, and returns the time of its next visit.
func (v *visit) expireRecords(e Entry, at place) int64 {
	e = v.p.own(e, at)
	s := object.StreamOf(v.p.space, e.Value())
	v.read += min(s.Producers(), producersPerVisit) * removalWork
	n := s.ExpireRecords(v.now, fieldsPerVisit)
	v.elements += n
	v.budget -= n * removalWork
	next := v.nextRecord(e)
	if backlog := next < v.now && n >= fieldsPerVisit/32; backlog {
		return next
	}
	return max(next, v.now)
}
