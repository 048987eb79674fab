package aggregate

import (
	"encoding/binary"
	"errors"
	"math"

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

func appendString(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

func appendValue(dst []byte, v expr.Value) []byte {
	dst = append(dst, byte(v.Kind))
	switch v.Kind {
	case expr.Number:
		dst = appendFloats(dst, v.Num)
	case expr.String:
		dst = appendString(dst, v.Str)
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
	return appendValue(appendString(dst, row.Key), expr.List(row.Values))
}

// ReadRow decodes what AppendRow wrote.
func ReadRow(src []byte) (row Row, rest []byte, err error) {
	d := decoder{rest: src}
	row = d.row()
	return row, d.rest, d.err
}

// decoder has no input left after its first error, and then returns zero values.
type decoder struct {
	rest  []byte
	depth int
	err   error
}

func (d *decoder) fail() { d.rest, d.err = nil, errCorrupt }

func (d *decoder) integer() int {
	x, n := binary.Uvarint(d.rest)
	if n <= 0 || x > math.MaxInt>>16 {
		d.fail()
		return 0
	}
	d.rest = d.rest[n:]
	return int(x)
}

// length reads the number of items that follow, each of at least one byte.
func (d *decoder) length() int {
	n := d.integer()
	if n > len(d.rest) {
		d.fail()
		return 0
	}
	return n
}

func (d *decoder) float() float64 {
	if len(d.rest) < 8 {
		d.fail()
		return 0
	}
	bits := binary.LittleEndian.Uint64(d.rest)
	d.rest = d.rest[8:]
	return math.Float64frombits(bits)
}

func (d *decoder) string() string {
	n := d.length()
	s := string(d.rest[:n])
	d.rest = d.rest[n:]
	return s
}

func (d *decoder) value() expr.Value {
	switch kind := expr.Kind(d.integer()); kind {
	case expr.Missing, expr.Null:
		return expr.Value{Kind: kind}
	case expr.Number:
		return expr.Num(d.float())
	case expr.String:
		return expr.Str(d.string())
	case expr.Array:
		return d.array()
	}
	d.fail()
	return expr.Value{}
}

func (d *decoder) array() expr.Value {
	if d.depth++; d.depth > maxNesting {
		d.fail()
	}
	n := d.length()
	elements := make([]expr.Value, 0, min(n, 64))
	for len(elements) < n && d.err == nil {
		elements = append(elements, d.value())
	}
	d.depth--
	return expr.List(elements)
}

func (d *decoder) row() Row { return Row{Key: d.string(), Values: d.value().List} }
