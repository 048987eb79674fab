package cuckoo

import (
	"bytes"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/encoding/hll"
)

// filter has the sub-filters in a row. Any data after them is zero. A method that fails has changed nothing.
type filter struct{ sketch.Store }

func view(v datatype.Value) (f filter) {
	f.View(v, headSize)
	return f
}

func (f *filter) header() header { return f.Head }

// empty is the content of a free slot.
const empty = 0

// probe is a fingerprint and the hash of one of its buckets.
type probe struct {
	hash        uint64
	fingerprint byte
}

func probeOf(item []byte) probe {
	hash := hll.Murmur64A(item, 0)
	return probe{hash, byte(hash%255 + 1)}
}

// other is the hash of the other bucket.
func (p probe) other() uint64 { return p.hash ^ uint64(p.fingerprint)*0x5bd1e995 }

// inBucket returns the offset of the first slot with some content, or -1.
func (f *filter) inBucket(s sub, hash uint64, content byte) int {
	at := s.bucket(hash)
	for end := at + s.bucketSize; at < end; {
		slots := f.At(at)
		for _, slot := range slots[:min(len(slots), end-at)] {
			if slot == content {
				return at
			}
			at++
		}
	}
	return -1
}

// inSub is inBucket for both buckets.
func (f *filter) inSub(s sub, p probe, content byte) int {
	if at := f.inBucket(s, p.hash, content); at >= 0 {
		return at
	}
	return f.inBucket(s, p.other(), content)
}

// find is inSub for all sub-filters, from the last to the first.
func (f *filter) find(p probe, content byte) int {
	h := f.header()
	for s := h.last(); ; s = h.before(s) {
		if at := f.inSub(s, p, content); at >= 0 || s.start == 0 {
			return at
		}
	}
}

func (f *filter) has(p probe) bool { return f.find(p, p.fingerprint) >= 0 }

// count counts a bucket twice if it is both buckets of the item, as Redis does.
func (f *filter) count(p probe) (n int) {
	h := f.header()
	for i, s := 0, h.first(); i < h.filters(); i, s = i+1, h.after(s) {
		for _, hash := range [...]uint64{p.hash, p.other()} {
			n += bytes.Count(f.Bytes(s.bucket(hash), s.bucketSize), []byte{p.fingerprint})
		}
	}
	return n
}

func (f *filter) set(at int, content byte) error {
	err := f.Own(at, 1)
	if err == nil {
		f.At(at)[0] = content
	}
	return err
}

func (f *filter) swap(at int, content byte) (old byte) {
	slot := f.At(at)
	old, slot[0] = slot[0], content
	return old
}

// insert reports false if the filter has no room.
func (f *filter) insert(p probe) (ok bool, err error) {
	if at := f.find(p, empty); at >= 0 {
		err = f.set(at, p.fingerprint)
		ok = err == nil
	} else {
		ok, err = f.displace(p)
	}
	if h := f.header(); ok {
		h.setItems(h.items() + 1)
	}
	return ok, err
}

// displace makes room in the last sub-filter by moving a chain of fingerprints to their other buckets.
func (f *filter) displace(p probe) (ok bool, err error) {
	h := f.header()
	s, moves := h.last(), 0
	for moves < h.iterations() && err == nil {
		victim := s.bucket(p.hash) + moves%s.bucketSize
		if err = f.Own(victim, 1); err != nil {
			break
		}
		p.fingerprint = f.swap(victim, p.fingerprint)
		p.hash = p.other()
		moves++
		if at := f.inBucket(s, p.hash, empty); at >= 0 {
			if err = f.set(at, p.fingerprint); err == nil {
				return true, nil
			}
		}
	}
	for moves--; moves >= 0; moves-- { // undo the chain
		p.hash = p.other()
		p.fingerprint = f.swap(s.bucket(p.hash)+moves%s.bucketSize, p.fingerprint)
	}
	return false, err
}

// expand appends a sub-filter that has one item.
func (f *filter) expand(b datatype.Body, s sub, p probe) error {
	if err := f.Grow(b, s.end()); err != nil {
		return err
	}
	if err := f.set(s.bucket(p.hash), p.fingerprint); err != nil {
		return err
	}
	h := f.header()
	h.setFilters(h.filters() + 1)
	h.setItems(h.items() + 1)
	return nil
}

// compactsNext reports whether the next deletion starts a compaction.
func (h header) compactsNext() bool {
	return h.filters() > 1 && float64(h.deletions()+1) > float64(h.items()-1)*0.1
}

// remove frees a slot.
func (f *filter) remove(b datatype.Body, at int) error {
	h := f.header()
	compacts := h.compactsNext()
	if compacts {
		if err := f.Own(0, h.size()); err != nil {
			return err
		}
	}
	if err := f.set(at, empty); err != nil {
		return err
	}
	h.setItems(h.items() - 1)
	h.setDeletions(h.deletions() + 1)
	if compacts {
		f.compact(b, false)
	}
	return nil
}

// compact moves fingerprints to earlier sub-filters, and drops empty sub-filters from the end. Without all, it stops
// after the first one that it cannot empty. All data must be owned.
func (f *filter) compact(b datatype.Body, all bool) {
	h := f.header()
	isLast := true
	for s := h.last(); s.start > 0 && (all || isLast); s = h.before(s) {
		if isLast = f.drain(s) && isLast; isLast {
			h.setFilters(h.filters() - 1)
		}
	}
	h.setDeletions(0)
	f.Shrink(b, h.size())
}

// drain reports whether it has moved all fingerprints of a sub-filter.
func (f *filter) drain(from sub) (emptied bool) {
	h := f.header()
	emptied = true
	for i := range from.size() {
		slot := &f.At(from.start + i)[0]
		for s := h.first(); *slot != empty && s.start < from.start; s = h.after(s) {
			if at := f.inSub(s, probe{uint64(i / from.bucketSize), *slot}, empty); at >= 0 {
				*slot = f.swap(at, *slot)
			}
		}
		emptied = emptied && *slot == empty
	}
	return emptied
}
