package match

import (
	"slices"

	"clusternode/internal/search/query"
)

type everything struct {
	plan   *Plan
	weight float64
}

func (e *everything) bind() int                   { return e.plan.part.Docs }
func (e *everything) all() []uint32               { return e.plan.everyDoc() }
func (e *everything) keep(docs []uint32) []uint32 { return docs }

type optional struct {
	plan  *Plan
	child matcher
}

func (o *optional) bind() int {
	o.child.bind()
	return o.plan.part.Docs
}

func (o *optional) all() []uint32               { return o.plan.everyDoc() }
func (o *optional) keep(docs []uint32) []uint32 { return docs }

type negation struct {
	plan  *Plan
	child matcher
}

func (n *negation) bind() int {
	n.child.bind()
	return n.plan.part.Docs
}

func (n *negation) all() []uint32 {
	matches := n.child.all()
	defer n.plan.recycle(matches)
	return subtract(n.plan.everyDoc(), matches)
}

func (n *negation) keep(docs []uint32) []uint32 { return n.plan.drop(n.child, docs) }

// drop removes the documents that m matches, in place.
func (p *Plan) drop(m matcher, docs []uint32) []uint32 {
	matches := m.keep(p.copyOf(docs))
	defer p.recycle(matches)
	return subtract(docs, matches)
}

type disjunction struct {
	plan     *Plan
	children []matcher
	estimate int
	// ofClauses is false for the words of one term or pattern.
	ofClauses bool
}

func (d *disjunction) bind() int {
	d.estimate = 0
	for _, child := range d.children {
		d.estimate += child.bind()
	}
	return d.estimate
}

func (d *disjunction) all() []uint32 {
	u := union{Plan: d.plan}
	for i := 0; i < len(d.children) && u.err == nil; i++ {
		u.add(d.children[i].all())
	}
	return u.finish()
}

func (d *disjunction) keep(docs []uint32) []uint32 {
	p := d.plan
	if len(docs) > smallBatch && d.estimate/max(1, len(d.children)) < len(docs) {
		matches := d.all()
		defer p.recycle(matches)
		return intersect(docs, matches)
	}
	rest := p.copyOf(docs)
	defer p.recycle(rest)
	for i := 0; i < len(d.children) && len(rest) > 0 && p.spend(len(rest)); i++ {
		rest = p.drop(d.children[i], rest)
	}
	return subtract(docs, rest)
}

// conjunction has at least one child.
type conjunction struct {
	plan     *Plan
	children []matcher
	slop     int
	inOrder  bool

	rarestFirst []estimated
	located     [][]uint32 // the positions of each child in one document
	windows     [][]uint32
}

type estimated struct {
	matcher
	estimate int
}

func (c *conjunction) needsPositions() bool { return c.inOrder || c.slop != query.AnySlop }

func (c *conjunction) bind() int {
	c.rarestFirst = slices.Grow(c.rarestFirst[:0], len(c.children))
	for _, child := range c.children {
		c.rarestFirst = append(c.rarestFirst, estimated{child, child.bind()})
	}
	slices.SortFunc(c.rarestFirst, func(a, b estimated) int { return a.estimate - b.estimate })
	return c.rarestFirst[0].estimate
}

func (c *conjunction) all() []uint32 { return c.filter(c.rarestFirst[0].all(), c.rarestFirst[1:]) }

func (c *conjunction) keep(docs []uint32) []uint32 { return c.filter(docs, c.rarestFirst) }

func (c *conjunction) filter(docs []uint32, children []estimated) []uint32 {
	for i := 0; i < len(children) && len(docs) > 0 && c.plan.spend(len(docs)); i++ {
		docs = children[i].keep(docs)
	}
	if !c.needsPositions() {
		return docs
	}
	return slices.DeleteFunc(docs, func(doc uint32) bool { return !c.locateChildren(doc, true) })
}
