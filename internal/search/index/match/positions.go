package match

import (
	"errors"
	"math"
	"slices"

	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/query"
)

// maxPositions bounds the memory of a query that repeats a word that a document also repeats.
const maxPositions = 1 << 25

var errTooManyPositions = errors.New("the query compares too many word positions; use shorter phrases")

// A locator is a matcher that may have positions.
type locator interface {
	// locate reports whether a document matches, and if so appends the positions of the matching words.
	locate(dst []uint32, doc uint32) ([]uint32, bool)
}

func (p *Plan) locate(m matcher, dst []uint32, doc uint32, knownMatch bool) ([]uint32, bool) {
	if !p.spend(1) {
		return dst, false
	}
	if l, ok := m.(locator); ok {
		return l.locate(dst, doc)
	}
	if knownMatch {
		return dst, true
	}
	kept := m.keep(append(p.newList(1), doc))
	p.recycle(kept)
	return dst, len(kept) == 1
}

func (t *term) locate(dst []uint32, doc uint32) ([]uint32, bool) {
	before := len(dst)
	for i := range t.current {
		if cursor := t.plan.cursor(&t.current[i]); cursor.Seek(doc) == doc {
			dst = cursor.AppendPositions(dst)
		}
	}
	t.plan.work += len(t.current) + len(dst) - before
	if len(dst) > maxPositions {
		t.plan.fail(errTooManyPositions)
	}
	return dst, len(dst) > before
}

func (d *disjunction) locate(dst []uint32, doc uint32) (_ []uint32, matched bool) {
	for _, child := range d.children {
		var ok bool
		dst, ok = d.plan.locate(child, dst, doc, false)
		matched = matched || ok
	}
	return dst, matched
}

func (c *conjunction) locate(dst []uint32, doc uint32) ([]uint32, bool) {
	if !c.locateChildren(doc, false) {
		return dst, false
	}
	for _, positions := range c.located {
		dst = append(dst, positions...)
	}
	return dst, true
}

// locateChildren fills c.located, and reports whether the document matches.
func (c *conjunction) locateChildren(doc uint32, childrenMatch bool) bool {
	c.windows = c.windows[:0]
	for i, child := range c.children {
		positions, ok := c.plan.locate(child, c.located[i][:0], doc, childrenMatch)
		if c.setPositions(i, positions); !ok {
			return false
		}
	}
	return c.fits()
}

func (c *conjunction) setPositions(child int, positions []uint32) {
	if c.plan.positions += cap(positions) - cap(c.located[child]); c.plan.positions > maxPositions {
		c.plan.fail(errTooManyPositions)
	}
	if cap(positions) > cap(c.located[child]) {
		c.plan.hold(0)
	}
	c.located[child] = positions
	if !slices.IsSorted(positions) {
		slices.Sort(positions)
	}
	if len(positions) > 0 {
		c.windows = append(c.windows, positions)
	}
}

// fits reports whether the positions in c.windows are close enough, and consumes them.
func (c *conjunction) fits() bool {
	switch {
	case len(c.windows) < 2 || !c.needsPositions():
		return true
	case c.inOrder:
		return c.fitsInOrder(c.windows)
	}
	return c.fitsInAnyOrder(c.windows)
}

func (c *conjunction) withinSlop(first, last uint32) bool {
	return c.slop == query.AnySlop || int(last-first)+1-len(c.windows) <= c.slop
}

func (c *conjunction) fitsInOrder(lists [][]uint32) bool {
	for _, first := range lists[0] {
		last := first
		for i := 1; i < len(lists); i++ {
			if lists[i] = lists[i][postings.Search(lists[i], 0, last+1):]; len(lists[i]) == 0 {
				return false
			}
			last = lists[i][0]
		}
		if c.withinSlop(first, last) || !c.plan.spend(len(lists)) {
			return true
		}
	}
	return false
}

func (c *conjunction) fitsInAnyOrder(lists [][]uint32) bool {
	for c.plan.spend(len(lists)) {
		lowest, last := 0, uint32(0)
		for i, list := range lists {
			last = max(last, list[0])
			if list[0] < lists[lowest][0] {
				lowest = i
			}
		}
		if c.withinSlop(lists[lowest][0], last) {
			return true
		}
		if lists[lowest] = lists[lowest][1:]; len(lists[lowest]) == 0 {
			break
		}
	}
	return false
}

// spread returns the divisor by which TFIDF and BM25 penalize a match whose words are far apart: the
// root of the sum of the squared distances between consecutive clauses, rounded down.
func (p *Plan) spread(doc uint32) float64 {
	var sum float64
	var previous []uint32
	for _, positions := range p.clausePositions(doc) {
		if len(positions) == 0 {
			continue
		}
		if previous != nil {
			distance := float64(leastDistance(previous, positions))
			sum += distance * distance
		}
		previous = positions
	}
	return max(1, math.Floor(math.Sqrt(sum)))
}

// clausePositions returns the positions of each clause, if the query is an intersection or a union.
func (p *Plan) clausePositions(doc uint32) (located [][]uint32) {
	if p.corpus.Definition.NoOffsets {
		return nil
	}
	if root, ok := p.root.(*conjunction); ok && root.locateChildren(doc, true) {
		return root.located
	}
	if root, ok := p.root.(*disjunction); ok && root.ofClauses {
		total := 0
		for _, child := range root.children {
			positions, _ := p.locate(child, nil, doc, false)
			if total += len(positions); total > maxPositions {
				p.fail(errTooManyPositions)
			}
			slices.Sort(positions)
			located = append(located, positions)
		}
	}
	return located
}

func leastDistance(a, b []uint32) uint32 {
	least := uint32(math.MaxUint32)
	for len(a) > 0 {
		if a[0] > b[0] {
			a, b = b, a
		}
		least = min(least, b[0]-a[0])
		a = a[1:]
	}
	return least
}
