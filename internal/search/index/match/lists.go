package match

import (
	"math/bits"
	"slices"
	"sync"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/index/segment"
)

// scratch is the memory that plans reuse.
type scratch struct {
	finder segment.Finder
	free   [][]uint32

	cursors      []*postings.Cursor
	usedCursors  int
	heads        [maxPlainLists]listHead
	table        [maxPlainTerms][tableRows]float64 // the frequency of each term in some documents
	room         postings.Room
	sharedCursor postings.Cursor

	scores      []float64
	lengths     []float64 // of the documents that are being scored
	frequencies []float64 // zero between uses
	window      *window   // nil until it is needed
}

var scratches = sync.Pool{New: func() any { return new(scratch) }}

// newList returns an empty list with room for n elements.
func (s *scratch) newList(n int) []uint32 {
	var list []uint32
	if last := len(s.free) - 1; last >= 0 {
		list, s.free = s.free[last][:0], s.free[:last]
	}
	return slices.Grow(list, n)
}

func (s *scratch) recycle(list []uint32) {
	if cap(list) > 0 && len(s.free) < 32 {
		s.free = append(s.free, list)
	}
}

// reserve makes room for scoring n documents.
func (s *scratch) reserve(n int) {
	if len(s.scores) < n {
		s.scores, s.lengths, s.frequencies = make([]float64, 2*n), make([]float64, 2*n), make([]float64, 2*n)
	}
}

func (s *scratch) copyOf(list []uint32) []uint32 { return append(s.newList(len(list)), list...) }

func (s *scratch) zeros(n int) []uint32 {
	list := s.newList(n)[:n]
	clear(list)
	return list
}

func (p *Plan) everyDoc() []uint32 {
	docs := p.newList(p.part.Docs)[:p.part.Docs]
	for i := range docs {
		docs[i] = uint32(i)
	}
	return docs
}

// intersect keeps the documents that other also has, in place.
func intersect(docs, other []uint32) []uint32 {
	kept, at := docs[:0], 0
	for _, doc := range docs {
		if at = postings.Search(other, at, doc); at == len(other) {
			break
		}
		if other[at] == doc {
			kept = append(kept, doc)
		}
	}
	return kept
}

// subtract removes a subset, in place.
func subtract(docs, subset []uint32) []uint32 {
	kept := docs[:0]
	for _, doc := range docs {
		if len(subset) > 0 && subset[0] == doc {
			subset = subset[1:]
		} else {
			kept = append(kept, doc)
		}
	}
	return kept
}

// appendUnion appends the elements of two sorted lists, each once.
func appendUnion(dst, short, long []uint32) []uint32 {
	if len(short) > len(long) {
		short, long = long, short
	}
	at := 0
	for _, doc := range short {
		for ; at < len(long) && long[at] < doc; at++ {
			dst = append(dst, long[at])
		}
		if at == len(long) || long[at] != doc {
			dst = append(dst, doc)
		}
	}
	return append(dst, long[at:]...)
}

// union collects lists of the current part. It merges them until a bitmap is cheaper.
type union struct {
	*Plan
	docs, bitmap []uint32
	copied       int
}

// add takes over a list.
func (u *union) add(docs []uint32) {
	u.spend(len(docs))
	u.copied += len(u.docs)
	switch {
	case u.bitmap != nil || len(docs) == 0:
		u.mark(docs)
	case len(u.docs) == 0:
		u.docs = docs
	case u.copied > u.part.Docs/32+len(docs):
		u.bitmap = u.zeros(u.part.Docs/32 + 1)
		u.mark(u.docs)
		u.mark(docs)
		u.docs = nil
	default:
		merged := appendUnion(u.newList(len(docs)+len(u.docs)), u.docs, docs)
		u.recycle(u.docs)
		u.recycle(docs)
		u.docs = merged
	}
}

func (u *union) addPostings(list postings.List) { u.add(list.AppendDocs(u.newList(0))) }

func (u *union) mark(docs []uint32) {
	for _, doc := range docs {
		u.bitmap[doc/32] |= 1 << (doc % 32)
	}
	u.recycle(docs)
}

func (u *union) finish() []uint32 {
	if u.bitmap == nil {
		return u.docs
	}
	docs := u.newList(0)
	for i, word := range u.bitmap {
		for ; word != 0; word &= word - 1 {
			docs = append(docs, uint32(32*i+bits.TrailingZeros32(word)))
		}
	}
	u.recycle(u.bitmap)
	return docs
}
