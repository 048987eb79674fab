package rdb

import (
	"slices"

	"clusternode/object"
)

// Redis 8.6 and 8.8 extended the encoding of read_stream.go. From kindStream5 on,
// each group ends with the pending entries that have no consumer:
//
//	NACKed n | n IDs of 16, in the order of their release
//
// From kindStream4 on, the stream ends with its idempotency state:
//
//	duration | maximum size | producers n | n times
//	    pid | records n | n times (iid, ID), oldest first
//	iids added | duplicates

// versionExtendedStreams is the version that has kindStream5, that of Redis 8.8.
const versionExtendedStreams = 14

// nacked reads the NACKed entries of a group.
func (d *decoder) nacked(g *object.StreamGroup, pending []object.StreamPending) error {
	n, err := d.count(idSize)
	if err != nil {
		return err
	}
	for range n {
		id, err := d.rawID()
		if err != nil {
			return err
		}
		i, found := slices.BinarySearchFunc(pending, id, comparePending)
		if _, taken := g.FindPending(id); !found || taken {
			return d.corrupt("NACKed entry %s is not pending, or has a consumer", id)
		}
		if err := g.Nack(id, pending[i].Count); err != nil {
			return err
		}
	}
	return nil
}

// idempotency reads the idempotency state. A stream that has never used it gets
// no limits of its own, like one from an older encoding.
func (d *decoder) idempotency(s *object.Stream) error {
	duration, err := d.number()
	if err != nil {
		return err
	}
	size, err := d.number()
	if err != nil {
		return err
	}
	if duration < 1 || duration > object.MaxIdmpDuration || size < 1 || size > object.MaxIdmpSize {
		return d.corrupt("invalid stream idempotency limits: %d seconds, %d records", duration, size)
	}
	n, err := d.count(2)
	for i := 0; i < n && err == nil; i++ {
		err = d.producer(s)
	}
	var counts object.IdmpCounts
	if err == nil {
		counts.Added, err = d.number()
	}
	if err == nil {
		counts.Duplicates, err = d.number()
	}
	limits := object.IdmpLimits{Duration: int64(duration), MaxSize: int64(size)}
	if limits != object.DefaultIdmpLimits || s.Records() > 0 || counts != (object.IdmpCounts{}) {
		s.SetIdmpLimits(limits)
		s.SetIdmpCounts(counts)
	}
	return err
}

func (d *decoder) producer(s *object.Stream) error {
	pid, err := d.copied()
	if err != nil {
		return err
	}
	n, err := d.count(3)
	if err != nil {
		return err
	}
	for range n {
		iid, err := d.copied()
		if err != nil {
			return err
		}
		id, err := d.id()
		if err != nil {
			return err
		}
		if _, twice := s.FindRecord(pid, iid); twice || len(pid) == 0 || len(iid) == 0 {
			return d.corrupt("empty or duplicate idempotent ID %q of producer %q", cut(iid), cut(pid))
		}
		if err := s.PutRecord(pid, iid, id); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reader) skipIdempotency() error {
	if err := r.skipNumbers(2); err != nil {
		return err
	}
	records := func() error { return r.skipEach(3, r.skipString, r.skipNumber, r.skipNumber) }
	if err := r.skipEach(2, r.skipString, records); err != nil {
		return err
	}
	return r.skipNumbers(2)
}

// nacked writes the NACKed entries of a group.
func (w *Writer) nacked(g *object.StreamGroup) {
	w.length(uint64(g.Nacked()))
	g.EachNacked(func(p object.StreamPending) bool {
		w.rawID(p.ID)
		return !w.full()
	})
}

// nackedAsConsumer writes a consumer that owns the NACKed entries, for an
// encoding in which every pending entry needs one. Their delivery time is 0, so
// XAUTOCLAIM still takes them at once.
func (w *Writer) nackedAsConsumer(g *object.StreamGroup, k kind) {
	name := []byte("nacked")
	for _, taken := g.Consumer(name); taken; _, taken = g.Consumer(name) {
		name = append(name, '_')
	}
	w.string(name)
	w.millis(0)
	if k >= kindStream3 {
		w.millis(-1)
	}
	w.nacked(g)
}

func (w *Writer) idempotency(s *object.Stream) {
	limits, own := s.IdmpLimits()
	if !own {
		limits = object.DefaultIdmpLimits
	}
	w.length(uint64(limits.Duration))
	w.length(uint64(limits.MaxSize))
	w.length(uint64(s.Producers()))
	s.EachProducer(func(p *object.StreamProducer) bool {
		w.string(p.Name())
		w.length(uint64(p.Len()))
		p.EachRecord(func(iid []byte, id object.StreamID) bool {
			w.string(iid)
			w.id(id)
			return !w.full()
		})
		return !w.full()
	})
	if w.failed() {
		return
	}
	counts := s.IdmpCounts()
	w.length(counts.Added)
	w.length(counts.Duplicates)
}

// ReducedStreams is how many streams were written without their idempotency
// state and NACK marks, because the file's version has no encoding for them.
func (w *FileWriter) ReducedStreams() int { return w.w.reduced }
