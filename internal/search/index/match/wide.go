package match

import (
	"math/bits"
	"slices"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/index/segment"
)

// Variables, so that tests need few documents.
var (
	// MaxScoredWords is the most words of a pattern that are scored one by one, on all shards together.
	MaxScoredWords = 10_000
	// MaxListedWords is the most words whose lists are kept for a pattern that needs no score.
	MaxListedWords = 256
	// MaxOccurrences is how many positions a wide pattern reads in one pass over the dictionary.
	MaxOccurrences = 1 << 18
)

// wideLists is the memory of a wide pattern's bitmap, in posting lists of a plan.
const wideLists = segment.MaxDocs / 8 / listBytes

// widePattern matches a pattern with too many words to keep their lists. Its memory does not depend on
// their number. It reads a part's dictionary only when it is asked about a document of that part.
// All matches have the same score, because statistics would have to list the words.
type widePattern struct {
	plan   *Plan
	scan   termScan
	weight float64

	bitmap []uint32 // the matches in the current part, or nil if they have not been read
	// occurrences has the sorted documents and positions of the documents from first to below end.
	occurrences []uint64
	first, end  uint32
}

func (p *Plan) newWidePattern(scan termScan, weight float64) *widePattern {
	p.holdLists(wideLists)
	return &widePattern{plan: p, scan: scan, weight: weight}
}

func (w *widePattern) bind() int {
	w.bitmap, w.first, w.end = nil, 0, 0
	return w.plan.part.Docs
}

func (w *widePattern) matches() []uint32 {
	if w.bitmap != nil {
		return w.bitmap
	}
	p := w.plan
	w.bitmap = make([]uint32, p.part.Docs/32+1) // a recycled list may be far larger
	u := union{Plan: p, bitmap: w.bitmap}
	w.scan(p.part.Segment, func(t *segment.Term) bool {
		u.addPostings(t.List())
		return p.err == nil
	})
	return w.bitmap
}

func (w *widePattern) has(doc uint32) bool { return w.matches()[doc/32]>>(doc%32)&1 != 0 }

func (w *widePattern) all() []uint32 {
	docs := w.plan.newList(0)
	for i, word := range w.matches() {
		for ; word != 0; word &= word - 1 {
			docs = append(docs, uint32(32*i+bits.TrailingZeros32(word)))
		}
	}
	return docs
}

func (w *widePattern) keep(docs []uint32) []uint32 {
	return slices.DeleteFunc(docs, func(doc uint32) bool { return !w.has(doc) })
}

func (w *widePattern) addScores(docs []uint32, sums []float64, _ bool) {
	for i, doc := range docs {
		if w.has(doc) {
			sums[i] += w.weight
		}
	}
}

func (w *widePattern) bound(_, _ uint32) float64 { return w.weight }

// wideWords is a widePattern in TEXT fields, whose matches have positions.
type wideWords struct{ *widePattern }

func (w wideWords) locate(dst []uint32, doc uint32) ([]uint32, bool) {
	if !w.has(doc) {
		return dst, false
	}
	if doc < w.first || doc >= w.end {
		w.readOccurrences(doc)
	}
	at, _ := slices.BinarySearch(w.occurrences, uint64(doc)<<32)
	for ; at < len(w.occurrences) && uint32(w.occurrences[at]>>32) == doc; at++ {
		dst = append(dst, uint32(w.occurrences[at]))
	}
	if len(dst) > maxPositions {
		w.plan.fail(errTooManyPositions)
	}
	return dst, true
}

// readOccurrences reads the positions in a document, and in as many of the following ones as fit.
func (w wideWords) readOccurrences(first uint32) {
	p, before := w.plan, cap(w.occurrences)
	w.occurrences, w.first, w.end = w.occurrences[:0], first, postings.End
	cursor, positions, limit := &p.sharedCursor, p.newList(0), 2*MaxOccurrences
	w.scan(p.part.Segment, func(t *segment.Term) bool {
		cursor.Reset(t.List())
		for doc := cursor.Seek(first); doc < w.end && p.spend(1); doc = cursor.Next() {
			positions = cursor.AppendPositions(positions[:0])
			for _, position := range positions {
				w.occurrences = append(w.occurrences, uint64(doc)<<32|uint64(position))
			}
			if len(w.occurrences) > limit {
				w.narrow()
				limit = max(limit, 2*len(w.occurrences)) // the first document alone may exceed it
			}
		}
		return p.err == nil
	})
	p.recycle(positions)
	slices.Sort(w.occurrences)
	p.holdLists((cap(w.occurrences) - before) * 8 / listBytes)
}

// narrow drops the last documents, so that about MaxOccurrences remain.
func (w wideWords) narrow() {
	slices.Sort(w.occurrences)
	w.end = max(w.first+1, uint32(w.occurrences[MaxOccurrences]>>32))
	kept, _ := slices.BinarySearch(w.occurrences, uint64(w.end)<<32)
	w.occurrences = w.occurrences[:kept]
}
