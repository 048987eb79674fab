package vectors

import (
	"math"
	"slices"
	"sync/atomic"

	"clusternode/internal/encoding/hnsw"
)

// graph builds the HNSW graph of a store.
type graph struct {
	*layout

	// Queries read these, in this order.
	generation atomic.Uint64         // counts how often all links were discarded
	unlinked   atomic.Pointer[[]Ref] // a recent value of queue
	entry      atomic.Uint32         // a node of the highest level, or noRef

	// queue has the vectors to link. An element is stale if its role is no longer a queued one.
	// Elements are never overwritten, because queries read them.
	queue   []Ref
	backlog int // vectors with a queued role
	nodes   int // vectors with links
	sweep   sweep
	retire  func(Ref)

	walker           *walker
	planned          [hnsw.MaxLevel + 1][]Ref
	current, pruned  []Ref // buffers of linkBack
	kept, candidates []Ref // buffers of repairs
}

func newGraph(l *layout, retire func(Ref)) *graph {
	g := &graph{layout: l, retire: retire, walker: newWalker(l)}
	g.entry.Store(noRef)
	g.unlinked.Store(new([]Ref))
	return g
}

// add allocates the lists of a new vector, so that linking cannot fail, and queues it.
func (g *graph) add(ref Ref) error {
	n := g.node(ref)
	n.level = 0
	n.dead, n.doomed = false, false
	for layer := range hnsw.Level(g.checksum(g.rows.vector(ref)), g.M) {
		row, err := g.upper.take()
		if err != nil {
			return err
		}
		g.list(ref, layer).above = row
		n.level++
	}
	g.clearLinks(ref)
	g.enqueue(ref, queued)
	return nil
}

func (g *graph) clearLinks(ref Ref) {
	n := g.node(ref)
	n.inbound = 0
	n.nextTwin.Store(noRef)
	for layer := range g.level(ref) + 1 {
		g.list(ref, layer).set(nil)
	}
}

// assign changes the role of a vector.
func (g *graph) assign(ref Ref, r role) {
	n := g.node(ref)
	g.count(n, -1)
	n.state.Store(uint32(r))
	g.count(n, 1)
}

func (g *graph) count(n *node, delta int) {
	if n.role().isQueued() {
		g.backlog += delta
	}
	if n.role().hasLinks() {
		g.nodes += delta
		if n.dead {
			g.sweep.deadNodes += delta
		}
	}
}

func (g *graph) enqueue(ref Ref, r role) {
	g.assign(ref, r)
	g.queue = append(g.queue, ref)
}

// publishQueue tells queries which vectors they must scan.
func (g *graph) publishQueue() {
	switch {
	case g.backlog == 0:
		g.queue = nil
	case len(g.queue) > 2*g.backlog:
		waiting := slices.DeleteFunc(slices.Clone(g.queue), func(ref Ref) bool { return !g.node(ref).role().isQueued() })
		slices.Sort(waiting)
		g.queue = slices.Compact(waiting)
	}
	if len(g.queue) > 0 || len(*g.unlinked.Load()) > 0 {
		g.unlinked.Store(new(g.queue))
	}
}

// work repeats a step for about half a millisecond, and reports whether more steps remain.
// It counts distances instead of time, so that the same calls build the same graph.
func (g *graph) work(step func() (more bool)) bool {
	const bytesPerTurn, overhead = 8 << 20, 512
	w := g.walker
	for w.measured = 0; w.measured < bytesPerTurn/(g.size+overhead); w.measured++ {
		if !step() {
			return false
		}
	}
	return true
}

func (g *graph) linkSome() (more bool) {
	defer g.publishQueue()
	return g.work(g.linkNext)
}

func (g *graph) linkNext() (more bool) {
	if g.backlog == 0 {
		return false
	}
	ref := g.queue[0]
	g.queue = g.queue[1:]
	if g.node(ref).role().isQueued() {
		g.link(ref)
	}
	return true
}

// link searches for the neighbors of a vector, and replaces its links with them.
func (g *graph) link(ref Ref) {
	planned, nearest := g.plan(ref)
	if g.node(ref).role() == queued {
		if equal := g.findEqual(ref, nearest); equal != noRef {
			g.addTwin(equal, ref)
			return
		}
	}
	// A query that arrives in an upper layer must find links in the lower ones.
	for layer, neighbors := range planned {
		g.setLinks(ref, layer, neighbors)
		for _, other := range neighbors {
			g.linkBack(other, ref, layer)
		}
	}
	g.assign(ref, linked)
	if g.level(ref) >= len(planned) {
		g.entry.Store(ref)
	}
}

// plan chooses neighbors for each layer of a vector that the graph has. It also returns the nearest nodes.
func (g *graph) plan(ref Ref) (planned [][]Ref, nearest []hnsw.Match) {
	entry := g.entry.Load()
	if entry == noRef {
		return nil, nil
	}
	g.walker.target = g.rows.vector(ref)
	search := &g.walker.search
	search.Effort = math.MaxInt
	search.Accept = nil
	relinking := g.node(ref).role().hasLinks()
	if relinking || g.sweep.running() {
		search.Accept = func(other Ref) bool { return other != ref && !g.node(other).doomed }
	}
	planned = g.planned[:min(g.level(ref), g.level(entry))+1]
	top := g.walker.descend(entry, hnsw.MaxLevel)
	start := top
	for layer := g.level(entry); layer >= 0; layer-- {
		// The layers above the vector's own get more than the usual single candidate. A greedy descent
		// can miss a tight cluster, and the vector would begin a second part of it with no link to the first.
		ef := g.M
		if layer < len(planned) {
			ef = max(g.EFConstruction, g.M)
		}
		search.Begin(ef)
		search.StartAt(start)
		search.Expand(layer)
		if !search.Full() && !search.Visited(entry) { // the start is cut off from the rest
			search.StartAt(top)
			search.Expand(layer)
		}
		if nearest = search.Finish(); len(nearest) > 0 {
			start = nearest[0]
		}
		if layer < len(planned) {
			planned[layer] = hnsw.Select(planned[layer][:0], nearest, g.M/2, g.M, g.covered)
		}
	}
	return planned, nearest
}

// covered reports whether a candidate is nearer to a chosen neighbor than to the node that is being linked.
func (g *graph) covered(candidate hnsw.Match, chosen []Ref) bool {
	v, distance := g.rows.vector(candidate.Node()), candidate.Distance()
	for _, other := range chosen {
		g.walker.measured++
		if float32(g.distance(v, g.rows.vector(other))) < distance {
			return true
		}
	}
	return false
}

// findEqual returns the node among the nearest that has the same vector as ref, or noRef.
func (g *graph) findEqual(ref Ref, nearest []hnsw.Match) Ref {
	v := g.rows.vector(ref)
	own := float32(g.distance(v, v))
	for _, m := range nearest {
		if m.Distance() == own && g.same(v, g.rows.vector(m.Node())) {
			return m.Node()
		}
	}
	return noRef
}

func (g *graph) addTwin(head, ref Ref) {
	g.node(ref).nextTwin.Store(g.node(head).nextTwin.Load())
	g.node(head).nextTwin.Store(ref)
	g.assign(ref, twin)
}

func (g *graph) setLinks(ref Ref, layer int, neighbors []Ref) {
	if layer == 0 {
		g.countInbound(ref, -1)
		defer g.countInbound(ref, 1)
	}
	g.list(ref, layer).set(neighbors)
}

func (g *graph) countInbound(from Ref, delta int32) {
	for _, to := range g.walker.Neighbors(from, 0) {
		g.node(to).inbound += delta
	}
}

// rank sorts nodes by their distance from ref. The result is valid until the next search.
func (g *graph) rank(ref Ref, others []Ref) []hnsw.Match {
	g.walker.target = g.rows.vector(ref)
	ranked := g.walker.search.Measure(others)
	slices.Sort(ranked)
	return ranked
}

// minInbound is the number of links to a node that pruning tries to keep, so that outliers stay reachable.
const minInbound = 3

// linkBack adds a link, and prunes the list if it is full.
func (g *graph) linkBack(from, to Ref, layer int) {
	links, capacity := g.list(from, layer), g.capacity(layer)
	g.current = links.appendTo(g.current[:0])
	if slices.Contains(g.current, to) {
		return
	}
	g.current = append(g.current, to)
	if len(g.current) <= capacity {
		links.set(g.current)
		if layer == 0 {
			g.node(to).inbound++
		}
		return
	}
	ranked := g.rank(from, g.current)
	g.pruned = hnsw.Select(g.pruned[:0], ranked, g.M/2, capacity, g.covered)
	for _, m := range ranked {
		needed := layer == 0 && g.node(m.Node()).inbound <= minInbound
		if needed && len(g.pruned) < capacity && !slices.Contains(g.pruned, m.Node()) {
			g.pruned = append(g.pruned, m.Node())
		}
	}
	g.setLinks(from, layer, g.pruned)
}
