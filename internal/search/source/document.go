package source

import (
	"context"
	"math"
	"slices"

	"clusternode/internal/search/expr"
	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
)

// FieldError says why the value of an attribute cannot be indexed.
type FieldError struct {
	Field string
	Err   error
}

func (e *FieldError) Error() string { return e.Err.Error() }

// Document returns what the index stores of the key, or nil if its FILTER excludes the key. One
// invalid attribute keeps the whole key out of the index.
func (r *Record) Document() (*index.Document, error) {
	if !r.passesFilter() {
		return nil, r.Err()
	}
	def, doc := r.source.def, &r.doc
	doc.Key, doc.Slot, doc.Deadline = r.key, r.slot, r.deadline
	doc.Score = r.score()
	if doc.Values == nil {
		doc.Values = make([]index.Value, len(def.Fields))
	}
	for i := range def.Fields {
		if err := r.extract(i); err != nil {
			return nil, &FieldError{Field: def.Fields[i].Name, Err: err}
		}
	}
	doc.Language = r.language()
	doc.SetDigests(def)
	return doc, nil
}

// Column returns the value that the index has for an attribute of this key. See index.HasColumn.
func (r *Record) Column(i int) (index.Scalar, error) {
	fields := r.source.def.Fields
	if r.doc.Values == nil {
		r.doc.Values = make([]index.Value, len(fields))
	}
	if err := r.extract(i); err != nil {
		return index.Scalar{}, &FieldError{Field: fields[i].Name, Err: err}
	}
	return index.ColumnOf(&fields[i], &r.doc.Values[i]), nil
}

func (r *Record) extract(i int) error {
	field, selector, to := &r.source.def.Fields[i], r.source.fields[i], &r.doc.Values[i]
	*to = index.Value{Strings: to.Strings[:0], Numbers: to.Numbers[:0], Points: to.Points[:0], Vectors: to.Vectors[:0]}
	if r.json != nil {
		return r.json.extract(to, field, selector)
	}
	value, ok := r.hash.get(selector.name)
	if !ok {
		return nil
	}
	to.Present = true
	return addString(to, field, value)
}

// passesFilter is false also if the expression fails, for example because a field is missing.
func (r *Record) passesFilter() bool {
	s := r.source
	if s.filter == nil {
		return true
	}
	row := make([]expr.Value, len(s.filterInputs))
	for i, input := range s.filterInputs {
		row[i] = r.Value(input, 1)
	}
	result, err := s.filter.Eval(context.Background(), row)
	return err == nil && result.True()
}

func (r *Record) score() float64 {
	if value, ok := r.Get(r.source.score, 1); ok {
		if score, ok := parseNumber(value); ok && score >= 0 && score <= math.MaxFloat32 {
			return score
		}
	}
	return r.source.def.Score
}

// language needs the extracted values.
func (r *Record) language() string {
	switch value, ok := r.Get(r.source.language, 1); {
	case ok && text.KnownLanguage(string(value)):
		return text.Fold(string(value))
	case ok && r.hasCJK(): // a value such as zh-CN must not hide the words; all CJK languages are indexed alike
		return "chinese"
	}
	return r.source.def.Language
}

func (r *Record) hasCJK() bool {
	for i := range r.doc.Values {
		if r.source.def.Fields[i].Type == schema.Text && slices.ContainsFunc(r.doc.Values[i].Strings, text.HasCJK) {
			return true
		}
	}
	return false
}
