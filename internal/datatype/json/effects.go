package json

import (
	"math"
	"slices"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
)

// A write is replicated verbatim only if release 0.3.0 and Redis 8.8 give it the same result. Code that reaches a
// case in which dialects differ sets Doc.Unportable. The write is then replicated as JSON.SET or JSON.DEL of each
// location that it changed.

var (
	setWord    = []byte("JSON.SET")
	delWord    = []byte("JSON.DEL")
	delKeyWord = []byte("DEL")
	rootPath   = []byte("$")
)

// change lists where a document was edited.
type change struct {
	at      []jsonpath.Match // only their locations count
	deleted bool             // the values there are gone
}

// replaceByRoot makes the change cover the whole document.
func (c *change) replaceByRoot() { *c = change{at: append(c.at[:0], jsonpath.Match{})} }

// describe adds the effects of the current change to r.effects. It must be called before the document is saved.
func (r *call) describe(key *core.Key) {
	d := r.doc
	if r.mode != trial {
		if !r.c.Propagates() {
			return
		}
		// Whether a command succeeds must not depend on whether there are replicas.
		defer func(budget int64) { d.Budget = budget }(d.Budget)
		d.Budget = math.MaxInt64
	}
	first := len(r.effects)
	room := d.Size() + 4096 // for keys and paths, beyond which the whole document is shorter
	for _, m := range slices.Backward(outermost(r.change.at)) {
		path := appendPath(nil, m.At)
		if room -= len(key.Bytes) + len(path); room < 0 {
			r.effects = append(r.effects[:first], [][]byte{setWord, key.Bytes, rootPath, d.AppendJSON(nil, d.Root)})
			return
		}
		if v := d.At(m.At); v == nil || r.change.deleted {
			r.effects = append(r.effects, [][]byte{delWord, key.Bytes, path})
		} else {
			r.effects = append(r.effects, [][]byte{setWord, key.Bytes, path, d.AppendJSON(nil, v)})
		}
	}
}

// propagate replicates r.effects, if there are any, instead of the command.
func (r *call) propagate() {
	for _, effect := range r.effects {
		r.c.Propagate(r.c.Keys[0].DB, effect...)
		r.c.PropagateNothing()
	}
}

// appendPath appends a path that selects the location in all dialects.
func appendPath(path []byte, at *document.Location) []byte {
	if at == nil {
		return append(path, '$')
	}
	path = appendPath(path, at.Parent)
	if at.Index < 0 {
		return appendName(path, at.Name)
	}
	return append(strconv.AppendInt(append(path, '['), int64(at.Index), 10), ']')
}

// appendName appends the step to a member. Redis has no escapes but those of the quote and the backslash.
func appendName(path, name []byte) []byte {
	path = append(path, `["`...)
	for _, c := range name {
		if c == '"' || c == '\\' {
			path = append(path, '\\')
		}
		path = append(path, c)
	}
	return append(path, `"]`...)
}
