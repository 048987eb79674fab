package jsonpath

import (
	"slices"

	"clusternode/internal/datatype/json/document"
)

// Match is a value that a path selects.
type Match struct {
	Value document.Value
	At    *document.Location // only with Finder.Locate
}

// Finder evaluates paths. It reuses its buffers, so the result of one search is valid until the next.
type Finder struct {
	// Locate makes Find return the locations of the matches.
	Locate bool
	// MaxMatches is the number of matches above which Find panics with document.TooExpensive.
	MaxMatches int

	doc     *document.Doc
	matches []Match
	trail   []crumb             // from the root to the current value
	slab    []document.Location // has room for the next locations

	operands []document.Value // a stack of the matches of paths in filters
	wanted   int              // how many more of them the innermost filter needs; 0 outside filters
}

// crumb is one step to the current value. Its Location is made only if there is a match at or below it.
type crumb struct {
	name  []byte
	index int
	at    *document.Location
}

// Find returns the matches of a path in document order. With recursive descent, the matches among the
// children of a value come before those among its other descendants.
func (f *Finder) Find(d *document.Doc, p *Path) []Match {
	f.doc, f.matches, f.trail, f.slab = d, f.matches[:0], f.trail[:0], f.slab[:0]
	f.operands, f.wanted = f.operands[:0], 0
	f.walk(d.Root, p.steps)
	return f.matches
}

// Keep returns matches of the last search that stay valid during later ones.
func (f *Finder) Keep(matches []Match) []Match {
	f.slab = f.slab[len(f.slab):]
	return slices.Clone(matches)
}

// Trim releases large buffers.
func (f *Finder) Trim() {
	if cap(f.matches) > 1024 || cap(f.operands) > 1024 {
		f.matches, f.slab, f.operands = nil, nil, nil
	}
}

// walk applies steps to v. Like the methods that it calls, it returns false to end the search.
func (f *Finder) walk(v document.Value, steps []step) bool {
	f.doc.Spend(1)
	if len(steps) == 0 {
		return f.found(v)
	}
	kind := v.Kind()
	if kind != document.Array && kind != document.Object {
		return true
	}
	s := &steps[0]
	if !f.apply(v, kind, &s.selector, steps[1:]) {
		return false
	}
	for i := range s.union {
		if f.doc.Spend(1); !f.apply(v, kind, &s.union[i], steps[1:]) {
			return false
		}
	}
	return !s.descend || f.children(v, nil, steps)
}

func (f *Finder) apply(v document.Value, kind document.Kind, s *selector, rest []step) bool {
	switch {
	case s.kind == byWildcard || s.kind == byFilter:
		return f.children(v, s.filter, rest)
	case s.kind == byName && kind == document.Object:
		return f.enter(f.doc.Member(v, s.name), s.name, -1, rest)
	case s.kind == byIndex && kind == document.Array:
		element, i := f.doc.Element(v, s.index)
		if element == nil && s.index < 0 { // Redis takes the first element for an index before the start
			if f.doc.Unportable = true; f.doc.Dialect.LikeRedis() {
				element, i = f.doc.Element(v, 0)
			}
		}
		return f.enter(element, nil, i, rest)
	case s.kind == bySlice && kind == document.Array:
		return f.slice(v, *s.slice, rest)
	}
	return true
}

// enter applies steps to a child, which may be nil.
func (f *Finder) enter(child document.Value, name []byte, index int, steps []step) bool {
	if child == nil {
		return true
	}
	if !f.Locate {
		return f.walk(child, steps)
	}
	f.trail = append(f.trail, crumb{name: name, index: index})
	more := f.walk(child, steps)
	f.trail = f.trail[:len(f.trail)-1]
	return more
}

// children applies steps to the children of a container that pass a filter, which may be nil.
func (f *Finder) children(v document.Value, filter *expr, steps []step) bool {
	if v.Kind() == document.Object {
		return f.doc.EachMember(v, func(name []byte, child document.Value) bool {
			return filter != nil && !f.test(filter, child) || f.enter(child, name, -1, steps)
		})
	}
	i := -1
	return f.doc.EachElement(v, 0, func(child document.Value) bool {
		i++
		return filter != nil && !f.test(filter, child) || f.enter(child, nil, i, steps)
	})
}

func (f *Finder) slice(array document.Value, s slice, steps []step) bool {
	n := f.doc.Len(array)
	bound := func(i, otherwise, lowest int) int {
		if i == omitted {
			return otherwise
		}
		if i < 0 {
			i += n
		}
		return min(max(i, lowest), n+lowest)
	}
	first, last := bound(s.start, 0, 0), bound(s.end, n, 0)-1
	if s.stride < 0 {
		first, last = bound(s.end, -1, -1)+1, bound(s.start, n-1, -1)
		first += max(last-first, 0) % -s.stride
	}
	if first > last {
		return true
	}
	var reversed []document.Value
	i, more := first, true
	f.doc.EachElement(array, first, func(child document.Value) bool {
		switch f.doc.Spend(1); {
		case (i-first)%s.stride != 0:
		case s.stride < 0:
			reversed = append(reversed, child)
		default:
			more = f.enter(child, nil, i, steps)
		}
		i++
		return more && i <= last
	})
	for j, child := range slices.Backward(reversed) {
		if !f.enter(child, nil, first-j*s.stride, steps) {
			return false
		}
	}
	return more
}

func (f *Finder) found(v document.Value) bool {
	if max(len(f.matches), len(f.operands)) >= f.MaxMatches {
		panic(document.TooExpensive{})
	}
	if f.wanted > 0 {
		f.operands = append(f.operands, v)
		f.wanted--
		return f.wanted > 0
	}
	f.matches = append(f.matches, Match{v, f.location(len(f.trail))})
	return true
}

// location returns the Location of the first depth steps of the trail.
func (f *Finder) location(depth int) *document.Location {
	if depth == 0 {
		return nil
	}
	c := &f.trail[depth-1]
	if c.at == nil {
		parent := f.location(depth - 1)
		if f.doc.Spend(4); len(f.slab) == cap(f.slab) {
			f.slab = make([]document.Location, 0, 64)
		}
		f.slab = append(f.slab, document.Location{Parent: parent, Name: c.name, Index: c.index, Depth: depth})
		c.at = &f.slab[len(f.slab)-1]
	}
	return c.at
}
