package plan

import (
	"errors"
	"slices"

	"clusternode/internal/search/request"
)

// CanDefer reports whether the rows can be loaded after their documents have been selected and ordered.
func (p *Plan) CanDefer() bool {
	return p.Kind == request.KindAggregate && p.Selections[Main].Query.KNN == nil && !p.Pipeline.Grouped()
}

// orderOnly reduces the plan to what Command.Ordering asks for.
func (p *Plan) orderOnly() error {
	if !p.CanDefer() {
		return errors.New("the rows of this query cannot be loaded later")
	}
	var needed []bool
	p.Pipeline, needed = p.Pipeline.Ordering(*p.Ordering)
	p.Columns = slices.Clone(p.Columns)
	for i := range p.Columns {
		if !needed[i] {
			p.Columns[i] = Column{Origin: Key} // it costs nothing
		}
	}
	return nil
}
