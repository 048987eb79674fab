package match

import (
	"math"

	"clusternode/internal/search/index/postings"
)

const (
	smallBatch = postings.BlockSize
	largeBatch = 1 << 14
)

// BatchSize returns how many documents to pass to Scores and Bound. With many terms, a bound rarely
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
	if len(p.scores) < len(docs) {
		p.scores, p.frequencies = make([]float64, 2*len(docs)), make([]float64, 2*len(docs))
	}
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

// Bound is at least the highest of the Scores of docs.
func (p *Plan) Bound(docs []uint32) float64 {
	if !p.options.Scorer.isStandard() || len(docs) != smallBatch {
		return math.Inf(1)
	}
	const roundingMargin = 1 + 1e-6
	bound := sumBounds(docs[0], docs[len(docs)-1], p.root) * p.part.MaxScore * roundingMargin
	if p.options.Scorer == BM25StdTanh {
		return math.Tanh(bound / p.options.TanhFactor)
	}
	return bound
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

func (t *term) addScores(docs []uint32, sums []float64, _ bool) {
	p := t.plan
	found, noFreqs := p.newList(0), p.corpus.Definition.NoFreqs
	for l := range t.current {
		cursor, weight := p.cursor(&t.current[l]), t.current[l].weight
		for i := 0; i < len(docs); {
			if doc := cursor.Seek(docs[i]); doc != docs[i] {
				i = advance(docs, i+1, doc)
				continue
			}
			frequency := uint32(1)
			if !noFreqs {
				frequency = cursor.Frequency()
			}
			p.frequencies[i] += weight * float64(frequency)
			found = append(found, uint32(i))
			i++
		}
	}
	for _, i := range found {
		if frequency := p.frequencies[i]; frequency > 0 {
			sums[i] += t.factor * p.relevance(frequency, docs[i])
			p.frequencies[i] = 0
		}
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
		at = advance(docs, at, doc)
		sums[at] += own[i]
	}
	p.recycle(matches)
}

func (c *conjunction) bound(first, last uint32) float64 { return sumBounds(first, last, c.children...) }
