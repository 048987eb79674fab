package vectors

import (
	"slices"

	"clusternode/internal/encoding/hnsw"
)

// sweepRatio is the number of live vectors for each dead one at which a sweep begins.
const sweepRatio = 10

// sweep is the state of the removal of dead vectors from the graph. Links have one direction, so
// only a pass over all nodes finds those that lead to a vector. One pass serves many removals.
type sweep struct {
	dead      []Ref // for the next sweep
	doomed    []Ref // of the current sweep; they keep their links, and get no new ones
	deadNodes int   // the vectors in both that have links

	detached int // the progress in doomed
	next     Ref // the progress of the pass, which follows
}

func (s *sweep) running() bool { return len(s.doomed) > 0 }

func (g *graph) garbage() int { return len(g.sweep.dead) + len(g.sweep.doomed) }

// overrun reports whether updates are far ahead of maintenance. Catching up would then cost almost as
// much as starting over, which frees the dead vectors at once.
func (g *graph) overrun(live int) bool { return g.garbage() > live*3/10 && g.backlog > live/5 }

// remove takes a vector that no view contains.
func (g *graph) remove(ref Ref) {
	n := g.node(ref)
	switch n.role() {
	case queued:
		g.discard(ref)
		return
	case linked, weak:
		g.assign(ref, linked)
		g.sweep.deadNodes++
	}
	n.dead = true
	g.sweep.dead = append(g.sweep.dead, ref)
}

func (g *graph) discard(refs ...Ref) {
	for _, ref := range refs {
		g.assign(ref, unused)
		g.retire(ref)
	}
}

// sweepSome begins or continues a sweep if one is due.
func (g *graph) sweepSome(live int) (more bool) {
	s := &g.sweep
	return g.work(func() bool {
		switch {
		case s.deadNodes > 3*(g.nodes-s.deadNodes): // linking the few others costs less than repairs
			g.startOver()
		case s.running():
			g.continueSweep()
		case len(s.dead)*sweepRatio > live:
			g.beginSweep()
		default:
			return false
		}
		return true
	})
}

// startOver discards all links and queues the live vectors.
func (g *graph) startOver() {
	g.entry.Store(noRef) // new queries scan
	g.discard(g.sweep.dead...)
	g.discard(g.sweep.doomed...)
	g.sweep = sweep{}
	g.generation.Add(1) // running ones will, too
	g.queue = nil
	for ref := range g.rows.limit.Load() {
		if g.node(ref).role() != unused {
			g.clearLinks(ref)
			g.enqueue(ref, queued)
		}
	}
	g.publishQueue()
	g.generation.Add(1) // for a query that has read the old queue, and will read a new entry
}

func (g *graph) beginSweep() {
	g.sweep = sweep{doomed: g.sweep.dead, deadNodes: g.sweep.deadNodes}
	for _, ref := range g.sweep.doomed {
		g.node(ref).doomed = true
	}
	if g.node(g.entry.Load()).doomed {
		g.chooseEntry()
	}
}

func (g *graph) chooseEntry() {
	entry, level := noRef, -1
	for ref := range g.rows.limit.Load() {
		if n := g.node(ref); n.role().hasLinks() && !n.doomed && int(n.level) > level {
			entry, level = ref, int(n.level)
		}
	}
	g.entry.Store(entry)
}

func (g *graph) continueSweep() {
	switch s := &g.sweep; {
	case s.detached < len(s.doomed):
		g.detach(s.doomed[s.detached])
		s.detached++
	case s.next < g.rows.limit.Load():
		if n := g.node(s.next); n.role().hasLinks() && !n.doomed {
			g.pruneTwins(n)
			g.repair(s.next)
		}
		s.next++
	default:
		g.discard(s.doomed...)
		s.doomed = nil
	}
}

// detach stops counting the links of a doomed node, and lets a twin take its place.
func (g *graph) detach(ref Ref) {
	n := g.node(ref)
	if !n.role().hasLinks() {
		return
	}
	g.countInbound(ref, -1)
	g.pruneTwins(n)
	if heir := n.nextTwin.Load(); heir != noRef {
		g.link(heir)
	}
}

// pruneTwins removes the doomed vectors from the chain of a node.
func (g *graph) pruneTwins(n *node) {
	for ref := n.nextTwin.Load(); ref != noRef; ref = n.nextTwin.Load() {
		if next := g.node(ref); next.doomed {
			n.nextTwin.Store(next.nextTwin.Load())
		} else {
			n = next
		}
	}
}

// repair replaces the links of a node that lead to doomed ones.
func (g *graph) repair(ref Ref) {
	isDoomed := func(other Ref) bool { return g.node(other).doomed }
	for layer := range g.level(ref) + 1 {
		g.kept, g.candidates = g.kept[:0], g.candidates[:0]
		neighbors := g.walker.Neighbors(ref, layer)
		for _, other := range neighbors {
			if isDoomed(other) {
				g.candidates = g.list(other, layer).appendTo(g.candidates)
			} else {
				g.kept = append(g.kept, other)
			}
		}
		if g.needsSearch(len(g.kept), len(neighbors)) {
			g.link(ref)
			return
		}
		if len(g.kept) < len(neighbors) {
			for _, added := range g.mend(ref, layer, slices.DeleteFunc(g.candidates, isDoomed), len(neighbors)) {
				g.linkBack(added, ref, layer)
			}
		}
	}
	if g.node(ref).inbound < minInbound {
		g.kept = g.list(ref, 0).appendTo(g.kept[:0])
		for _, other := range g.kept[:min(len(g.kept), minInbound)] {
			g.linkBack(other, ref, 0)
		}
	}
}

// needsSearch reports whether a list has lost too many links for mend.
func (g *graph) needsSearch(kept, before int) bool { return 2*kept < before && kept < g.M/2 }

// mend sets a list to g.kept, and fills it toward its former length. The candidates are the
// neighbors of the nodes that it has lost. It returns those that it has added.
func (g *graph) mend(ref Ref, layer int, candidates []Ref, length int) []Ref {
	search := &g.walker.search
	g.walker.reserve()
	search.Begin(0)
	search.Visit([]Ref{ref})
	search.Visit(g.kept)
	kept := len(g.kept)
	g.kept = hnsw.Select(g.kept, g.rank(ref, search.Visit(candidates)), g.M/2, length, g.covered)
	g.setLinks(ref, layer, g.kept)
	return g.kept[kept:]
}
