package vectors

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"

	"clusternode/internal/encoding/hnsw"
	"clusternode/internal/search/query"
)

const (
	// minEF is the least number of candidates, unless a query without a filter sets EF_RUNTIME itself.
	// Redis' default of 10 misses about a fifth of the ten nearest text embeddings.
	minEF = 64
	// expansionsPerCheck is how many nodes a search expands between two checks of its context.
	expansionsPerCheck = 128
)

// Match is a vector with its distance, which has single precision unless the type is FLOAT64.
type Match struct {
	Ref      Ref
	Distance float64
}

// Options modify a search.
type Options struct {
	EF      int     // 0 means the field's
	Epsilon float64 // 0 means the field's
	Policy  query.Policy
	Allow   *Set // nil allows all vectors of the view
}

// Query compares one vector with those of a view. It is valid while the view is held.
type Query struct {
	view   *View
	store  *Store
	target vector
}

// Distance returns the distance of a vector of the view.
func (q *Query) Distance(ref Ref) float64 {
	return q.store.distance(q.target, q.store.rows.vector(ref))
}

// Nearest returns the k nearest vectors and those that tie with the last of them, nearest first.
// It returns fewer only if no more are allowed.
func (q *Query) Nearest(ctx context.Context, k int, o Options) ([]Match, error) {
	k = min(k, q.view.count)
	ef := cmp.Or(o.EF, q.store.EFRuntime)
	if o.EF == 0 || o.Allow != nil {
		ef = max(ef, minEF, 2*k)
	}
	s := selection{Query: q, Options: o, k: k, radius: math.Inf(1)}
	// During a sweep, a doomed node and its heir stand for the same vectors, so k nodes may be too few.
	for nodes := k; ; nodes *= 2 {
		matches, err := s.run(ctx, max(ef, nodes+1), func(found []hnsw.Match) int {
			n := nodes
			for n < len(found) && found[n].Distance() == found[n-1].Distance() {
				n++
			}
			return n
		})
		if err != nil || len(matches) >= k || nodes >= s.allowed() {
			return matches, err
		}
	}
}

// Within returns the vectors whose distance is at most radius, nearest first.
func (q *Query) Within(ctx context.Context, radius float64, o Options) ([]Match, error) {
	// Rounding lets a distance that a reply has printed serve as a radius that includes its vector.
	s := selection{Query: q, Options: o, k: q.view.count, radius: q.store.round(radius)}
	boundary := float32(radius + math.Abs(radius)*cmp.Or(o.Epsilon, q.store.Epsilon))
	return s.run(ctx, max(cmp.Or(o.EF, q.store.EFRuntime), minEF), func(found []hnsw.Match) int {
		n := 0
		for n < len(found) && found[n].Distance() <= boundary {
			n++
		}
		return 2 * n // a search misses many nodes near the end of its candidates
	})
}

// selection collects the k nearest vectors within a radius.
type selection struct {
	*Query
	Options
	k       int
	radius  float64 // shrinks once there are k matches
	matches []Match
	trimmed int // the length of matches after the last trim

	// checkEach is set once many nodes have turned out not to be in the view. Until then a search
	// without a filter checks only its results, which saves a cache miss for each other candidate.
	checkEach bool
}

// run searches the graph with more and more candidates, until it has more than needed says it must
// look at. It scans instead as soon as that is cheaper, or the graph cannot answer.
func (s *selection) run(ctx context.Context, ef int, needed func(found []hnsw.Match) int) ([]Match, error) {
	if s.k <= 0 || s.allowed() == 0 {
		return nil, nil
	}
	defer s.store.reclaimer.leave(s.store.reclaimer.enter())
	for g := s.store.graph; s.prefersGraph(ef); ef *= 4 {
		generation := g.generation.Load()
		unlinked := *g.unlinked.Load()
		refs, outcome := s.explore(ctx, ef, needed)
		if outcome == failed || g.generation.Load() != generation {
			break
		}
		if outcome == complete {
			return s.scan(ctx, batchesOf(refs, unlinked))
		}
	}
	return s.scan(ctx, s.allBatches)
}

// allowed returns an upper bound of the number of vectors that may be results.
func (s *selection) allowed() int {
	if s.Allow == nil {
		return s.view.count
	}
	return min(s.view.count, s.Allow.count)
}

func (s *selection) allows(ref Ref) bool {
	return (s.Allow == nil || s.Allow.Has(ref)) && s.store.lifetime(ref).covers(s.view.version)
}

// allowsAnyTwin reports whether a node or one of its twins may be a result.
func (s *selection) allowsAnyTwin(ref Ref) bool {
	for ; ref != noRef; ref = s.store.node(ref).nextTwin.Load() {
		if s.allows(ref) {
			return true
		}
	}
	return false
}

// prefersGraph compares the costs. A search expands about ef nodes, divided by the share that the
// filter passes. Each costs as much as scanning a full list of neighbors.
func (s *selection) prefersGraph(ef int) bool {
	if s.store.graph == nil || s.Policy == query.Scan || ef >= s.allowed() {
		return false
	}
	allowed := float64(s.allowed())
	expansions := float64(ef) * float64(s.view.count) / allowed
	return s.Policy == query.Graph || expansions*float64(s.store.capacity(0)) < allowed
}

// outcome is how a search of the graph has ended.
type outcome uint8

const (
	complete  outcome = iota
	tooNarrow         // it needs more candidates
	failed
)

var walkers = sync.Pool{New: func() any { return newWalker(nil) }}

func (w *walker) release() {
	w.layout, w.target, w.search.Accept = nil, nil, nil
	clear(w.batch[:cap(w.batch)])
	walkers.Put(w)
}

// explore searches the graph once, and returns the needed nodes with their twins.
func (s *selection) explore(ctx context.Context, ef int, needed func([]hnsw.Match) int) ([]Ref, outcome) {
	entry := s.store.graph.entry.Load()
	if entry == noRef {
		return nil, failed
	}
	w := walkers.Get().(*walker)
	defer w.release()
	w.layout, w.target = &s.store.layout, s.target
	search := &w.search
	if s.Allow != nil || s.checkEach {
		search.Accept = s.allowsAnyTwin
	}
	search.Begin(ef)
	search.StartAt(w.descend(entry, 0))
	for done := false; !done; done = search.Expand(0) {
		// A filter can exclude the whole region around the target.
		slowerThanScan := s.Policy != query.Graph && search.Visits() > s.allowed()
		if slowerThanScan || ctx.Err() != nil {
			return nil, failed
		}
		search.Effort = expansionsPerCheck
	}
	if !search.Full() {
		return nil, failed
	}
	found := slices.DeleteFunc(search.Finish(), func(m hnsw.Match) bool { return !s.allowsAnyTwin(m.Node()) })
	if len(found) < ef*3/4 && search.Accept == nil {
		s.checkEach = true
		return s.explore(ctx, ef, needed)
	}
	n := needed(found)
	if n >= len(found) {
		return nil, tooNarrow
	}
	refs := make([]Ref, 0, n)
	for _, m := range found[:n] {
		for ref := m.Node(); ref != noRef; ref = s.store.node(ref).nextTwin.Load() {
			refs = append(refs, ref)
		}
	}
	return refs, complete
}
