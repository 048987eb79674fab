package json

import (
	"slices"

	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
)

// triplet is one assignment of JSON.MSET.
type triplet struct {
	assignment
	*target
	path   []byte
	places []jsonpath.Match // in the document as it was before the command
}

func mset(r *call) {
	if len(r.args)%3 != 1 {
		r.wrongArity()
	}
	targets, byName := r.openAll()
	triplets := make([]triplet, len(r.args)/3)
	for i := range triplets {
		t, args := &triplets[i], r.args[1+3*i:]
		t.target, t.path = byName[string(args[0])], args[1]
		r.switchTo(t.doc)
		t.value, t.depth = r.parse(args[2], nil)
		if r.likeRedis() { // Redis resolves all paths before the first write
			r.setPath(t.path)
			t.places = r.finder.Keep(r.places(t.assignment))
		}
	}
	verbatim := len(targets) == len(triplets) && !r.doc.Unportable && !r.replays &&
		!slices.ContainsFunc(triplets, func(t triplet) bool { return len(t.places) != 1 || t.unpacks(t.doc, t.places[0].At, t.places[0].Value) })
	for _, t := range triplets {
		r.switchTo(t.doc)
		if !r.likeRedis() {
			r.setPath(t.path)
			t.places = r.places(t.assignment)
		} else if t.changed {
			t.places = r.stillValid(t.places)
		}
		r.change.at = r.change.at[:0]
		t.changed = r.assign(t.assignment, t.places) || t.changed
		if !verbatim {
			r.describe(t.key)
		}
	}
	r.saveAll(slices.DeleteFunc(targets, func(t *target) bool { return !t.changed }), "json.mset")
	r.w.OK()
}

// switchTo continues the command with another document.
func (r *call) switchTo(d *document.Doc) {
	d.Budget, d.Dialect, d.Unportable = r.doc.Budget, r.doc.Dialect, r.doc.Unportable
	r.doc = d
}

// stillValid updates places after other edits. It drops the values that are gone, and the new members that exist now.
func (r *call) stillValid(places []jsonpath.Match) (valid []jsonpath.Match) {
	for _, m := range places {
		if v := r.doc.At(m.At); m.At == nil || (v == nil) == (m.Value == nil) {
			valid = append(valid, jsonpath.Match{Value: v, At: m.At})
		}
	}
	return valid
}

// openAll opens the distinct keys of the command.
func (r *call) openAll() ([]*target, map[string]*target) {
	// Opening a key can write to its partition, so all keys are opened before a document is read.
	var targets []*target
	byName := map[string]*target{}
	for i := range r.c.Keys {
		k := &r.c.Keys[i]
		r.grant(1)
		r.doc.Spend(32)
		if byName[string(k.Bytes)] != nil {
			continue
		}
		exists, ok := r.lookup(k)
		if !ok {
			panic(failure(""))
		}
		t := &target{key: k, doc: new(document.Doc), exists: exists}
		targets, byName[string(k.Bytes)] = append(targets, t), t
	}
	for _, t := range targets {
		if v, exists := peek(t.key); exists {
			t.doc.Open(v)
		}
	}
	return targets, byName
}
