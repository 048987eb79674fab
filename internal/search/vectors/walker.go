package vectors

import (
	"slices"
	"unsafe"

	"clusternode/internal/encoding/hnsw"
	"clusternode/internal/encoding/vecmath"
)

// walker searches the graph for one target. It implements hnsw.Graph.
type walker struct {
	*layout
	search   hnsw.Searcher
	target   vector
	measured int // the distances that it has computed

	links   []Ref
	batch   []vector
	results []float64
}

func newWalker(l *layout) *walker {
	w := &walker{layout: l}
	w.search.Graph = w
	return w
}

// reserve makes room for all nodes that were added before the call.
func (w *walker) reserve() { w.search.Reserve(int(w.rows.limit.Load())) }

func (w *walker) Neighbors(ref Ref, layer int) []Ref {
	w.links = w.list(ref, layer).appendTo(w.links[:0])
	w.reserve()
	return w.links
}

func (w *walker) Prefetch(ref Ref) { vecmath.Prefetch(w.rows.record(ref), 3*64) }

func (w *walker) Measure(refs []Ref, matches []hnsw.Match) {
	batch := w.batch[:0]
	for _, ref := range refs {
		batch = append(batch, w.rows.vector(ref))
	}
	touch(batch, w.size)
	w.results = slices.Grow(w.results[:0], len(refs))[:len(refs)]
	w.distances(w.target, batch, w.results)
	for i, d := range w.results {
		matches[i] = hnsw.NewMatch(float32(d), refs[i])
	}
	w.batch = batch
	w.measured += len(refs)
}

// touch reads both ends of each vector. In a loop this short, all the TLB misses overlap, which
// makes a search faster than prefetch instructions do. The result only keeps the compiler from
// removing the loads.
//
//go:noinline
func touch(batch []vector, size int) (sum byte) {
	for _, v := range batch {
		sum += *(*byte)(v) + *(*byte)(unsafe.Add(v, size-1))
	}
	return sum
}

// descend returns the node at which the search of a layer starts.
func (w *walker) descend(entry Ref, layer int) hnsw.Match {
	w.reserve()
	w.links = append(w.links[:0], entry)
	return w.search.Descend(w.search.Measure(w.links)[0], w.level(entry), layer)
}
