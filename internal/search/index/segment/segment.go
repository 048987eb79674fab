package segment

import (
	"math"
	"sync/atomic"
	"unsafe"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/memory"
	"clusternode/slots"
)

// MaxDocs is the most documents in a segment. It bounds the temporary memory of a merge and of a query.
const MaxDocs = 1 << 19

// The integer columns.
const (
	slotColumn = iota
	digestColumn
	scoreColumn
	lengthColumn
	topFrequencyColumn
	intColumns
)

// Segment is an immutable set of documents. What its methods return is valid until it is released.
type Segment struct {
	*storage
	Docs     int
	MaxScore float64 // the highest document score, and at least 0
	Sizes    Sizes

	ints   [intColumns]intColumn
	keys   blobColumn
	values []blobColumn // by field; the schema may have gained more since

	fieldDigests blobColumn
	amended      *amendments // or nil

	buffer     *Buffer // nil if sealed
	dictionary dictionary
	table      table
}

// Sizes describes a segment, including its deleted documents.
type Sizes struct {
	Terms, Records, Positions                           int64
	PostingBytes, DocumentBytes, ValueBytes, TableBytes int64
}

// Bytes returns the memory of the segment.
func (s *Segment) Bytes() int64 {
	return s.Sizes.PostingBytes + s.Sizes.DocumentBytes + s.Sizes.ValueBytes + s.Sizes.TableBytes
}

// Sealed reports whether the segment is the result of a merge.
func (s *Segment) Sealed() bool { return s.buffer == nil }

// Key returns Row.Key.
func (s *Segment) Key(doc uint32) []byte { return s.keys.at(doc) }

// Slot returns Row.Slot.
func (s *Segment) Slot(doc uint32) slots.Slot { return slots.Slot(s.ints[slotColumn].at(doc)) }

// Digest returns Row.Digest.
func (s *Segment) Digest(doc uint32) uint64 {
	s, row := s.locate(doc)
	return s.ints[digestColumn].at(row)
}

// FieldDigests returns Row.FieldDigests.
func (s *Segment) FieldDigests(doc uint32) FieldDigests {
	s, row := s.locate(doc)
	return s.fieldDigests.at(row)
}

// Score returns Row.Score.
func (s *Segment) Score(doc uint32) float64 {
	s, row := s.locate(doc)
	return math.Float64frombits(s.ints[scoreColumn].at(row))
}

// Length returns the sum of the weights of a document's words, rounded up.
func (s *Segment) Length(doc uint32) uint64 { return s.ints[lengthColumn].at(doc) }

// Lengths stores the Length of each document in dst. It is faster, because its cache misses overlap.
func (s *Segment) Lengths(dst []float64, docs []uint32) {
	c := &s.ints[lengthColumn]
	data, width, mask, base := c.data, c.width, c.mask, c.base
	for i, doc := range docs {
		offset := uint(doc) * width
		dst[i] = float64(int64(le.Uint64(data[offset:offset+8])&mask + base))
	}
}

// TopFrequency returns the weighted frequency of a document's most frequent word, rounded up.
func (s *Segment) TopFrequency(doc uint32) uint64 { return s.ints[topFrequencyColumn].at(doc) }

// Value returns an element of Row.Values.
func (s *Segment) Value(field int, doc uint32) Value {
	if amended := s.amended.field(field); amended != nil {
		if row := amended.rows.get(doc); row != 0 {
			return s.amended.log.values[0].at(uint32(row - 1))
		}
	}
	if field >= len(s.values) {
		return nil
	}
	return s.values[field].at(doc)
}

// storage owns the memory of a sealed segment, or of a buffer and its snapshots.
type storage struct {
	references atomic.Int64
	allocator  memory.Allocator
	blocks     [][]byte
	charged    int64
	log        *storage // of the amendments, or nil

	counts   countCache
	occupied atomic.Pointer[occupancy]
}

func newStorage(allocator memory.Allocator) *storage {
	s := &storage{allocator: allocator}
	s.Retain()
	return s
}

// Retain adds a reference. The caller must already hold one.
func (s *storage) Retain() { s.references.Add(1) }

// Release drops a reference. The last one frees the memory.
func (s *storage) Release() {
	if s.references.Add(-1) > 0 {
		return
	}
	for _, block := range s.blocks {
		s.allocator.Free(block)
	}
	s.allocator.Charge(-s.charged)
	if s.log != nil {
		s.log.Release()
	}
}

// allocate returns n zero values of a type without pointers, with padding in their capacity. It adds
// their size to a counter.
func allocate[T any](s *storage, n int, counter *int64) ([]T, error) {
	size := int(unsafe.Sizeof(*new(T)))
	block, err := s.allocator.Alloc(n*size + max(size, postings.Padding))
	if err != nil {
		return nil, err
	}
	s.blocks = append(s.blocks, block)
	*counter += int64(len(block))
	return unsafe.Slice((*T)(unsafe.Pointer(&block[0])), len(block)/size)[:n], nil
}

func heapBytes[T any](s []T) int64 { return int64(cap(s)) * int64(unsafe.Sizeof(*new(T))) }

// push appends an element. It always doubles the capacity, which copies far less than append does.
func push[T any](s []T, element T) []T {
	if len(s) == cap(s) {
		s = append(make([]T, 0, max(8, 2*len(s))), s...)
	}
	return append(s, element)
}
