package expr

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"unsafe"
)

// Kind is the type of a Value.
type Kind uint8

// The kinds of values. A reply leaves out a Missing property, and shows a Null one.
const (
	Missing Kind = iota
	Null
	Number
	String
	Array
	// Matches is what a JSON path selects from dialect 3 on. Str has the text of a JSON array for replies,
	// and List has the first value, with which the steps of a pipeline compute.
	Matches
)

// Value is a property of a row, or the result of an expression. It is immutable.
type Value struct {
	Kind Kind
	Num  float64
	Str  string
	List []Value
}

// Num returns a Number.
func Num(x float64) Value { return Value{Kind: Number, Num: x} }

// Str returns a String.
func Str(s string) Value { return Value{Kind: String, Str: s} }

// List returns an Array.
func List(elements []Value) Value { return Value{Kind: Array, List: elements} }

// MatchesOf returns a value of the kind Matches.
func MatchesOf(text string, first Value) Value {
	return Value{Kind: Matches, Str: text, List: []Value{first}}
}

// First returns the first value of Matches, and any other value as it is.
func (v Value) First() Value {
	if v.Kind == Matches {
		return v.List[0]
	}
	return v
}

var null = Value{Kind: Null}

func boolean(b bool) Value {
	if b {
		return Num(1)
	}
	return Num(0)
}

// Absent reports whether v is Missing or Null.
func (v Value) Absent() bool { return v.Kind <= Null }

// True reports whether v passes a filter.
func (v Value) True() bool { return v.Num != 0 || v.Str != "" || len(v.List) > 0 }

// Float returns a Number, or the number in a String.
func (v Value) Float() (x float64, ok bool) {
	if v.Kind == String {
		x, err := strconv.ParseFloat(v.Str, 64)
		return x, err == nil
	}
	return v.Num, v.Kind == Number
}

// Text returns a String or a Number as a reply shows it. A fraction has 12 significant digits.
func (v Value) Text() string {
	switch x := v.Num; {
	case v.Kind != Number:
		return v.Str
	case math.IsNaN(x):
		return "nan"
	case math.IsInf(x, 1):
		return "inf"
	case math.IsInf(x, -1):
		return "-inf"
	case x == math.Trunc(x) && math.Abs(x) < math.MaxInt64:
		return strconv.FormatInt(int64(x), 10)
	default:
		return strconv.FormatFloat(x, 'g', 12, 64)
	}
}

// Size estimates the memory of v in bytes.
func (v Value) Size() int64 {
	size := int64(unsafe.Sizeof(v)) + int64(len(v.Str))
	for _, element := range v.List {
		size += element.Size()
	}
	return size
}

// Compare is the total order for sorting. Values of different kinds are ordered by kind.
func Compare(a, b Value) int {
	switch {
	case a.Absent() && b.Absent():
		return 0
	case a.Kind != b.Kind:
		return cmp.Compare(a.Kind, b.Kind)
	case a.Kind == Number:
		return cmp.Compare(a.Num, b.Num)
	case a.Kind == String:
		return strings.Compare(a.Str, b.Str)
	}
	return cmp.Or(slices.CompareFunc(a.List, b.List, Compare), strings.Compare(a.Str, b.Str))
}

// clip shortens the user's text for an error message.
func clip(s string) string { return s[:min(len(s), 40)] }
