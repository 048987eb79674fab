package match

import (
	"math"
	"slices"
)

const (
	maxPlainTerms = 8
	maxPlainLists = 128
	tableRows     = 512
)

// isPlain reports whether the children are a few terms, each of which has a positive frequency in its matches.
func (c *conjunction) isPlain() bool {
	lists := 0
	for _, child := range c.children {
		t, ok := child.(*term)
		if !ok || slices.ContainsFunc(t.current, func(list postingList) bool { return list.weight == 0 }) {
			return false
		}
		lists += len(t.current)
	}
	return len(c.children) <= maxPlainTerms && lists <= maxPlainLists
}

// top is Top for a plain conjunction. It notes frequencies in the plan's table while it matches, so that
// scores need no second pass over the long lists.
func (c *conjunction) top(collector Collector) (total int) {
	p := c.plan
	if c.rarestFirst[0].estimate == 0 {
		return 0
	}
	if c.needsPositions() {
		return c.topOfPhrase(collector)
	}
	candidates := p.part.KeepLive(c.rarestFirst[0].all())
	defer p.recycle(candidates)
	for docs := range slices.Chunk(candidates, tableRows) {
		if !p.spend(len(docs)) {
			break
		}
		docs = c.fillTable(docs)
		total += len(docs)
		c.collectTable(docs, collector)
	}
	return total
}

// fillTable keeps those matches of the rarest term that the others match too, in place.
func (c *conjunction) fillTable(docs []uint32) []uint32 {
	p := c.plan
	filled := make([][]float64, 0, maxPlainTerms)
	fill := func(child matcher) []float64 {
		column := p.table[slices.Index(c.children, child)][:len(docs)]
		clear(column)
		p.recycle(child.(*term).addFrequencies(docs, column))
		return column
	}
	for _, child := range c.rarestFirst[1:] {
		column := fill(child.matcher)
		docs = keepNonzero(docs, column)
		filled = append(filled, column)
		for _, other := range filled {
			keepNonzero(other, column)
		}
	}
	fill(c.rarestFirst[0].matcher)
	return docs
}

// keepNonzero keeps the values at whose index the frequency is not zero, in place.
func keepNonzero[T any](values []T, frequencies []float64) []T {
	n := uint64(0)
	for i, frequency := range frequencies {
		values[n] = values[i]
		n += -math.Float64bits(frequency) >> 63
	}
	return values[:n]
}

// collectTable scores the documents whose frequencies are in the table.
func (c *conjunction) collectTable(docs []uint32, collector Collector) {
	p := c.plan
	p.reserve(len(docs))
	p.part.Lengths(p.lengths, docs)
	sums := p.scores[:len(docs)]
	clear(sums)
	for n, child := range c.children {
		factor := child.(*term).factor
		for i, frequency := range p.table[n][:len(docs)] {
			sums[i] += float64(factor * p.relevance(frequency, p.lengths[i]))
		}
	}
	least := p.minSum(collector)
	for i, sum := range sums {
		if sum >= least && p.err == nil {
			collector.Collect(docs[i], p.finalScore(sum, docs[i]))
			least = p.minSum(collector)
		}
	}
}
