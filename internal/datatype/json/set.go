package json

import (
	"bytes"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
	"clusternode/object"
	"clusternode/resp"
)

// assignment is a value to set at the path of a call.
type assignment struct {
	value   document.Value
	depth   int
	nx, xx  bool
	merge   bool // the value is a merge patch
	hasNull bool // the patch may contain null
}

func isNumericElement(at *document.Location, v document.Value) bool {
	return at != nil && at.Index >= 0 && v.IsNumber()
}

// unpacks reports whether another type replaces a number that is alone in an array. Redis 8.8 crashes on that, so
// replicas get the whole array.
func (a assignment) unpacks(d *document.Doc, at *document.Location, old document.Value) bool {
	return isNumericElement(at, old) && !a.value.IsNumber() && at.Index == 0 && d.Len(d.At(at.Parent)) == 1
}

func set(r *call) {
	var a assignment
	var round *document.Precision
	for i := 4; i < len(r.args); i++ {
		switch arg := r.args[i]; {
		case isWord(arg, "NX") && !a.xx:
			a.nx = true
		case isWord(arg, "XX") && !a.nx:
			a.xx = true
		case isWord(arg, "FORMAT") && i+1 < len(r.args):
			i++
			r.checkInputFormat(r.args[i])
		case isWord(arg, "FPHA") && round == nil && i+1 < len(r.args):
			i++
			known := slices.IndexFunc(document.Precisions, func(p *document.Precision) bool { return isWord(r.args[i], p.Name) })
			if known < 0 {
				panic(failure("ERR invalid FPHA type: must be FP16, BF16, FP32 or FP64"))
			}
			round = document.Precisions[known]
		default:
			panic(failure(errSyntax))
		}
	}
	if len(r.args) > 5 { // FPHA, or a repeated condition
		r.doc.Unportable = true
	}
	a.value, a.depth = r.parse(r.args[3], round)
	r.assignOne(a, "json.set")
}

func merge(r *call) {
	for options := r.args[4:]; len(options) > 0; options = options[2:] {
		if len(options) < 2 || !isWord(options[0], "FORMAT") {
			panic(failure(errSyntax))
		}
		r.checkInputFormat(options[1])
	}
	a := assignment{merge: true}
	a.value, a.depth = r.parse(r.args[3], nil)
	a.hasNull = bytes.Contains(r.args[3], []byte("null"))
	r.assignOne(a, "json.merge")
}

func (r *call) assignOne(a assignment, event string) {
	r.pathAt(2)
	exists := r.open()
	switch {
	case !r.assign(a, r.places(a)):
		r.w.Null()
		return
	case exists:
		r.save(event)
	default:
		if r.doc.Unportable {
			r.describe(&r.c.Keys[0])
		}
		r.saveAll([]*target{{key: &r.c.Keys[0], doc: r.doc, changed: true}}, event)
	}
	r.w.OK()
}

// places returns where the call's path puts a value in the document, which may have no root yet. A match without a
// value is a new member or a new root.
func (r *call) places(a assignment) []jsonpath.Match {
	switch {
	case r.doc.Root == nil && a.xx:
		return nil
	case r.doc.Root == nil && !r.path.IsRoot():
		panic(failure(errNotAtRoot))
	}
	matches := r.find()
	switch {
	case r.doc.Root == nil:
		return matches
	case r.likeValkey() && !r.path.IsStatic():
		return r.placesInValkey(matches)
	case len(matches) > 0 && !a.nx:
		return matches
	case a.xx:
		return nil
	case !r.path.IsStatic():
		panic(failure("ERR wrong static path"))
	case len(matches) > 0:
		return nil
	}
	matches, ok := r.members()
	if !ok {
		panic(failure("ERR array index out of range"))
	}
	return matches
}

// placesInValkey also adds the last member of a path with wildcards to each object that lacks it.
func (r *call) placesInValkey(matches []jsonpath.Match) []jsonpath.Match {
	r.doc.Unportable = true
	if members, ok := r.members(); ok {
		return members
	}
	return matches
}

// members returns the member that the path's last step names in each match of the steps before. The match need not
// be an object. ok is false if the last step is not a name.
func (r *call) members() (matches []jsonpath.Match, ok bool) {
	parent, name, ok := r.path.SplitName()
	if !ok {
		return nil, false
	}
	matches = r.finder.Find(r.doc, &parent)
	for i, m := range matches {
		matches[i] = jsonpath.Match{At: &document.Location{Parent: m.At, Name: name, Index: -1, Depth: depthOf(m.At) + 1}}
		if m.Value.Kind() == document.Object {
			matches[i].Value = r.doc.Member(m.Value, name)
		}
	}
	return matches, true
}

// assign stores the value at the places, and reports whether one of them could take it.
func (r *call) assign(a assignment, places []jsonpath.Match) bool {
	d := r.doc
	inOrder := a.merge && r.likeRedis() && len(places) > 1
	if !inOrder && (!a.merge || a.value.Kind() != document.Object) {
		places = r.distinct(places)
	}
	places = slices.DeleteFunc(places, func(m jsonpath.Match) bool {
		if m.Value == nil && m.At != nil {
			if parent := d.At(m.At.Parent); parent == nil || parent.Kind() != document.Object {
				return true
			}
		}
		return !r.fits(m.At, a.depth)
	})
	if len(places) == 1 && places[0].At == nil {
		if !a.merge {
			d.Clear()
		}
		r.grantEdits(1, len(a.value))
		d.Root = r.replacement(a, nil, d.Root)
		r.change.replaceByRoot()
		return true
	}
	replace := func(i int, old document.Value) document.Value { return r.replacement(a, places[i].At, old) }
	if inOrder {
		r.editInOrder(places, len(a.value), replace)
	} else {
		r.edit(places, len(a.value), replace)
	}
	if a.hasNull && len(places) > 0 && d.Len(d.Root) == 0 { // as JSON.DEL, the change would delete the key in Redis
		r.change.replaceByRoot()
	}
	return len(places) > 0
}

// replacement returns the new value at a location, and frees the old one. Both may be nil.
func (r *call) replacement(a assignment, at *document.Location, old document.Value) document.Value {
	d := r.doc
	nullMember := a.merge && a.value.Kind() == document.Null && at != nil && at.Index < 0
	if nullMember || a.hasNull && old == nil {
		d.Unportable = true
	}
	if a.unpacks(d, at, old) {
		d.Unportable = true
		r.change.at = append(r.change.at, jsonpath.Match{At: at.Parent})
	}
	if a.merge && isNumericElement(at, old) { // Redis refuses that in a packed array
		d.Unportable = true
	}
	switch {
	case nullMember && !r.likeRedis():
		d.Free(old)
		return nil
	case a.merge && (old != nil || !r.likeRedis()): // Redis keeps the nulls of a patch that has no target
		return d.Merge(old, a.value)
	}
	d.Free(old)
	return d.Store(a.value)
}

// target is a key with its new document.
type target struct {
	key             *core.Key
	doc             *document.Doc
	exists, changed bool
}

// saveAll commits the documents of several keys, or none of them.
func (r *call) saveAll(targets []*target, event string) {
	if r.mode == trial {
		return
	}
	c := r.c
	for _, t := range targets {
		t.doc.Detach()
	}
	for i, t := range targets {
		if problem, ok := r.prepare(t); !ok {
			for _, t := range targets[:i] {
				b, _, _ := c.OpenValue(t.key, Type)
				t.doc.Abort(b)
				t.removeIfNew()
			}
			panic(problem)
		}
	}
	for _, t := range targets {
		b, _, _ := c.OpenValue(t.key, Type)
		t.doc.Commit(b)
	}
	r.propagate()
	for _, t := range targets {
		r.changed(t.key, event)
	}
}

// prepare creates the key if needed, and prepares its document. After a failure the key is as it was.
func (r *call) prepare(t *target) (problem failure, ok bool) {
	b, exists, _ := r.c.OpenValue(t.key, Type)
	if !exists {
		if b, ok = r.c.CreateValue(t.key, Type, object.EncFlat, len(t.doc.Root)); !ok {
			return "", false
		}
	}
	if t.doc.Prepare(b) != nil {
		t.removeIfNew()
		return resp.ErrOOM, false
	}
	return "", true
}

func (t *target) removeIfNew() {
	if !t.exists {
		t.key.Part.Remove(t.key.Hash, t.key.Bytes)
	}
}
