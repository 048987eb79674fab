package source

import (
	"errors"
	"math"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json"
	"clusternode/internal/datatype/json/dialect"
	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
	"clusternode/keyspace"
)

// The limits of one path are those of a JSON command. Work is in the units of document.Doc.Budget.
const (
	baseWork    = 5_000_000
	workPerByte = 8
	baseMatches = 1_000_000
	// A path may select a value many times. Its matches may exceed the document by this many bytes.
	maxRepeatedBytes = 64 << 20
)

// largeDocument is the size above which it pays to copy only the values that are needed.
const largeDocument = 64 << 10

var errTooExpensive = errors.New("a JSONPath exceeds the limit on its work or on the size of its result; use a more specific path")

// jsonCopy holds a JSON document, or what some paths select in it.
type jsonCopy struct {
	buf      []byte
	doc      document.Doc
	selected map[string][]jsonpath.Match // by path; nil if doc has the whole document
	err      error

	finder jsonpath.Finder
	paths  map[string]*jsonpath.Path // those that a Selector cannot hold
	text   []byte                    // printed values
	floats []float64
}

func isJSON(e keyspace.Entry) bool { return e.Registered() == json.Type }

// catchTooExpensive must be deferred. It turns an exhausted budget into an error.
func catchTooExpensive(err *error) {
	switch cause := recover(); cause.(type) {
	case nil:
	case document.TooExpensive:
		*err = errTooExpensive
	default:
		panic(cause)
	}
}

func parsePath(text []byte) (path *jsonpath.Path, err error) {
	defer catchTooExpensive(&err)
	path = new(jsonpath.Path)
	return path, path.Parse(&document.Doc{Budget: baseWork, Dialect: dialect.Client}, text)
}

func (c *jsonCopy) load(part *keyspace.Part, e keyspace.Entry, only []Selector) {
	c.buf, c.text, c.selected, c.err = c.buf[:0], c.text[:0], nil, nil
	c.doc = document.Doc{Budget: math.MaxInt64, Dialect: dialect.Client}
	c.doc.Open(datatype.ValueOf(part.Space(), e.Encoding(), e.Value()))
	if only != nil && c.doc.Size() > largeDocument {
		c.selected = c.copySelected(only)
	}
	var root document.Value
	if c.selected == nil {
		c.buf = c.doc.AppendInline(c.buf[:0], c.doc.Root)
		root = c.buf
	}
	c.doc = document.Doc{Root: root, Budget: math.MaxInt64, Dialect: dialect.Client}
}

// copySelected copies what paths select in the stored document. It returns nil if that could hold the
// slot for longer than a copy of everything.
func (c *jsonCopy) copySelected(only []Selector) map[string][]jsonpath.Match {
	selected := make(map[string][]jsonpath.Match, len(only))
	for _, s := range only {
		if s.kind != selectsPath {
			continue
		}
		if s.path == nil || len(c.buf) > min(c.doc.Size(), maxSelectedBytes) {
			return nil
		}
		var copies []jsonpath.Match
		for _, m := range c.find(s) {
			start := len(c.buf)
			c.buf = c.doc.AppendInline(c.buf, m.Value)
			copies = append(copies, jsonpath.Match{Value: c.buf[start:]})
		}
		selected[string(s.name)] = copies
	}
	return selected
}

// find returns the matches of a path. They are valid until the next call.
func (c *jsonCopy) find(s Selector) []jsonpath.Match {
	if c.err != nil {
		return nil
	}
	if c.selected != nil {
		return c.selected[string(s.name)]
	}
	size := c.doc.Size()
	c.doc.Budget = baseWork + workPerByte*int64(size)
	c.finder.MaxMatches = baseMatches + size/2
	defer func() { c.doc.Budget = math.MaxInt64 }()
	defer catchTooExpensive(&c.err)
	matches := c.finder.Find(&c.doc, c.pathOf(s))
	if len(matches) == 0 && s.fallback != nil {
		matches = c.finder.Find(&c.doc, c.pathOf(*s.fallback))
	}
	room := size + maxRepeatedBytes
	for _, m := range matches {
		if room -= len(m.Value); room < 0 {
			c.err = errTooExpensive
			return nil
		}
	}
	return matches
}

func (c *jsonCopy) pathOf(s Selector) *jsonpath.Path {
	if s.path != nil {
		return s.path
	}
	path := c.paths[string(s.name)]
	if path == nil {
		if c.paths == nil {
			c.paths = map[string]*jsonpath.Path{}
		}
		path, _ = parsePath(s.name) // the Selector was made of a valid path
		c.paths[string(s.name)] = path
	}
	return path
}

// print returns the JSON text of a value.
func (c *jsonCopy) print(v document.Value) []byte {
	start := len(c.text)
	c.text = c.doc.AppendJSON(c.text, v)
	return c.text[start:len(c.text):len(c.text)]
}

// printArray returns the JSON text of an array of the matches.
func (c *jsonCopy) printArray(matches []jsonpath.Match) []byte {
	start := len(c.text)
	c.text = append(c.text, '[')
	for i, m := range matches {
		if i > 0 {
			c.text = append(c.text, ',')
		}
		c.text = c.doc.AppendJSON(c.text, m.Value)
	}
	c.text = append(c.text, ']')
	return c.text[start:len(c.text):len(c.text)]
}
