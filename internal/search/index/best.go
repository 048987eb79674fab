package index

import (
	"math"
	"slices"
	"unsafe"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/index/segment"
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

	hold func(bytes int) error // Request.HoldHits
	err  error                 // of hold
}

// hitBytes is the memory of a candidate and of its Hit, without their strings.
const hitBytes = int(unsafe.Sizeof(candidate{}) + unsafe.Sizeof(Hit{}))

// admits reports whether there is room for more bytes.
func (b *best) admits(bytes int) bool {
	if b.hold != nil && b.err == nil {
		b.err = b.hold(bytes)
	}
	return b.err == nil
}

func newBest(corpus *match.Corpus, sort Sort, limit int) best {
	return best{corpus: corpus, sort: sort, limit: limit, heap: make([]candidate, 0, min(limit, 16))}
}

func (b *best) before(x, y *candidate) bool {
	if order := b.sort.compare(x.score, y.score, &x.sortKey, &y.sortKey); order != 0 {
		return order < 0
	}
	return b.sort.breakTie(b.corpus.CompareKeys(x.Address, y.Address)) < 0
}

func (b *best) offer(c *candidate) {
	if len(b.heap) < b.limit {
		if !b.admits(hitBytes + len(b.corpus.Parts[c.Part].Key(c.Doc)) + len(c.sortKey.Text)) {
			return
		}
		at := len(b.heap)
		b.heap = append(b.heap, *c)
		for ; at > 0 && b.before(&b.heap[(at-1)/2], c); at = (at - 1) / 2 {
			b.heap[at] = b.heap[(at-1)/2]
		}
		b.heap[at] = *c
	} else if b.before(c, &b.heap[0]) {
		b.replaceRoot(c)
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

// ranking is a match.Collector in front of best. Ties are common and comparing keys misses the cache, so it
// holds candidates back until most of them have been outscored.
type ranking struct {
	best    *best
	part    int       // of the documents that Collect gets
	scores  []float64 // a heap of the highest, with the lowest of them at the root
	pending []scored
}

type scored struct {
	segment.Address
	score float64
}

func (r *ranking) MinScore() float64 {
	if r.best.err != nil {
		return math.MaxFloat64
	}
	if len(r.scores) < r.best.limit {
		return math.Inf(-1)
	}
	return r.scores[0]
}

func (r *ranking) Collect(doc uint32, score float64) {
	if len(r.scores) < r.best.limit {
		if r.scores = append(r.scores, score); len(r.scores) == r.best.limit {
			slices.Sort(r.scores) // a sorted list is a heap
		}
	} else if score > r.scores[0] {
		r.replaceLowest(score)
	}
	if len(r.pending) == cap(r.pending) {
		if r.dropOutscored(); len(r.pending) > cap(r.pending)*3/4 {
			r.flush()
		}
	}
	r.pending = append(r.pending, scored{segment.Address{Part: r.part, Doc: doc}, score})
}

func newRanking(b *best) *ranking {
	return &ranking{best: b, scores: make([]float64, 0, cap(b.heap)), pending: make([]scored, 0, 64)}
}

func (r *ranking) replaceLowest(score float64) {
	heap, at := r.scores, 0
	for child := 1; child < len(heap); child = 2*at + 1 {
		if child+1 < len(heap) && heap[child+1] < heap[child] {
			child++
		}
		if score <= heap[child] {
			break
		}
		heap[at] = heap[child]
		at = child
	}
	heap[at] = score
}

func (r *ranking) dropOutscored() {
	least := r.MinScore()
	r.pending = slices.DeleteFunc(r.pending, func(s scored) bool { return s.score < least })
}

// flush passes the pending candidates to best.
func (r *ranking) flush() {
	r.dropOutscored()
	for _, s := range r.pending {
		r.best.offer(&candidate{Neighbor: match.Neighbor{Address: s.Address}, score: s.score})
	}
	r.pending = r.pending[:0]
}
