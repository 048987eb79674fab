package hnsw

import "slices"

// Graph is a graph together with the vector that is searched for.
type Graph interface {
	// Neighbors returns the links of a node in a layer. They are valid until the next call.
	Neighbors(n Node, layer int) []Node
	// Measure sets matches[i] to the match of nodes[i].
	Measure(nodes []Node, matches []Match)
	// Prefetch announces that the neighbors of a node will probably be needed next.
	Prefetch(n Node)
}

// Searcher finds the nearest nodes of a layer. A search consists of Begin, StartAt, Expand and Finish.
type Searcher struct {
	Graph Graph
	// Accept selects the nodes that may be results; nil accepts all. Others are still traversed.
	Accept func(n Node) bool
	// AdmitTie decides whether to follow a link between nodes at the same distance; nil follows all.
	AdmitTie func(current Match, neighbor Node) bool
	// Effort is how many more nodes may have their neighbors visited.
	Effort int

	ef       int
	bound    Match    // further matches must be below it
	visited  []uint64 // a bit for each node
	trail    []Node   // the nodes whose bit is set
	measured []Match
	open     heap // complements of the matches whose neighbors are not visited yet
	best     heap
}

// Reserve prepares for nodes below limit. Graph.Neighbors may call it if the graph has grown.
func (s *Searcher) Reserve(limit int) {
	if missing := limit/64 + 1 - len(s.visited); missing > 0 {
		s.visited = append(s.visited, make([]uint64, missing)...)
	}
}

// Measure returns the matches of nodes. They are valid until the searcher is used again.
func (s *Searcher) Measure(nodes []Node) []Match {
	if cap(s.measured) < len(nodes) {
		s.measured = make([]Match, 2*len(nodes))
	}
	matches := s.measured[:len(nodes)]
	s.Graph.Measure(nodes, matches)
	return matches
}

// Descend walks greedily from a node in layer from, and returns where it arrives in layer to.
func (s *Searcher) Descend(at Match, from, to int) Match {
	for layer := from; layer > to; {
		before := at
		for _, m := range s.Measure(s.Graph.Neighbors(at.Node(), layer)) {
			at = min(at, m)
		}
		if at == before {
			layer--
		}
	}
	return at
}

// Begin starts a search for the ef nearest nodes.
func (s *Searcher) Begin(ef int) {
	for _, n := range s.trail {
		s.visited[n/64] = 0
	}
	s.best, s.open, s.trail = s.best[:0], s.open[:0], s.trail[:0]
	s.ef, s.bound = ef, noMatch
}

// StartAt adds a starting point that is not visited yet.
func (s *Searcher) StartAt(m Match) {
	s.Visit([]Node{m.Node()})
	s.open.push(^m)
	s.Offer(m)
}

// Offer makes a match a result if it is among the best.
func (s *Searcher) Offer(m Match) {
	if m < s.bound {
		s.keep(m)
	}
}

func (s *Searcher) keep(m Match) {
	switch {
	case s.Accept != nil && !s.Accept(m.Node()):
	case s.Full():
		s.best.replaceFirst(m)
	default:
		s.best.push(m)
	}
	if s.Full() {
		s.bound = s.best[0]
	}
}

// Visit marks nodes as visited, and returns those that were not.
func (s *Searcher) Visit(nodes []Node) []Node {
	first, end := len(s.trail), len(s.trail)
	visited, trail := s.visited, slices.Grow(s.trail, len(nodes))[:first+len(nodes)]
	// Whether a node is new cannot be predicted, so this loop does not branch on it.
	for _, n := range nodes {
		word := visited[n/64]
		visited[n/64], trail[end] = word|1<<(n%64), n
		end += int(^word >> (n % 64) & 1)
	}
	s.trail = trail[:end]
	return trail[first:end]
}

// Expand visits the neighbors of open nodes, nearest first, until none can improve the results.
// If Effort runs out first, it returns false, and can be called again.
func (s *Searcher) Expand(layer int) (done bool) {
	for ; len(s.open) > 0 && s.Effort > 0; s.Effort-- {
		current := ^s.open.pop()
		if current > s.bound {
			return true
		}
		fresh := s.Visit(s.Graph.Neighbors(current.Node(), layer))
		if len(s.open) > 0 {
			s.Graph.Prefetch((^s.open[0]).Node())
		}
		for _, m := range s.Measure(fresh) {
			if m >= s.bound {
				continue
			}
			if !m.ties(current) || s.AdmitTie == nil || s.AdmitTie(current, m.Node()) {
				s.open.push(^m)
				s.keep(m)
			}
		}
	}
	return len(s.open) == 0
}

// Finish returns the results, nearest first. They are valid until the next search.
func (s *Searcher) Finish() []Match {
	slices.Sort(s.best)
	return s.best
}

// Full reports whether there are ef results.
func (s *Searcher) Full() bool { return len(s.best) >= s.ef }

// Found returns the number of results.
func (s *Searcher) Found() int { return len(s.best) }

// Visits returns the number of visited nodes.
func (s *Searcher) Visits() int { return len(s.trail) }

// Visited reports whether the search has reached a node.
func (s *Searcher) Visited(n Node) bool { return s.visited[n/64]>>(n%64)&1 != 0 }
