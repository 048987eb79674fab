package match

import (
	"errors"
	"fmt"
	"slices"

	"clusternode/internal/search/query"
)

var errNoOffsets = errors.New("phrases, SLOP and INORDER need word positions, which an index with NOOFFSETS does not have")

// maxWeight keeps scores finite.
const maxWeight = 1e100

// scope is what a node inherits from those above it.
type scope struct {
	weight  float64
	negated bool
}

func (p *Plan) nothing() matcher { return &anyList{plan: p} }

func (p *Plan) compile(node query.Node, s scope) matcher {
	m := p.compileNode(node, s)
	if p.compiled != nil {
		p.compiled[node] = m
	}
	return m
}

func (p *Plan) compileNode(node query.Node, s scope) matcher {
	if !p.spend(lookupWork * len(p.corpus.Parts)) {
		return p.nothing()
	}
	switch n := node.(type) {
	case *query.All:
		return &everything{p, s.weight}
	case *query.None:
		return p.nothing()
	case *query.Term:
		return p.compileTerm(n, s)
	case *query.Gram:
		return p.compileGram(n, s)
	case *query.Expansion:
		return p.compileExpansion(n, s)
	case *query.And:
		return p.compileAnd(n, s)
	case *query.Or:
		return &disjunction{plan: p, children: p.compileAll(n.Children, s), ofClauses: true}
	case *query.Not:
		return &negation{p, p.compile(n.Child, scope{negated: true})}
	case *query.Optional:
		return &optional{p, p.compile(n.Child, s)}
	case *query.Weighted:
		s.weight = min(s.weight*min(max(n.Weight, 0), maxWeight), maxWeight)
		return p.compile(n.Child, s)
	case *query.Tags:
		if p.options.ScoresTags && !s.negated {
			return p.compileScoredTags(n, s)
		}
		return p.compileTags(n)
	case *query.Range:
		return p.compileRange(n)
	case *query.Radius:
		return p.compileRadius(n)
	case *query.Shape:
		return p.compileShape(n)
	case *query.Missing:
		missing := &anyList{plan: p}
		for i, part := range p.corpus.Parts {
			missing.add(i, p.finder.Missing(part.Segment, n.Field), 0)
		}
		return missing
	case *query.Keys:
		return p.compileKeys(n.Keys)
	case *query.VectorRange:
		r := &vectorRange{listed: listed{plan: p}, query: n}
		p.ranges = append(p.ranges, r)
		return r
	}
	p.fail(fmt.Errorf("cannot evaluate a query node of type %T", node))
	return p.nothing()
}

func (p *Plan) compileAll(nodes []query.Node, s scope) []matcher {
	matchers := make([]matcher, len(nodes))
	for i, node := range nodes {
		matchers[i] = p.compile(node, s)
	}
	return matchers
}

func (p *Plan) compileAnd(n *query.And, s scope) matcher {
	c := &conjunction{plan: p, children: p.compileAll(n.Children, s), slop: n.Slop, inOrder: n.InOrder}
	if len(c.children) == 0 {
		return &everything{plan: p}
	}
	c.located = make([][]uint32, len(c.children))
	positional := 0
	for _, child := range n.Children {
		if hasPositions(child) {
			positional++
		}
	}
	if positional < 2 {
		c.slop, c.inOrder = query.AnySlop, false
	}
	if c.needsPositions() && p.corpus.Definition.NoOffsets {
		p.fail(errNoOffsets)
	}
	return c
}

func hasPositions(node query.Node) bool {
	switch node.(type) {
	case *query.Term, *query.Gram, *query.Expansion:
		return true
	case *query.Not, *query.Optional:
		return false
	}
	return slices.ContainsFunc(query.Children(node), hasPositions)
}
