package vectors

import (
	"slices"

	"clusternode/internal/encoding/hnsw"
	"clusternode/internal/encoding/vecmath"
)

// prefetched is how many bytes of each vector in a batch are requested before the first is read.
const prefetched = 128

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
		v := w.rows.vector(ref)
		vecmath.Prefetch(v, min(w.size, prefetched))
		batch = append(batch, v)
	}
	w.results = slices.Grow(w.results[:0], len(refs))[:len(refs)]
	w.distances(w.target, batch, w.results)
	for i, d := range w.results {
		matches[i] = hnsw.NewMatch(float32(d), refs[i])
	}
	w.batch = batch
	w.measured += len(refs)
}

// descend returns the node at which the search of a layer starts.
func (w *walker) descend(entry Ref, layer int) hnsw.Match {
	w.reserve()
	w.links = append(w.links[:0], entry)
	return w.search.Descend(w.search.Measure(w.links)[0], w.level(entry), layer)
}
