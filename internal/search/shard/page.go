package shard

import (
	"cmp"
	"context"
	"slices"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/search/plan"
)

// Document is a match, and what has been loaded of it.
type Document struct {
	index.Hit
	// Values has an element for each column of the plan, of which only the stored ones are set. It
	// is nil if the plan has no stored column.
	Values []expr.Value

	state state
	shard int
}

type state uint8

const (
	matched state = iota // not loaded yet
	loaded
	changed // loaded, with a new Hit
	gone    // no longer a match
)

// Page is the result of a selection.
type Page struct {
	Total     int
	Documents []*Document
	// Partial is set if matching was cut short by a timeout.
	Partial bool
}

// A matcher performs the two phases of a selection.
type matcher interface {
	// match returns the first depth matches in their order. With KNN, it returns the depth nearest
	// in any order.
	match(ctx context.Context, selection, depth int) (Page, error)
	// load moves each document out of the state matched.
	load(ctx context.Context, selection int, documents []*Document) error
}

// selectPage matches and loads a selection. If so many candidates change that the page cannot be
// filled, it starts again with more. That ends at the latest when all matches are candidates.
func selectPage(ctx context.Context, m matcher, p *plan.Plan, selection int) (Page, error) {
	s := &p.Selections[selection]
	needed := s.Offset + s.Count
	if s.Query.KNN != nil {
		needed = s.Query.KNN.K
	}
	for spare := 0; ; spare = 4*spare + 16 {
		page, err := m.match(ctx, selection, needed+spare)
		if err != nil {
			return Page{}, err
		}
		c := newCandidates(s, page, needed, needed+spare)
		for ahead := spare; c.suffice(); ahead = 2*ahead + 4 {
			page, following := c.page()
			if !s.Loads {
				return page, checkSize(p, page)
			}
			if !slices.ContainsFunc(page.Documents, notLoaded) {
				return page, nil
			}
			batch := slices.Concat(page.Documents, following[:min(ahead, len(following))])
			batch = slices.DeleteFunc(batch, func(d *Document) bool { return !notLoaded(d) })
			if err := m.load(ctx, selection, batch); err != nil {
				return Page{}, err
			}
			if !slices.ContainsFunc(batch, func(d *Document) bool { return d.state != loaded }) {
				return page, nil
			}
			c.revise()
		}
	}
}

func notLoaded(d *Document) bool { return d.state == matched }

// candidates are the first matches of a selection, ordered by rank.
type candidates struct {
	Page
	selection *plan.Selection
	needed    int
	// horizon is the last candidate as it was matched, or nil if there are no further matches. The
	// position of a document that moves behind it is unknown.
	horizon *Document
}

func newCandidates(s *plan.Selection, page Page, needed, depth int) candidates {
	c := candidates{Page: page, selection: s, needed: needed}
	if s.Query.KNN != nil {
		slices.SortFunc(c.Documents, byDistance)
	}
	if depth > 0 && len(c.Documents) == depth && !page.Partial {
		c.horizon = new(*c.Documents[depth-1])
	}
	return c
}

func (c *candidates) suffice() bool { return c.horizon == nil || len(c.Documents) >= c.needed }

// page returns the selected range, and the candidates that would fill it up.
func (c *candidates) page() (page Page, following []*Document) {
	page = c.Page
	end := min(c.needed, len(c.Documents))
	ordered := c.Documents[:end]
	following = c.Documents[end:]
	if c.selection.Query.KNN != nil {
		page.Total = end
		ordered = slices.Clone(ordered)
		slices.SortFunc(ordered, inOrder(c.selection.Sort))
	}
	first := min(c.selection.Offset, end)
	last := min(first+c.selection.Count, end)
	page.Documents = ordered[first:last]
	if last < end {
		following = append(ordered[last:], following...)
	}
	return page, following
}

// revise restores the order after documents have changed.
func (c *candidates) revise() {
	compare := rank(c.selection)
	c.Documents = slices.DeleteFunc(c.Documents, func(d *Document) bool {
		if d.state == gone {
			c.Total--
			return true
		}
		return c.horizon != nil && compare(d, c.horizon) > 0
	})
	slices.SortFunc(c.Documents, compare)
}

// rank returns the order that decides which documents are candidates.
func rank(s *plan.Selection) func(a, b *Document) int {
	if s.Query.KNN != nil {
		return byDistance
	}
	return inOrder(s.Sort)
}

func byDistance(a, b *Document) int {
	return cmp.Or(cmp.Compare(a.Distances[0], b.Distances[0]), index.CompareKeys(a.Key, b.Key))
}

func inOrder(order index.Sort) func(a, b *Document) int {
	compare := index.CompareHits(order)
	return func(a, b *Document) int { return compare(&a.Hit, &b.Hit) }
}
