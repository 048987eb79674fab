package vectorset

import (
	"math"
	"slices"
	"sync"

	"clusternode/internal/encoding/vecmath"
)

// match is an element with its distance. Its order as an integer is that of the distances.
type match uint64

const noMatch = match(math.MaxUint64)

func newMatch(distance float32, e element) match {
	return match(math.Float32bits(distance))<<32 | match(e)
}

func (m match) element() element  { return element(m) }
func (m match) distance() float32 { return math.Float32frombits(uint32(m >> 32)) }

// heap has its largest match first.
type heap []match

func (h *heap) push(m match) {
	s := append(*h, m)
	i := len(s) - 1
	for ; i > 0 && s[(i-1)/2] < m; i = (i - 1) / 2 {
		s[i] = s[(i-1)/2]
	}
	s[i], *h = m, s
}

func (h heap) replaceFirst(m match) {
	i := 0
	for child := 1; child < len(h); child = 2*i + 1 {
		if child+1 < len(h) {
			var right int
			if h[child+1] > h[child] {
				right = 1
			}
			child += right
		}
		if h[child] <= m {
			break
		}
		h[i], i = h[child], child
	}
	h[i] = m
}

func (h *heap) pop() match {
	s, n := *h, len(*h)-1
	first := s[0]
	if *h = s[:n]; n > 0 {
		s[:n].replaceFirst(s[n])
	}
	return first
}

// searcher finds the elements of a set that are nearest to a query.
type searcher struct {
	*set
	query vector
	// accept selects the elements that may be results; nil accepts all. Others are still traversed.
	accept func(e element) bool
	// effort is how many more elements may have their neighbors visited.
	effort int
	// maxCopies is how many copies of one vector a search follows. copies counts them by their distance.
	maxCopies int
	copies    map[float32]int

	visited []uint64 // a bit for each element
	trail   []element
	pending []vector
	open    heap // complements of the matches whose neighbors are not visited yet
	best    heap
}

var searchers = sync.Pool{New: func() any { return &searcher{copies: map[float32]int{}} }}

// newSearcher returns a searcher that must be released.
func (s *set) newSearcher(query vector) *searcher {
	r := searchers.Get().(*searcher)
	r.set, r.query, r.accept, r.effort, r.maxCopies = s, query, nil, math.MaxInt, math.MaxInt
	if words := s.len()/64 + 1; len(r.visited) < words {
		r.visited = make([]uint64, words+words/4)
	}
	return r
}

func (r *searcher) release() {
	r.set, r.query, r.accept = nil, nil, nil
	clear(r.pending[:cap(r.pending)])
	searchers.Put(r)
}

func (r *searcher) measure(e element) match { return newMatch(r.distance(r.query, r.vectors.At(e)), e) }

// keep offers a match to the best ef, and returns the bound that further matches must be below.
func (r *searcher) keep(m match, ef int) match {
	switch {
	case r.accept != nil && !r.accept(m.element()):
	case len(r.best) < ef:
		r.best.push(m)
	default:
		r.best.replaceFirst(m)
	}
	if len(r.best) < ef {
		return noMatch
	}
	return r.best[0]
}

// descend walks greedily from the entry through the layers above one, and returns where it arrives.
func (r *searcher) descend(to int) match {
	at := r.measure(r.entry)
	for layer := r.level(r.entry); layer > to; {
		before := at
		neighbors := r.links(at.element(), layer).neighbors()
		for _, e := range neighbors {
			vecmath.Prefetch(r.vectors.At(e), min(r.recordSize(), prefetched))
		}
		for _, e := range neighbors {
			at = min(at, r.measure(e))
		}
		if at == before {
			layer--
		}
	}
	return at
}

// prefetched is how many bytes of each neighbor's record are requested before the first is read.
const prefetched = 192

// explore returns up to ef near elements of a layer, nearest first. They are valid until the next search.
func (r *searcher) explore(start match, layer, ef int) []match {
	r.best, r.open, r.trail = r.best[:0], r.open[:0], r.trail[:0]
	r.expand(layer, ef, r.startAt(start, ef))
	skippedCopies := len(r.copies) > 0 && len(r.trail) > len(r.best)
	if len(r.best) < ef && skippedCopies {
		r.expand(layer, ef, r.leaveCopies(layer, ef))
	}
	for _, e := range r.trail {
		r.visited[e/64] = 0
	}
	clear(r.copies)
	slices.Sort(r.best)
	return r.best
}

// startAt adds a starting point, and returns the bound as keep does.
func (r *searcher) startAt(m match, ef int) match {
	r.visited[m.element()/64] |= 1 << (m.element() % 64)
	r.trail = append(r.trail, m.element())
	r.open.push(^m)
	return r.keep(m, ef)
}

// leaveCopies adds starting points from all over a layer, for a search that has ended among copies of one vector.
// Those may be linked only to each other for many steps, and their equal distances show no way out.
func (r *searcher) leaveCopies(layer, ef int) (bound match) {
	lists := &r.base
	if layer > 0 {
		lists = &r.upper
	}
	bound = noMatch
	for i := 0; i < lists.Len() && bound == noMatch; i += lists.Len()/ef + 1 {
		l := (*links)(lists.At(uint32(i)))
		if r.level(l.owner) < layer || r.visited[l.owner/64]>>(l.owner%64)&1 != 0 {
			continue
		}
		if m := r.measure(l.owner); r.copies[m.distance()] == 0 {
			bound = r.startAt(m, ef)
		}
	}
	return bound
}

// expand visits the neighbors of the open matches, nearest first, until none is within the bound.
func (r *searcher) expand(layer, ef int, bound match) {
	visited, size, trail := r.visited, r.recordSize(), r.trail
	r.pending = slices.Grow(r.pending[:0], r.capacity(0))
	for ; len(r.open) > 0 && r.effort > 0; r.effort-- {
		current := ^r.open.pop()
		if current > bound {
			break
		}
		neighbors := r.links(current.element(), layer).neighbors()
		// Whether a neighbor is new cannot be predicted, so this loop does not branch on it.
		first, end := len(trail), len(trail)
		trail = slices.Grow(trail, len(neighbors))[:first+len(neighbors)]
		for _, e := range neighbors {
			word := visited[e/64]
			visited[e/64], trail[end] = word|1<<(e%64), e
			end += int(^word >> (e % 64) & 1)
		}
		trail = trail[:end]
		fresh, pending := trail[first:], r.pending[:end-first]
		for i, e := range fresh {
			pending[i] = r.vectors.At(e)
			vecmath.Prefetch(pending[i], min(size, prefetched))
		}
		if len(r.open) > 0 {
			vecmath.Prefetch(r.base.At((^r.open[0]).element()), 128)
		}
		for i, e := range fresh {
			if size > prefetched && i+1 < len(pending) {
				vecmath.Prefetch(pending[i+1], min(size, 4096))
			}
			if m := newMatch(r.distance(r.query, pending[i]), e); m < bound && (m>>32 != current>>32 || r.admitsTie(current, pending[i])) {
				r.open.push(^m)
				bound = r.keep(m, ef)
			}
		}
	}
	r.trail = trail
}

// admitsTie reports whether a neighbor at the distance of the current element is worth a place among the
// best. Many copies of one vector would take all places, and end the search before it finds nearer ones.
func (r *searcher) admitsTie(current match, neighbor vector) bool {
	if r.accept != nil || !r.same(r.vectors.At(current.element()), neighbor) {
		return true
	}
	r.copies[current.distance()]++
	return r.copies[current.distance()] <= r.maxCopies
}

// scan is explore for all elements, and exact.
func (r *searcher) scan(count int) []match {
	r.best = r.best[:0]
	bound := noMatch
	for e := element(0); int(e) < r.len() && r.effort > 0; e++ {
		if m := r.measure(e); m < bound {
			bound = r.keep(m, count)
		}
	}
	slices.Sort(r.best)
	return r.best
}

// scanBelow is the ratio of elements to EF up to which a scan is faster than the graph.
const scanBelow = 8

// nearest returns up to count elements.
func (r *searcher) nearest(count, ef int) []match {
	if r.len()/scanBelow < ef {
		return r.scan(count)
	}
	r.maxCopies = max(count, ef/4)
	found := r.explore(r.descend(0), 0, ef)
	if len(found) < count && r.effort > 0 && len(r.open) == 0 && len(r.trail) < r.len() {
		return r.scan(count) // the search began in a part of the graph that is cut off
	}
	return found[:min(count, len(found))]
}
