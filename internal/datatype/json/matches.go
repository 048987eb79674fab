package json

import (
	"bytes"
	"cmp"
	"slices"

	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
)

// compareLocations orders a container before its content, and elements by their index.
func compareLocations(a, b *document.Location) int {
	switch da, db := depthOf(a), depthOf(b); {
	case a == b:
		return 0
	case da > db:
		return cmp.Or(compareLocations(a.Parent, b), 1)
	case da < db:
		return cmp.Or(compareLocations(a, b.Parent), -1)
	}
	return cmp.Or(compareLocations(a.Parent, b.Parent), cmp.Compare(a.Index, b.Index), bytes.Compare(a.Name, b.Name))
}

func depthOf(at *document.Location) int {
	if at == nil {
		return 0
	}
	return at.Depth
}

// contains reports whether inner is outer or lies within it.
func contains(outer, inner *document.Location) bool {
	for depthOf(inner) > depthOf(outer) {
		inner = inner.Parent
	}
	return compareLocations(inner, outer) == 0
}

// distinct returns the outermost matches. Redis edits the others too.
func (r *call) distinct(matches []jsonpath.Match) []jsonpath.Match {
	kept := outermost(matches)
	if len(kept) < len(matches) {
		r.doc.Unportable = true
	}
	return kept
}

// outermost drops the matches that repeat or lie within another one.
func outermost(matches []jsonpath.Match) []jsonpath.Match {
	slices.SortFunc(matches, func(a, b jsonpath.Match) int { return compareLocations(a.At, b.At) })
	kept := matches[:min(1, len(matches))]
	for _, m := range matches[len(kept):] {
		if !contains(kept[len(kept)-1].At, m.At) {
			kept = append(kept, m)
		}
	}
	return kept
}

// edit replaces each match by what f returns for its index and current value; see document.Doc.Edit. size is
// the bytes that f adds each time. It goes backwards through the document, so that no edit moves a match that
// is still to come.
func (r *call) edit(matches []jsonpath.Match, size int, f func(i int, old document.Value) document.Value) {
	r.grantEdits(len(matches), size)
	r.change.at = append(r.change.at, matches...)
	if len(matches) == 1 {
		r.doc.Replace(matches[0].At, matches[0].Value, f(0, matches[0].Value))
		return
	}
	r.order = r.order[:0]
	for i := range matches {
		r.order = append(r.order, i)
	}
	slices.SortFunc(r.order, func(i, j int) int { return cmp.Or(compareLocations(matches[i].At, matches[j].At), j-i) })
	for n, i := range slices.Backward(r.order) {
		if n > 0 && contains(matches[r.order[n-1]].At, matches[i].At) { // the result may depend on the order of the edits
			r.doc.Unportable = true
		}
		r.doc.Edit(matches[i].At, func(old document.Value) document.Value { return f(i, old) })
	}
}

// editInOrder is edit in the order of the matches. It skips those that an earlier edit has removed.
func (r *call) editInOrder(matches []jsonpath.Match, size int, f func(i int, old document.Value) document.Value) {
	r.grantEdits(len(matches), size)
	r.change.at = append(r.change.at, r.distinct(slices.Clone(matches))...)
	for i, m := range matches {
		if r.doc.At(m.At) != nil {
			r.doc.Edit(m.At, func(old document.Value) document.Value { return f(i, old) })
		}
	}
}

// fits reports whether a value of some depth may be stored at a location. If not, Redis skips the location, and
// the other dialects fail.
func (r *call) fits(at *document.Location, depth int) bool {
	depth += depthOf(at)
	if depth >= document.MaxDepth-1 {
		r.doc.Unportable = true
	}
	if depth > r.doc.DepthLimit() && r.doc.Dialect != dialect.Redis {
		panic(failure(errTooDeep))
	}
	return depth <= r.doc.DepthLimit()
}

// result is what a command has done at one match.
type result struct {
	applies bool // the match has the type that the command needs
	n       int
	data    []byte // not in the arena
}

// update edits the matches of a kind, where Float stands for all numbers, and saves the document if f has
// reported a change. It returns a result for each match, or for a legacy path only the last that applies.
func (r *call) update(kind document.Kind, size int, event string, f func(at *document.Location, old document.Value, res *result) (v document.Value, changed bool)) []result {
	r.mustOpen()
	matches := r.find()
	r.results = append(r.results[:0], make([]result, len(matches))...)
	last, dirty := -1, false
	r.edit(matches, size, func(i int, old document.Value) document.Value {
		if old.Kind() != kind && (kind != document.Float || !old.IsNumber()) {
			return old
		}
		r.results[i].applies, last = true, max(last, i)
		v, changed := f(matches[i].At, old, &r.results[i])
		dirty = dirty || changed
		return v
	})
	if r.path.Legacy && last < 0 {
		panic(noPathTo(kind))
	}
	if dirty {
		r.save(event)
	}
	if r.path.Legacy {
		return r.results[last : last+1]
	}
	return r.results
}

func noPathTo(kind document.Kind) failure { return failure(errNoPath + wrongKind[kind]) }

// wrongKind ends the error for a legacy path without a match of some kind.
var wrongKind = map[document.Kind]string{
	document.Boolean: " or not a bool",
	document.Float:   " or does not contains a number",
	document.String:  " or not a string",
	document.Array:   " or not an array",
	document.Object:  " or not an object",
}

// replyCounts replies the numbers in the results of update.
func (r *call) replyCounts(results []result) {
	if !r.path.Legacy {
		r.w.Array(len(results))
	}
	for _, res := range results {
		if res.applies {
			r.w.Int(int64(res.n))
		} else {
			r.w.Null()
		}
	}
}
