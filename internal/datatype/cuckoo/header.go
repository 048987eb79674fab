package cuckoo

import (
	"encoding/binary"
	"math"

	"clusternode/internal/datatype/sketch"
)

// The limits are those of Redis.
const (
	maxCapacity   = 1 << 30
	maxBucketSize = 255
	maxIterations = math.MaxUint16
	maxExpansion  = 32768
	maxFilters    = math.MaxUint16
)

// header is the head of the store and the first chunk of CF.SCANDUMP. It is, in little-endian order:
//
//	items 8 | buckets of the first sub-filter 8 | deletions 8 | sub-filters 8 | bucket size 2 | iterations 2 | expansion 2
type header []byte

const headSize = 38

var le = binary.LittleEndian

func newHeader(buckets, bucketSize, iterations, expansion int) header {
	h := make(header, headSize)
	le.PutUint64(h[8:], uint64(buckets))
	h.setFilters(1)
	le.PutUint16(h[32:], uint16(bucketSize))
	le.PutUint16(h[34:], uint16(iterations))
	le.PutUint16(h[36:], uint16(expansion))
	return h
}

func (h header) items() uint64     { return le.Uint64(h) }
func (h header) buckets() int      { return int(le.Uint64(h[8:])) }
func (h header) deletions() uint64 { return le.Uint64(h[16:]) }
func (h header) filters() int      { return int(le.Uint64(h[24:])) }
func (h header) bucketSize() int   { return int(le.Uint16(h[32:])) }
func (h header) iterations() int   { return int(le.Uint16(h[34:])) }
func (h header) expansion() int    { return int(le.Uint16(h[36:])) }

func (h header) setItems(n uint64)     { le.PutUint64(h, n) }
func (h header) setDeletions(n uint64) { le.PutUint64(h[16:], n) }
func (h header) setFilters(n int)      { le.PutUint64(h[24:], uint64(n)) }

// sub locates a sub-filter in the data.
type sub struct{ start, buckets, bucketSize int }

func (s sub) size() int { return s.buckets * s.bucketSize }
func (s sub) end() int  { return s.start + s.size() }

// bucket returns the offset of the bucket for a hash.
func (s sub) bucket(hash uint64) int { return s.start + int(hash&uint64(s.buckets-1))*s.bucketSize }

func (h header) first() sub      { return sub{0, h.buckets(), h.bucketSize()} }
func (h header) after(s sub) sub { return sub{s.end(), s.buckets * h.expansion(), s.bucketSize} }

// before must not be called for the first sub-filter.
func (h header) before(s sub) sub {
	s.buckets /= h.expansion()
	s.start -= s.size()
	return s
}

func (h header) last() sub {
	s := h.first()
	for range h.filters() - 1 {
		s = h.after(s)
	}
	return s
}

func (h header) size() int { return h.last().end() }

// fitsAfter reports whether the sub-filter after s is within the size limit.
func (h header) fitsAfter(s sub) bool {
	return sketch.Size(s.size(), h.expansion()) <= sketch.MaxSize-s.end()
}

// valid checks a header that comes from outside.
func (h header) valid() bool {
	switch {
	case len(h) != headSize,
		h.filters() < 1 || h.filters() > maxFilters,
		h.bucketSize() < 1 || h.bucketSize() > maxBucketSize,
		h.iterations() < 1,
		!isPowerOfTwo(h.buckets()) || sketch.Size(h.buckets(), h.bucketSize()) > sketch.MaxSize:
		return false
	case h.expansion() == 0:
		return h.filters() == 1
	}
	s := h.first()
	for range h.filters() - 1 {
		if !h.fitsAfter(s) {
			return false
		}
		s = h.after(s)
	}
	return isPowerOfTwo(h.expansion())
}

func isPowerOfTwo(n int) bool { return n > 0 && n&(n-1) == 0 }
