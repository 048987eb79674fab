package source

import (
	"bytes"
	"regexp"
	"slices"

	"clusternode/internal/datatype/json/document"
	"clusternode/internal/datatype/json/jsonpath"
	"clusternode/internal/search/expr"
)

// multiValueDialect is the first dialect that returns all matches of a JSON path, as a JSON array.
const multiValueDialect = 3

// Get returns a value as a reply shows it. Before dialect 3, a JSON path yields its first match: a
// string without quotes, a boolean as 1 or 0, and nothing for null.
func (r *Record) Get(s Selector, dialect int) (value []byte, ok bool) {
	switch s.kind {
	case selectsNothing:
		return nil, false
	case selectsKey:
		return r.key, true
	case selectsField:
		return r.hash.get(s.name)
	}
	matches := r.json.find(s)
	if len(matches) == 0 {
		return nil, false
	}
	if dialect >= multiValueDialect {
		return r.json.printArray(matches), true
	}
	switch v := matches[0].Value; v.Kind() {
	case document.Null:
		return nil, false
	case document.String:
		return r.json.doc.Text(v), true
	case document.Boolean:
		return []byte{'0' + bit(v)}, true
	default:
		return r.json.print(v), true
	}
}

// Returned is Get for RETURN, which shows a number without needless zeros, as Redis does.
func (r *Record) Returned(s Selector, dialect int) (value []byte, ok bool) {
	value, ok = r.Get(s, dialect)
	if ok && s.numeric && bytes.HasSuffix(value, []byte("0")) && plainFraction.Match(value) {
		value = bytes.TrimSuffix(bytes.TrimRight(value, "0"), []byte("."))
	}
	return value, ok
}

var plainFraction = regexp.MustCompile(`^-?\d+\.\d*0$`)

func bit(boolean document.Value) byte {
	if bytes.Equal(boolean, document.True) {
		return 1
	}
	return 0
}

// Value returns a copy of a value for expressions. It is a number for a NUMERIC attribute, and for a
// JSON number or boolean. From dialect 3 on, several matches of a JSON path are the text of an array.
func (r *Record) Value(s Selector, dialect int) expr.Value {
	if s.kind == selectsPath {
		return r.json.value(s, dialect)
	}
	value, ok := r.Get(s, dialect)
	if !ok {
		return expr.Value{}
	}
	if s.numeric {
		if n, ok := parseNumber(value); ok {
			return expr.Num(n)
		}
	}
	return expr.Str(string(value))
}

// Matches is Value for dialect 3, in which a JSON path yields a value of the kind expr.Matches. With bare,
// a single scalar stays as it is.
func (r *Record) Matches(s Selector, bare bool) expr.Value {
	if s.kind != selectsPath {
		return r.Value(s, multiValueDialect)
	}
	c := r.json
	matches := c.find(s)
	if len(matches) == 0 {
		return expr.Value{}
	}
	first := matches[0].Value
	if bare && len(matches) == 1 && !isContainer(first) {
		return c.scalar(first)
	}
	if first.Kind() == document.Array {
		if element, _ := c.doc.Element(first, 0); element != nil {
			first = element
		}
	}
	return expr.MatchesOf(string(c.printArray(matches)), c.scalar(first))
}

func (c *jsonCopy) value(s Selector, dialect int) expr.Value {
	matches := c.find(s)
	if len(matches) == 0 {
		return expr.Value{}
	}
	v := matches[0].Value
	if dialect >= multiValueDialect && (len(matches) > 1 || isContainer(v)) {
		return expr.Str(string(c.printArray(matches)))
	}
	return c.scalar(v)
}

func isContainer(v document.Value) bool {
	return v.Kind() == document.Array || v.Kind() == document.Object
}

// scalar returns the text of an array or an object.
func (c *jsonCopy) scalar(v document.Value) expr.Value {
	switch {
	case isContainer(v):
		return expr.Str(string(c.print(v)))
	case v.Kind() == document.String:
		return expr.Str(string(c.doc.Text(v)))
	case v.Kind() == document.Boolean:
		return expr.Num(float64(bit(v)))
	case v.IsNumber():
		return expr.Num(v.Float())
	}
	return expr.Value{Kind: expr.Null}
}

// Shown is All without the fields of the score and the language, unless they are attributes.
func (r *Record) Shown(dialect int, f func(name, value []byte)) {
	r.All(dialect, func(name, value []byte) {
		if r.json != nil || !slices.Contains(r.source.hidden, string(name)) {
			f(name, value)
		}
	})
}

// All calls f with each field of a hash except the payload, or with a JSON document as "$".
func (r *Record) All(dialect int, f func(name, value []byte)) {
	if c := r.json; c != nil {
		if dialect >= multiValueDialect {
			f([]byte("$"), c.printArray([]jsonpath.Match{{Value: c.doc.Root}}))
		} else {
			f([]byte("$"), c.print(c.doc.Root))
		}
		return
	}
	payload := r.source.payload
	for i := range r.hash.fields {
		if name, value := r.hash.at(i); payload.kind == selectsNothing || !bytes.Equal(name, payload.name) {
			f(name, value)
		}
	}
}

// Payload returns the value of the index's PAYLOAD_FIELD.
func (r *Record) Payload() ([]byte, bool) { return r.Get(r.source.payload, 1) }
