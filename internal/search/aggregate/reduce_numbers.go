package aggregate

import (
	"encoding/binary"
	"math"
	"slices"

	"clusternode/internal/search/expr"
)

// eachNumber visits a number, or the numbers in an array. It skips other values.
func eachNumber(v expr.Value, visit func(float64)) {
	if x, ok := v.Float(); ok {
		visit(x)
	}
	for _, element := range v.List {
		eachNumber(element, visit)
	}
}

// total is the state of SUM and COUNT. It carries its rounding error along, so that the order of
// the rows does not show in the result.
type total struct{ sum, lost, count float64 }

func (t *total) accumulate(x float64) {
	sum := t.sum + x
	if !math.IsInf(sum, 0) {
		added := sum - t.sum
		t.lost += (t.sum - (sum - added)) + (x - added)
	}
	t.sum = sum
}

func (t *total) add(v expr.Value, _ *Row) int64 {
	eachNumber(v, func(x float64) {
		t.accumulate(x)
		t.count++
	})
	return 0
}

func (t *total) encode(dst []byte) []byte { return appendFloats(dst, t.sum, t.lost, t.count) }

func (t *total) merge(d *decoder) int64 {
	t.accumulate(d.float())
	t.lost += d.float()
	t.count += d.float()
	return 0
}

// result is NaN for a group without numbers, as in Redis.
func (t *total) result() expr.Value {
	if t.count == 0 {
		return expr.Num(math.NaN())
	}
	return expr.Num(t.sum + t.lost)
}

type average struct{ total }

func (a *average) result() expr.Value { return expr.Num((a.sum + a.lost) / a.count) }

// deviation is the state of STDDEV, the standard deviation of a sample.
type deviation struct {
	count, mean float64
	squares     float64 // the sum of the squared distances from the mean
}

func (s *deviation) combine(other deviation) {
	if other.count == 0 {
		return
	}
	distance, share := other.mean-s.mean, other.count/(s.count+other.count)
	s.squares += other.squares + s.count*share*distance*distance
	s.mean += distance * share
	s.count += other.count
}

func (s *deviation) add(v expr.Value, _ *Row) int64 {
	eachNumber(v, func(x float64) { s.combine(deviation{count: 1, mean: x}) })
	return 0
}

func (s *deviation) encode(dst []byte) []byte { return appendFloats(dst, s.count, s.mean, s.squares) }

func (s *deviation) merge(d *decoder) int64 {
	s.combine(deviation{d.float(), d.float(), d.float()})
	return 0
}

func (s *deviation) result() expr.Value {
	if s.count < 2 {
		return expr.Num(0)
	}
	return expr.Num(math.Sqrt(s.squares / (s.count - 1)))
}

// extreme is the state of MIN and MAX.
type extreme struct {
	value float64
	pick  func(x, y float64) float64
}

func (e *extreme) add(v expr.Value, _ *Row) int64 {
	eachNumber(v, func(x float64) {
		if !math.IsNaN(x) {
			e.value = e.pick(e.value, x)
		}
	})
	return 0
}

func (e *extreme) encode(dst []byte) []byte { return appendFloats(dst, e.value) }
func (e *extreme) merge(d *decoder) int64   { return e.add(expr.Num(d.float()), nil) }
func (e *extreme) result() expr.Value       { return expr.Num(e.value) }

// quantile keeps all numbers, and so is exact.
type quantile struct {
	q       float64
	numbers []float64
}

func (s *quantile) add(v expr.Value, _ *Row) int64 {
	before := len(s.numbers)
	eachNumber(v, func(x float64) { s.numbers = append(s.numbers, x) })
	return 8 * int64(len(s.numbers)-before)
}

func (s *quantile) encode(dst []byte) []byte {
	return appendFloats(binary.AppendUvarint(dst, uint64(len(s.numbers))), s.numbers...)
}

func (s *quantile) merge(d *decoder) int64 {
	n := d.Len()
	for range n {
		s.numbers = append(s.numbers, d.float())
	}
	return 8 * int64(n)
}

func (s *quantile) result() expr.Value {
	if len(s.numbers) == 0 {
		return expr.Num(math.NaN())
	}
	slices.Sort(s.numbers)
	rank := int(math.Ceil(s.q * float64(len(s.numbers))))
	return expr.Num(s.numbers[max(rank, 1)-1])
}
