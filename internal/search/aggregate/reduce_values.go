package aggregate

import (
	"cmp"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"clusternode/internal/encoding/hll"
	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/expr"
)

// distinct is the state of COUNT_DISTINCT: a set of encoded values.
type distinct map[string]struct{}

func (s distinct) add(v expr.Value, _ *Row) int64 {
	var buffer [64]byte
	encoded := appendValue(buffer[:0], canonical(v))
	if _, found := s[string(encoded)]; found || v.Absent() {
		return 0
	}
	s[string(encoded)] = struct{}{}
	return int64(entryBytes + len(encoded))
}

func (s distinct) encode(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s)))
	for encoded := range s {
		dst = append(dst, encoded...)
	}
	return dst
}

func (s distinct) merge(d *decoder) (grown int64) {
	for range d.Len() {
		grown += s.add(d.value(), nil)
	}
	return grown
}

func (s distinct) result() expr.Value { return expr.Num(float64(len(s))) }

// list is the state of TOLIST, which also takes the elements of arrays.
type list struct{ distinct }

func (s list) add(v expr.Value, _ *Row) (grown int64) {
	if v.Kind != expr.Array {
		return s.distinct.add(v, nil)
	}
	for _, element := range v.List {
		grown += s.distinct.add(element, nil)
	}
	return grown
}

func (s list) result() expr.Value {
	values := make([]expr.Value, 0, len(s.distinct))
	for encoded := range s.distinct {
		d := decoder{Reader: varint.Reader{Rest: []byte(encoded)}}
		values = append(values, d.value())
	}
	slices.SortFunc(values, expr.Compare)
	return expr.List(values)
}

// estimate is the state of COUNT_DISTINCTISH. Its HyperLogLog is always valid, because merge
// copies only the registers of another.
type estimate struct{ sketch []byte }

const maxSparseSketch = 1000

func newEstimate() state { return &estimate{hll.AppendNew(nil)} }

func (s *estimate) add(v expr.Value, _ *Row) int64 {
	before := len(s.sketch)
	if !v.Absent() {
		register, rank := hll.Place(appendValue(nil, canonical(v)))
		s.sketch, _, _ = hll.Raise(s.sketch, register, rank, maxSparseSketch)
	}
	return int64(len(s.sketch) - before)
}

func (s *estimate) encode(dst []byte) []byte { return varint.AppendBytes(dst, string(s.sketch)) }

func (s *estimate) merge(d *decoder) int64 {
	var registers [hll.Registers]byte
	if other := []byte(d.Text()); !hll.Valid(other) || !hll.Merge(&registers, other) {
		d.Fail()
		return 0
	}
	before := len(s.sketch)
	s.sketch, _ = hll.RaiseAll(s.sketch, &registers, maxSparseSketch)
	return int64(len(s.sketch) - before)
}

func (s *estimate) result() expr.Value {
	n, _ := hll.Count(s.sketch)
	return expr.Num(float64(n))
}

// first is the state of FIRST_VALUE.
type first struct {
	by             sortColumn
	found          bool
	value, sortKey expr.Value
	row            Row // without values
}

func (s *first) size() int64 { return s.value.Size() + s.sortKey.Size() + s.row.size() }

func (s *first) offer(value, sortKey expr.Value, row Row) int64 {
	var before int64
	if s.found {
		if cmp.Or(compareValues(sortKey, s.sortKey, s.by.descending), compareArrival(&row, &s.row)) >= 0 {
			return 0
		}
		before = s.size()
	}
	*s = first{by: s.by, found: true, value: value, sortKey: sortKey, row: row}
	return s.size() - before
}

func (s *first) add(v expr.Value, row *Row) int64 {
	var sortKey expr.Value
	if s.by.column != noColumn {
		sortKey = row.Values[s.by.column]
	}
	return s.offer(v, sortKey, Row{Key: row.Key, rank: row.rank})
}

func (s *first) encode(dst []byte) []byte {
	return varint.AppendBytes(appendValue(appendValue(dst, s.value), s.sortKey), s.row.Key)
}

func (s *first) merge(d *decoder) int64 { return s.offer(d.value(), d.value(), Row{Key: d.Text()}) }

func (s *first) result() expr.Value {
	if s.value.Absent() {
		return expr.Value{Kind: expr.Null}
	}
	return s.value
}

// sample is the state of RANDOM_SAMPLE. Each value draws a number, and the lowest ones stay, so a
// merged sample is uniform too.
type sample struct {
	size   int
	draws  []float64 // ascending
	values []expr.Value
}

func (s *sample) offer(draw float64, v expr.Value) int64 {
	i, _ := slices.BinarySearch(s.draws, draw)
	if i >= s.size || v.Absent() {
		return 0
	}
	s.draws = slices.Insert(s.draws, i, draw)
	s.values = slices.Insert(s.values, i, v)
	if len(s.values) <= s.size {
		return v.Size()
	}
	dropped := s.values[s.size]
	s.draws, s.values = s.draws[:s.size], s.values[:s.size]
	return v.Size() - dropped.Size()
}

func (s *sample) add(v expr.Value, _ *Row) int64 { return s.offer(rand.Float64(), v) }

func (s *sample) encode(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s.values)))
	for i, v := range s.values {
		dst = appendValue(appendFloats(dst, s.draws[i]), v)
	}
	return dst
}

func (s *sample) merge(d *decoder) (grown int64) {
	for range d.Len() {
		grown += s.offer(d.float(), d.value())
	}
	return grown
}

func (s *sample) result() expr.Value { return expr.List(s.values) }
