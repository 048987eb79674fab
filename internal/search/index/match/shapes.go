package match

import (
	"slices"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/query"
	"clusternode/internal/search/shape"
)

// maxCellLists is how many lists of a segment bind counts for its estimate.
const maxCellLists = 256

// shapeRelation tests the stored shapes of the candidates. In a sealed segment, those are the documents in
// the cells around the query's shape.
type shapeRelation struct {
	plan    *Plan
	field   int
	matcher *shape.Matcher
	// cells is nil for DISJOINT. enclosing has the cells above them.
	cells, enclosing []string
}

func (p *Plan) compileShape(n *query.Shape) matcher {
	field := &p.corpus.Definition.Fields[n.Field]
	if field.NoIndex {
		return p.nothing()
	}
	r := &shapeRelation{plan: p, field: n.Field, matcher: shape.NewMatcher(n.Relation, n.Shape, field.System, p.spend)}
	if n.Relation == shape.Disjoint {
		return r
	}
	r.cells = n.Shape.Box().Cells(field.System, shape.QuerySpan)
	for _, cell := range r.cells {
		for level := range len(cell) {
			r.enclosing = append(r.enclosing, cell[:level])
		}
	}
	slices.Sort(r.enclosing)
	r.enclosing = slices.Clone(slices.Compact(r.enclosing))
	return r
}

func (r *shapeRelation) usesCells() bool { return r.cells != nil && r.plan.part.Sealed() }

// candidates yields the lists of the cells that overlap those of the query.
func (r *shapeRelation) candidates(yield func(postings.List) bool) {
	p, more := r.plan, true
	for i := 0; i < len(r.enclosing) && more; i++ {
		list := p.finder.Tag(p.part.Segment, r.field, r.enclosing[i])
		more = p.spend(lookupWork) && (list.Count == 0 || yield(list))
	}
	for i := 0; i < len(r.cells) && more; i++ {
		p.finder.Tags(p.part.Segment, r.field, r.cells[i], func(t *segment.Term) bool {
			more = p.spend(1) && yield(t.List())
			return more
		})
	}
}

func (r *shapeRelation) bind() (count int) {
	if !r.usesCells() {
		return r.plan.part.Docs
	}
	lists := 0
	for list := range r.candidates {
		count += list.Count
		if lists++; lists == maxCellLists {
			return r.plan.part.Docs
		}
	}
	return count
}

func (r *shapeRelation) all() []uint32 {
	p := r.plan
	if !r.usesCells() {
		return r.keep(p.everyDoc())
	}
	u := union{Plan: p}
	for list := range r.candidates {
		u.addPostings(list)
	}
	return r.keep(u.finish())
}

func (r *shapeRelation) keep(docs []uint32) []uint32 {
	return slices.DeleteFunc(docs, func(doc uint32) bool { return !r.plan.spend(1) || !r.matches(doc) })
}

func (r *shapeRelation) matches(doc uint32) bool {
	part := r.plan.part
	value := part.Value(r.field, doc)
	if len(value) == 0 || !part.IsLive(doc) {
		return false
	}
	for s := range shape.Each(value.Text()) {
		matches, err := r.matcher.Matches(s)
		r.plan.fail(err)
		if matches {
			return true
		}
	}
	return false
}
