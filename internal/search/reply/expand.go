package reply

import (
	"bytes"
	"encoding/json"
	"math"
	"strconv"

	"clusternode/internal/search/aggregate"
	"clusternode/internal/search/expr"
	"clusternode/resp"
)

// wholeDocument names the property that has the text of a whole JSON document.
const wholeDocument = "$"

// expandedProperties writes a row for FORMAT EXPAND, with RESP3 types for numbers and JSON values.
func expandedProperties(w *resp.Writer, list []aggregate.Property) {
	w.Map(len(list))
	for _, p := range list {
		w.BulkString(p.Name)
		if text := []byte(p.Value.Str); p.Name == wholeDocument && json.Valid(text) {
			expandJSON(w, text)
		} else {
			expandedValue(w, p.Value)
		}
	}
}

func expandedValue(w *resp.Writer, v expr.Value) {
	switch {
	case v.Kind == expr.Matches && json.Valid([]byte(v.Str)):
		expandJSON(w, []byte(v.Str))
	case v.Kind == expr.Number && v.Num == math.Trunc(v.Num) && math.Abs(v.Num) < math.MaxInt64:
		w.Int(int64(v.Num))
	case v.Kind == expr.Number:
		w.Double(v.Num)
	case v.Kind == expr.Array:
		w.Array(len(v.List))
		for _, element := range v.List {
			expandedValue(w, element)
		}
	default:
		value(w, v)
	}
}

// expandJSON writes valid JSON text. RESP needs the length of a container first, so one pass counts.
func expandJSON(w *resp.Writer, text []byte) {
	lengths := containerLengths(text)
	eachToken(text, func(token json.Token) {
		switch t := token.(type) {
		case json.Delim:
			if t == '[' {
				w.Array(lengths[0])
			} else if t == '{' {
				w.Map(lengths[0] / 2)
			} else {
				return
			}
			lengths = lengths[1:]
		case string:
			w.BulkString(t)
		case bool:
			w.Bool(t)
		case json.Number:
			if n, err := t.Int64(); err == nil {
				w.Int(n)
			} else {
				x, _ := strconv.ParseFloat(string(t), 64) // a number out of range is infinite
				w.Double(x)
			}
		default:
			w.Null()
		}
	})
}

// containerLengths returns the number of names and values in each array and object, in the order of their beginnings.
func containerLengths(text []byte) (lengths []int) {
	var open []int
	eachToken(text, func(token json.Token) {
		delimiter, _ := token.(json.Delim)
		if delimiter == ']' || delimiter == '}' {
			open = open[:len(open)-1]
			return
		}
		if len(open) > 0 {
			lengths[open[len(open)-1]]++
		}
		if delimiter != 0 {
			open = append(open, len(lengths))
			lengths = append(lengths, 0)
		}
	})
	return lengths
}

func eachToken(text []byte, visit func(json.Token)) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	for token, err := d.Token(); err == nil; token, err = d.Token() {
		visit(token)
	}
}
