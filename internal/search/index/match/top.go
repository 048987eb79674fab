package match

import (
	"cmp"
	"math"
	"slices"

	"clusternode/internal/search/index/postings"
)

// roundingMargin keeps a bound above the scores, which are computed in another way.
const roundingMargin = 1 + 1e-6

// A Collector receives scored matches of the current part.
type Collector interface {
	// MinScore is the lowest score that is still of interest.
	MinScore() float64
	Collect(doc uint32, score float64)
}

// Top returns the number of matches, and passes at least those that reach MinScore to a collector.
func (p *Plan) Top(c Collector) int {
	if p.options.Scorer.isStandard() && isUnionOfTerms(p.root) {
		if len(p.scored) > manyTerms {
			return p.topOfManyTerms(c)
		}
		return p.topOfUnion(c)
	}
	if root, ok := p.root.(*conjunction); ok && p.options.Scorer.isStandard() && root.isPlain() {
		return root.top(c)
	}
	docs := p.Matches()
	p.collect(docs, c)
	return len(docs)
}

func isUnionOfTerms(m matcher) bool {
	if d, ok := m.(*disjunction); ok {
		return !slices.ContainsFunc(d.children, func(child matcher) bool { return !isUnionOfTerms(child) })
	}
	_, ok := m.(*term)
	return ok
}

// minSum is the lowest sum over the terms with which a document may be of interest.
func (p *Plan) minSum(c Collector) float64 {
	least := c.MinScore() / roundingMargin
	if least <= 0 || !p.options.Scorer.isStandard() {
		return 0
	}
	if p.options.Scorer == BM25StdTanh {
		least = math.Atanh(least) * p.options.TanhFactor
	}
	return least / p.part.MaxScore
}

// collect scores the batches of matches whose bound is high enough.
func (p *Plan) collect(docs []uint32, c Collector) {
	for batch := range slices.Chunk(docs, p.BatchSize()) {
		if least := p.minSum(c); least > 0 && len(batch) == smallBatch && sumBounds(batch[0], batch[smallBatch-1], p.root) < least {
			continue
		}
		scores, least := p.Scores(batch), c.MinScore()
		if !p.spend(len(batch)) {
			return
		}
		for i, score := range scores {
			if score >= least {
				c.Collect(batch[i], score)
				least = c.MinScore()
			}
		}
	}
}

// overlap describes the live documents of some posting lists.
type overlap struct {
	total  int
	shared []uint32 // those in more than one list
}

func (p *Plan) findOverlap(terms ...*term) (o overlap) {
	lists := 0
	for _, t := range terms {
		lists += len(t.current)
	}
	var seen []uint32
	if lists > 1 {
		seen = p.zeros(p.part.Docs/32 + 1)
	}
	shared := union{Plan: p}
	for _, t := range terms {
		for i := 0; i < len(t.current) && p.spend(t.current[i].Count); i++ {
			if lists == 1 && p.part.Live() == p.part.Docs {
				return overlap{total: t.current[i].Count}
			}
			docs := p.part.KeepLive(t.current[i].AppendDocs(p.newList(0)))
			repeated := docs[:0]
			if lists > 1 {
				repeated = keepSeen(docs, seen)
			}
			o.total += len(docs) - len(repeated)
			shared.add(repeated)
		}
	}
	o.shared = shared.finish()
	p.recycle(seen)
	return o
}

// keepSeen adds documents to a bitmap, and keeps those that it already had, in place.
func keepSeen(docs, seen []uint32) []uint32 {
	n := uint32(0)
	for _, doc := range docs {
		word := seen[doc/32]
		seen[doc/32] = word | 1<<(doc%32)
		docs[n] = doc
		n += word >> (doc % 32) & 1
	}
	return docs[:n]
}

// topOfUnion avoids merging the lists. Most documents are in only one, which alone gives their score, and
// whose impacts are tight bounds.
func (p *Plan) topOfUnion(c Collector) int {
	var o overlap
	if p.overlaps != nil {
		o, p.overlaps[p.partNumber] = p.overlaps[p.partNumber], overlap{}
	}
	if o.total == 0 {
		o = p.findOverlap(p.scored...)
	}
	slices.SortFunc(p.scored, func(a, b *term) int { return cmp.Compare(b.factor, a.factor) })
	p.collectShared(p.copyOf(o.shared), c)
	for _, t := range p.scored {
		for i := range t.current {
			t.collectUnshared(&t.current[i], o.shared, c)
		}
	}
	p.recycle(o.shared)
	return o.total
}

// collectShared starts with the documents of the rarest terms, and stops when the others cannot add up to
// enough, as the MaxScore algorithm does. It takes over the list.
func (p *Plan) collectShared(docs []uint32, c Collector) {
	defer p.recycle(docs)
	for terms := p.scored; len(terms) > 1 && len(docs) > smallBatch; terms = terms[1:] {
		own := terms[0].keep(p.copyOf(docs))
		p.collect(own, c)
		docs = subtract(docs, own)
		p.recycle(own)
		var rest float64
		for _, t := range terms[1:] {
			rest += t.factor * (saturation + 1)
		}
		if rest < p.minSum(c) {
			return
		}
	}
	p.collect(docs, c)
}

func (t *term) collectUnshared(list *postingList, shared []uint32, c Collector) {
	p, part := t.plan, t.plan.part
	p.reserve(postings.BlockSize)
	cursor, needed := p.cursor(list), p.needFor(p.minSum(c), t.factor, list.weight)
	for block := 0; block < list.Blocks() && p.spend(postings.BlockSize); block++ {
		if impact, ok := list.BlockImpact(block); ok && !needed.metBy(impact.Frequency, float64(impact.Frequency)/float64(impact.Density)) {
			continue
		}
		docs, sums := cursor.Block(block)
		part.Lengths(p.lengths, docs)
		for i, doc := range docs {
			frequency := sums[i+1] - sums[i]
			if !needed.metBy(frequency, p.lengths[i]) || !part.IsLive(doc) {
				continue
			}
			if shared = shared[postings.Search(shared, 0, doc):]; len(shared) > 0 && shared[0] == doc {
				continue
			}
			frequency = min(frequency, p.maxFrequency)
			c.Collect(doc, p.finalScore(t.factor*p.relevance(list.weight*float64(frequency), p.lengths[i]), doc))
			needed = p.needFor(p.minSum(c), t.factor, list.weight)
		}
	}
}
