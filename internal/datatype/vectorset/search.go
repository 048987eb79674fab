package vectorset

import (
	"math"
	"sync"

	"clusternode/internal/encoding/hnsw"
	"clusternode/internal/encoding/vecmath"
)

// match is an element with its distance.
type match = hnsw.Match

// searcher finds the elements of a set that are nearest to a query. It implements hnsw.Graph.
type searcher struct {
	*set
	search hnsw.Searcher
	query  vector
	// maxCopies is how many copies of one vector a search follows. copies counts them by their distance.
	maxCopies int
	copies    map[float32]int
	pending   []vector
}

var searchers = sync.Pool{New: func() any {
	r := &searcher{copies: map[float32]int{}}
	r.search = hnsw.Searcher{Graph: r, AdmitTie: r.admitsTie}
	return r
}}

// newSearcher returns a searcher that must be released.
func (s *set) newSearcher(query vector) *searcher {
	r := searchers.Get().(*searcher)
	r.set, r.query = s, query
	r.search.Effort, r.maxCopies = math.MaxInt, math.MaxInt
	r.search.Reserve(s.len())
	if len(r.pending) < s.capacity(0) {
		r.pending = make([]vector, s.capacity(0))
	}
	return r
}

func (r *searcher) release() {
	r.set, r.query, r.search.Accept = nil, nil, nil
	clear(r.pending)
	searchers.Put(r)
}

func (r *searcher) Neighbors(e element, layer int) []element { return r.links(e, layer).neighbors() }
func (r *searcher) Prefetch(e element)                       { vecmath.Prefetch(r.base.At(e), 128) }

// prefetched is how many bytes of each neighbor's record are requested before the first is read.
const prefetched = 192

func (r *searcher) Measure(elements []element, matches []match) {
	size, pending := r.recordSize(), r.pending[:len(elements)]
	for i, e := range elements {
		pending[i] = r.vectors.At(e)
		vecmath.Prefetch(pending[i], min(size, prefetched))
	}
	for i, e := range elements {
		if size > prefetched && i+1 < len(pending) {
			vecmath.Prefetch(pending[i+1], min(size, 4096))
		}
		matches[i] = hnsw.NewMatch(r.distance(r.query, pending[i]), e)
	}
}

func (r *searcher) measure(e element) match {
	return hnsw.NewMatch(r.distance(r.query, r.vectors.At(e)), e)
}

// descend walks greedily from the entry through the layers above one, and returns where it arrives.
func (r *searcher) descend(to int) match {
	return r.search.Descend(r.measure(r.entry), r.level(r.entry), to)
}

// explore returns up to ef near elements of a layer, nearest first. They are valid until the next search.
func (r *searcher) explore(start match, layer, ef int) []match {
	r.search.Begin(ef)
	r.search.StartAt(start)
	r.search.Expand(layer)
	skippedCopies := len(r.copies) > 0 && r.search.Visits() > r.search.Found()
	if !r.search.Full() && skippedCopies {
		r.leaveCopies(layer, ef)
		r.search.Expand(layer)
	}
	clear(r.copies)
	return r.search.Finish()
}

// leaveCopies adds starting points from all over a layer, for a search that has ended among copies of one vector.
// Those may be linked only to each other for many steps, and their equal distances show no way out.
func (r *searcher) leaveCopies(layer, ef int) {
	lists := &r.base
	if layer > 0 {
		lists = &r.upper
	}
	for i := 0; i < lists.Len() && !r.search.Full(); i += lists.Len()/ef + 1 {
		l := (*links)(lists.At(uint32(i)))
		if r.level(l.owner) < layer || r.search.Visited(l.owner) {
			continue
		}
		if m := r.measure(l.owner); r.copies[m.Distance()] == 0 {
			r.search.StartAt(m)
		}
	}
}

// admitsTie reports whether a neighbor at the distance of the current element is worth a place among the
// best. Many copies of one vector would take all places, and end the search before it finds nearer ones.
func (r *searcher) admitsTie(current match, neighbor element) bool {
	if r.search.Accept != nil || !r.same(r.vectors.At(current.Node()), r.vectors.At(neighbor)) {
		return true
	}
	r.copies[current.Distance()]++
	return r.copies[current.Distance()] <= r.maxCopies
}

// scan is explore for all elements, and exact.
func (r *searcher) scan(count int) []match {
	r.search.Begin(count)
	for e := element(0); int(e) < r.len() && r.search.Effort > 0; e++ {
		r.search.Offer(r.measure(e))
	}
	return r.search.Finish()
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
	if len(found) < count && r.search.Effort > 0 && r.search.Visits() < r.len() {
		return r.scan(count) // the search began in a part of the graph that is cut off
	}
	return found[:min(count, len(found))]
}
