package match

import (
	"clusternode/internal/search/index/postings"
)

const (
	smallBatch = postings.BlockSize
	largeBatch = 1 << 14
)

// BatchSize returns how many documents to pass to Scores. With many terms, a bound rarely
// excludes a batch, and visiting each term for each batch would cost more than the scoring.
func (p *Plan) BatchSize() int {
	if len(p.scored) > 8 {
		return largeBatch
	}
	return smallBatch
}

// A ranker is a matcher that contributes to scores. Contributions are never negative, and are added in
// the order of the query, so that rounding does not depend on the segment.
type ranker interface {
	// addScores adds to the sums of the documents that match.
	addScores(docs []uint32, sums []float64, allMatch bool)
	// bound is at least what BM25STD adds for any document from first to last.
	bound(first, last uint32) float64
}

// Scores returns the scores of sorted matches. They are valid until the next call.
func (p *Plan) Scores(docs []uint32) []float64 {
	p.reserve(len(docs))
	scores := p.scores[:len(docs)]
	clear(scores)
	if p.options.Scorer != DocScore {
		p.addScores(docs, scores, true, p.root)
	}
	for i, doc := range docs {
		scores[i] = p.finalScore(scores[i], doc)
	}
	return scores
}

func (p *Plan) addScores(docs []uint32, sums []float64, allMatch bool, matchers ...matcher) {
	for _, m := range matchers {
		if r, ok := m.(ranker); ok && p.spend(len(docs)) {
			r.addScores(docs, sums, allMatch)
		}
	}
}

func sumBounds(first, last uint32, matchers ...matcher) (sum float64) {
	for _, m := range matchers {
		if r, ok := m.(ranker); ok {
			sum += r.bound(first, last)
		}
	}
	return sum
}

// addFrequencies adds the weighted frequency in each document. It returns the indexes of those that have
// the term, some of them repeatedly.
func (t *term) addFrequencies(docs []uint32, frequencies []float64) []uint32 {
	p := t.plan
	found := p.newList(0)
	for l := range t.current {
		cursor, weight := p.cursor(&t.current[l]), t.current[l].weight
		for i := 0; i < len(docs); {
			hits, next := cursor.Join(docs, i, &p.room)
			for _, hit := range hits {
				frequencies[hit.Index] += weight * float64(min(cursor.FrequencyOf(hit), p.maxFrequency))
				found = append(found, hit.Index)
			}
			i = next
		}
	}
	return found
}

func (t *term) addScores(docs []uint32, sums []float64, _ bool) {
	p := t.plan
	found := t.addFrequencies(docs, p.frequencies)
	for _, i := range found { // a loop of its own, so that the cache misses overlap
		p.lengths[i] = float64(int64(p.part.Length(docs[i])))
	}
	for _, i := range found {
		sums[i] += float64(t.factor * p.relevance(p.frequencies[i], p.lengths[i]))
		p.frequencies[i] = 0
	}
	p.recycle(found)
}

func (t *term) bound(first, last uint32) float64 {
	var frequency, density float64
	for l := range t.current {
		list := &t.current[l]
		impact, ok := list.Impact(first, last)
		if !ok {
			cursor := t.plan.cursor(list)
			for doc := cursor.Seek(first); doc <= last; doc = cursor.Next() {
				impact.Include(cursor.Frequency(), t.plan.part.Length(doc))
			}
		}
		frequency += list.weight * float64(impact.Frequency)
		density += list.weight * float64(impact.Density)
	}
	return t.factor * t.plan.relevanceBound(frequency, density)
}

func (e *everything) addScores(_ []uint32, sums []float64, _ bool) {
	for i := range sums {
		sums[i] += e.weight
	}
}

func (e *everything) bound(_, _ uint32) float64 { return e.weight }

func (o *optional) addScores(docs []uint32, sums []float64, _ bool) {
	o.plan.addScores(docs, sums, false, o.child)
}

func (o *optional) bound(first, last uint32) float64 { return sumBounds(first, last, o.child) }

func (d *disjunction) addScores(docs []uint32, sums []float64, _ bool) {
	if d.plan.options.Scorer != DisMax {
		d.plan.addScores(docs, sums, false, d.children...)
		return
	}
	best, own := make([]float64, len(docs)), make([]float64, len(docs))
	for _, child := range d.children {
		clear(own)
		d.plan.addScores(docs, own, false, child)
		for i := range best {
			best[i] = max(best[i], own[i])
		}
	}
	for i := range best {
		sums[i] += best[i]
	}
}

func (d *disjunction) bound(first, last uint32) float64 { return sumBounds(first, last, d.children...) }

func (c *conjunction) addScores(docs []uint32, sums []float64, allMatch bool) {
	p := c.plan
	if allMatch {
		p.addScores(docs, sums, true, c.children...)
		return
	}
	matches := c.keep(p.copyOf(docs))
	own := make([]float64, len(matches))
	p.addScores(matches, own, true, c.children...)
	at := 0
	for i, doc := range matches {
		at = postings.Search(docs, at, doc)
		sums[at] += own[i]
	}
	p.recycle(matches)
}

func (c *conjunction) bound(first, last uint32) float64 { return sumBounds(first, last, c.children...) }
