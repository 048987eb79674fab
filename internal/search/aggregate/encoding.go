package aggregate

import (
	"encoding/binary"
	"errors"
	"math"

	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/expr"
)

var errCorrupt = errors.New("a shard sent an invalid part of an aggregation")

// maxNesting is above the depth of any array that a document and a pipeline can produce.
const maxNesting = 4 * maxSteps

// canonical gives numbers that compare as equal the same encoding.
func canonical(v expr.Value) expr.Value {
	if v.Num == 0 {
		v.Num = 0 // without a sign
	} else if math.IsNaN(v.Num) {
		v.Num = math.NaN()
	}
	return v
}

func appendFloats(dst []byte, numbers ...float64) []byte {
	for _, x := range numbers {
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(x))
	}
	return dst
}

func appendValue(dst []byte, v expr.Value) []byte {
	dst = append(dst, byte(v.Kind))
	switch v.Kind {
	case expr.Number:
		dst = appendFloats(dst, v.Num)
	case expr.String:
		dst = varint.AppendBytes(dst, v.Str)
	case expr.Matches:
		dst = appendValue(varint.AppendBytes(dst, v.Str), v.First())
	case expr.Array:
		dst = binary.AppendUvarint(dst, uint64(len(v.List)))
		for _, element := range v.List {
			dst = appendValue(dst, element)
		}
	}
	return dst
}

// AppendRow encodes a row for another node.
func AppendRow(dst []byte, row Row) []byte {
	return appendValue(varint.AppendBytes(dst, row.Key), expr.List(row.Values))
}

// ReadRow decodes what AppendRow wrote.
func ReadRow(src []byte) (row Row, rest []byte, err error) {
	d := decoder{Reader: varint.Reader{Rest: src}}
	row = d.row()
	return row, d.Rest, d.Err(errCorrupt)
}

type decoder struct {
	varint.Reader
	depth int
}

func (d *decoder) integer() int { return int(d.Uint(math.MaxInt >> 16)) }

func (d *decoder) float() float64 { return math.Float64frombits(d.Fixed64()) }

func (d *decoder) value() expr.Value {
	switch kind := expr.Kind(d.integer()); kind {
	case expr.Missing, expr.Null:
		return expr.Value{Kind: kind}
	case expr.Number:
		return expr.Num(d.float())
	case expr.String:
		return expr.Str(d.Text())
	case expr.Array:
		return d.array()
	case expr.Matches:
		return d.matches()
	}
	d.Fail()
	return expr.Value{}
}

func (d *decoder) matches() expr.Value {
	text := d.Text()
	if len(d.Rest) == 0 || expr.Kind(d.Rest[0]) > expr.String { // the first value is a scalar
		d.Fail()
		return expr.Value{}
	}
	return expr.MatchesOf(text, d.value())
}

func (d *decoder) array() expr.Value {
	if d.depth++; d.depth > maxNesting {
		d.Fail()
	}
	n := d.Len()
	elements := make([]expr.Value, 0, min(n, 64))
	for len(elements) < n && !d.Failed {
		elements = append(elements, d.value())
	}
	d.depth--
	return expr.List(elements)
}

func (d *decoder) row() Row { return Row{Key: d.Text(), Values: d.value().List} }
