package index

import (
	"math"

	"clusternode/internal/search/index/match"
)

// candidate is a match that has not yet become a Hit.
type candidate struct {
	match.Neighbor
	score   float64
	sortKey Scalar
}

// best keeps the first candidates of an order.
type best struct {
	corpus *match.Corpus
	sort   Sort
	limit  int
	heap   []candidate // the last of them is at the root
	// minScore is the lowest score that can still be among them.
	minScore float64
}

func newBest(corpus *match.Corpus, sort Sort, limit int) best {
	return best{corpus: corpus, sort: sort, limit: limit, heap: make([]candidate, 0, min(limit, 16)), minScore: math.Inf(-1)}
}

func (b *best) before(x, y *candidate) bool {
	if order := b.sort.compare(x.score, y.score, &x.sortKey, &y.sortKey); order != 0 {
		return order < 0
	}
	return b.sort.breakTie(b.corpus.CompareKeys(x.Address, y.Address)) < 0
}

func (b *best) offer(c *candidate) {
	if len(b.heap) < b.limit {
		at := len(b.heap)
		b.heap = append(b.heap, *c)
		for ; at > 0 && b.before(&b.heap[(at-1)/2], c); at = (at - 1) / 2 {
			b.heap[at] = b.heap[(at-1)/2]
		}
		b.heap[at] = *c
	} else if b.before(c, &b.heap[0]) {
		b.replaceRoot(c)
	}
	if len(b.heap) == b.limit && b.sort.By == ByScore {
		b.minScore = b.heap[0].score
	}
}

func (b *best) replaceRoot(c *candidate) {
	at := 0
	for child := 1; child < len(b.heap); child = 2*at + 1 {
		if child+1 < len(b.heap) && b.before(&b.heap[child], &b.heap[child+1]) {
			child++
		}
		if !b.before(c, &b.heap[child]) {
			break
		}
		b.heap[at] = b.heap[child]
		at = child
	}
	b.heap[at] = *c
}

// pop removes the last candidate of the order.
func (b *best) pop() candidate {
	root, leaf := b.heap[0], b.heap[len(b.heap)-1]
	if b.heap = b.heap[:len(b.heap)-1]; len(b.heap) > 0 {
		b.replaceRoot(&leaf)
	}
	return root
}
