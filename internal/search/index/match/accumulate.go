package match

import (
	"math/bits"

	"clusternode/internal/search/index/postings"
)

const (
	// manyTerms is the size of a union above which one sum per document is cheaper than joining the terms.
	manyTerms = 32
	// windowDocs is the number of documents whose sums fit into the processor's cache.
	windowDocs = 1 << 14
)

// window has the sums of a range of documents, by their number modulo windowDocs. It is zero between uses.
type window struct {
	sums, frequencies [windowDocs]float64
	seen              [windowDocs / 64]uint64
}

// listProgress is the unread rest of a posting list.
type listProgress struct {
	list  *postingList
	block int
	at    int    // in the block
	next  uint32 // no unread document is lower
}

// termProgress has the lists of one term.
type termProgress struct {
	factor float64
	lists  []listProgress
}

// topOfManyTerms is Top for a union of terms. It reads each posting once, and adds the terms in the
// order of the query, as Scores does.
func (p *Plan) topOfManyTerms(c Collector) (total int) {
	if p.window == nil {
		p.window = new(window)
	}
	p.reserve(postings.BlockSize)
	terms := startTerms(p.scored)
	for start := uint32(0); int(start) < p.part.Docs && p.spend(len(terms)); start += windowDocs {
		for i := range terms {
			if t := &terms[i]; len(t.lists) > 1 {
				p.accumulateLists(t, start+windowDocs)
			} else if t.lists[0].next < start+windowDocs {
				p.accumulateList(t, start+windowDocs)
			}
		}
		total += p.collectWindow(start, c)
	}
	return total
}

func startTerms(terms []*term) []termProgress {
	progress, lists := make([]termProgress, 0, len(terms)), make([]listProgress, 0, len(terms))
	for _, t := range terms {
		first := len(lists)
		for i := range t.current {
			lists = append(lists, listProgress{list: &t.current[i]})
		}
		if len(lists) > first {
			progress = append(progress, termProgress{t.factor, lists[first:]})
		}
	}
	return progress
}

// readBelow consumes the next postings of a list that are below end, and returns them like Cursor.Block.
func (p *Plan) readBelow(l *listProgress, end uint32) (docs, starts []uint32) {
	docs, starts = p.cursor(l.list).Block(l.block)
	from, to := l.at, len(docs)
	if docs[to-1] >= end {
		to = postings.Search(docs, from, end)
		l.at, l.next = to, docs[to]
	} else if l.block+1 < l.list.Blocks() {
		l.block, l.at = l.block+1, 0
	} else {
		l.next = postings.End
	}
	p.spend(to - from)
	return docs[from:to], starts[from:]
}

func (p *Plan) accumulateList(t *termProgress, end uint32) {
	w, l := p.window, &t.lists[0]
	for l.next < end {
		docs, starts := p.readBelow(l, end)
		p.part.Lengths(p.lengths, docs)
		for i, doc := range docs {
			frequency := l.list.weight * float64(min(starts[i+1]-starts[i], p.maxFrequency))
			w.add(doc, float64(t.factor*p.relevance(frequency, p.lengths[i])))
		}
	}
}

// accumulateLists adds a term whose frequency is a sum over several forms or fields.
func (p *Plan) accumulateLists(t *termProgress, end uint32) {
	w, found := p.window, p.newList(0)
	for n := range t.lists {
		for l := &t.lists[n]; l.next < end; {
			docs, starts := p.readBelow(l, end)
			for i, doc := range docs {
				w.frequencies[doc%windowDocs] += l.list.weight * float64(min(starts[i+1]-starts[i], p.maxFrequency))
			}
			found = append(found, docs...)
		}
	}
	for _, doc := range found { // a repeated document adds 0
		w.add(doc, float64(t.factor*p.relevance(w.frequencies[doc%windowDocs], float64(p.part.Length(doc)))))
		w.frequencies[doc%windowDocs] = 0
	}
	p.recycle(found)
}

func (w *window) add(doc uint32, score float64) {
	w.sums[doc%windowDocs] += score
	w.seen[doc%windowDocs/64] |= 1 << (doc % 64)
}

// collectWindow empties the window, and returns the number of its live matches.
func (p *Plan) collectWindow(start uint32, c Collector) (total int) {
	w, least := p.window, p.minSum(c)
	for i := range w.seen {
		for word := w.seen[i]; word != 0; word &= word - 1 {
			doc := start + uint32(64*i+bits.TrailingZeros64(word))
			sum := w.sums[doc%windowDocs]
			w.sums[doc%windowDocs] = 0
			if !p.part.IsLive(doc) {
				continue
			}
			total++
			if sum >= least && p.err == nil {
				c.Collect(doc, p.finalScore(sum, doc))
				least = p.minSum(c)
			}
		}
		w.seen[i] = 0
	}
	return total
}
