package index

import (
	"cmp"
	"strconv"
	"strings"
	"unsafe"

	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/schema"
	"clusternode/slots"
)

// Result has the number of matches, and the first of them.
type Result struct {
	Total int
	Hits  []Hit
}

// Hit is a matching document.
type Hit struct {
	Key     string
	Slot    slots.Slot
	Digest  uint64
	Score   float64
	SortKey Scalar // with ByField and ByDistance
	// Distances are ordered as Query.Distances. That of a range which does not contain the document is NaN.
	Distances []float64

	// Only Each sets these.
	view    *View
	address segment.Address
}

// Column returns the first value of a field with HasColumn. It may be called only from the visitor of Each.
// Tags are not split. A string is in lower case if the field is SORTABLE without UNF or CASESENSITIVE.
func (h *Hit) Column(field int) Scalar { return h.view.column(h.address, field).clone() }

// column returns a value whose text is valid until the view is released.
func (v *View) column(at segment.Address, field int) Scalar {
	return firstScalar(v.Definition().Fields[field].Type, v.corpus.Parts[at.Part].Value(field, at.Doc))
}

// ColumnOf returns what Hit.Column would return for a document with this value.
func ColumnOf(field *schema.Field, value *Value) Scalar {
	return firstScalar(field.Type, appendColumn(nil, field, value))
}

func firstScalar(kind schema.FieldType, value segment.Value) Scalar {
	switch {
	case len(value) == 0 || kind == schema.Vector:
		return Scalar{}
	case kind == schema.Numeric:
		return Scalar{Kind: Number, Number: value.Number(0)}
	case kind == schema.Geo:
		degrees := func(i int) string { return strconv.FormatFloat(value.Number(i), 'f', -1, 64) }
		return Scalar{Kind: String, Text: degrees(0) + "," + degrees(1)}
	}
	return Scalar{Kind: String, Text: unsafe.String(unsafe.SliceData(value.Text()), len(value.Text()))}
}

// ScalarKind says what a Scalar holds.
type ScalarKind uint8

// The kinds of scalars.
const (
	Absent ScalarKind = iota
	Number
	String
)

// Scalar is one value of a field.
type Scalar struct {
	Kind   ScalarKind
	Number float64
	Text   string
}

func (s Scalar) clone() Scalar {
	s.Text = strings.Clone(s.Text)
	return s
}

// SortBy says what orders the results.
type SortBy uint8

// The orders.
const (
	ByScore SortBy = iota // always the highest first
	ByField
	ByDistance
	ByKey
)

// Sort is an order of results. Absent values come last in both directions, and CompareKeys breaks ties.
type Sort struct {
	By         SortBy
	Index      int // of the field in the schema, or of the distance in Query.Distances
	Descending bool
}

// CompareHits returns the comparison by which Search orders its hits.
func CompareHits(s Sort) func(a, b *Hit) int {
	return func(a, b *Hit) int {
		if order := s.compare(a.Score, b.Score, &a.SortKey, &b.SortKey); order != 0 {
			return order
		}
		return s.breakTie(CompareKeys(a.Key, b.Key))
	}
}

func (s Sort) compare(scoreA, scoreB float64, a, b *Scalar) int {
	switch {
	case s.By == ByScore:
		return cmp.Compare(scoreB, scoreA)
	case s.By == ByKey:
		return 0
	case a.Kind != b.Kind:
		return cmp.Compare(b.Kind, a.Kind)
	case s.Descending:
		a, b = b, a
	}
	if a.Kind == Number {
		return cmp.Compare(a.Number, b.Number)
	}
	return strings.Compare(a.Text, b.Text)
}

func (s Sort) breakTie(keyOrder int) int {
	if s.By == ByKey && s.Descending {
		return -keyOrder
	}
	return keyOrder
}
