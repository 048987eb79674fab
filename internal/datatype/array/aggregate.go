package array

import (
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

type operation int

const (
	opSum operation = iota
	opMin
	opMax
	opAnd
	opOr
	opXor
	opMatch
	opUsed
)

var operationNames = []string{"sum", "min", "max", "and", "or", "xor", "match", "used"}

func arop(c *core.Ctx) {
	s, ok := spanArg(c)
	if !ok {
		return
	}
	op := operation(slices.IndexFunc(operationNames, func(name string) bool { return is(c.Args[4], name) }))
	switch {
	case op < 0:
		c.W.Error("ERR unknown operation")
		return
	case op == opMatch && len(c.Args) != 6:
		c.W.Error("ERR MATCH requires a value argument")
		return
	case op != opMatch && len(c.Args) != 5:
		wrongArity(c)
		return
	}
	s.reverse = s.reverse && op < opAnd // Only rounding and the sign of zero depend on the order.
	switch a, ok := read(c); {
	case !ok:
	case op == opUsed:
		c.W.Int(a.countIn(s))
	case op == opMatch:
		c.W.Int(a.countEqual(s, newElement(0, c.Args[5])))
	case op >= opAnd:
		a.replyBitwise(c.W, s, op)
	default:
		a.replyArithmetic(c.W, s, op)
	}
}

func (a *view) countIn(s span) (n int64) {
	count := func(c chunk) {
		buf := batches.Get().(*batch)
		defer batches.Put(buf)
		n += int64(len(c.elements(buf.elements[:0], s.lo, s.hi)))
	}
	var previous chunk // a chunk lies within s if it begins there, and another follows that does
	a.eachChunk(span{lo: s.lo, hi: s.hi}, func(c chunk) bool {
		switch {
		case previous == nil:
		case previous.first() >= s.lo && c.first() <= s.hi:
			n += int64(previous.len())
		default:
			count(previous)
		}
		previous = c
		return true
	})
	if previous != nil {
		count(previous)
	}
	return n
}

func (a *view) countEqual(s span, want element) (n int64) {
	a.eachBatch(s, func(batch []element) bool {
		for i := range batch {
			if batch[i].equal(&want) {
				n++
			}
		}
		return true
	})
	return n
}

// parseNumber reports false for a string that is not a number.
func parseNumber(text []byte) (core.Number, bool) {
	if f, ok := asFloat(text); ok {
		return core.NumberOfFloat(f), true
	}
	return core.ParseNumber(text)
}

func (a *view) replyBitwise(w *resp.Writer, s span, op operation) {
	and, or, xor, found := int64(-1), int64(0), int64(0), false
	add := func(n int64) { and, or, xor, found = and&n, or|n, xor^n, true }
	a.eachNumber(s, func(numbers []int64) {
		for _, n := range numbers {
			if isDouble(n) {
				add(int64(doubleOf(n)))
			} else {
				add(n >> 1)
			}
		}
	}, func(text []byte) {
		if x, ok := parseNumber(text); ok {
			if n, ok := x.Int(); ok {
				add(n)
			}
		}
	})
	if found {
		w.Int([]int64{and, or, xor}[op-opAnd])
	} else {
		w.Null()
	}
}

// accumulator computes a sum, a minimum or a maximum. It uses integers for as long as they are exact.
type accumulator struct {
	op             operation
	found, inexact bool
	exact          int64
	number         core.Number // if inexact
	doubles        bool        // all elements so far were taken by addDoubles
	double         float64     // their result
	bound          float64     // for MIN and MAX: the best short decimal so far
}

func newAccumulator(op operation) accumulator { return accumulator{op: op, bound: math.NaN()} }

// addNumbers takes values of element.number.
func (r *accumulator) addNumbers(numbers []int64) {
	if !r.found {
		if numbers = r.addDoubles(numbers); len(numbers) == 0 {
			return
		}
		r.endDoubles()
	}
	if !r.inexact {
		numbers = r.addIntegers(numbers)
	}
	for _, n := range numbers {
		if !isDouble(n) {
			r.add(core.NumberOfInt(n >> 1))
		} else if f := doubleOf(n); r.op == opSum || !r.rejects(f) {
			r.add(core.NumberOfFloat(f))
		}
	}
}

// addText takes an element that is kept as a string.
func (r *accumulator) addText(text []byte) {
	mantissa, decimals, short := splitDecimal(text)
	short = short && len(text) <= maxShortDecimal
	if short && r.op != opSum && r.rejects(shortDecimal(text, mantissa, decimals)) {
		return
	}
	if short && decimals <= maxDecimals && mantissa != 0 { // newElement has found that it is not a double
		r.endDoubles()
		r.add(core.NumberOfDecimal(mantissa, decimals, text[0] == '-'))
	} else if x, ok := parseNumber(text); ok {
		r.endDoubles()
		r.add(x)
	}
}

// addIntegers takes integers for as long as the result stays exact, and returns the other numbers.
func (r *accumulator) addIntegers(numbers []int64) []int64 {
	x, i := r.exact, 0
	if !r.found && len(numbers) > 0 && !isDouble(numbers[0]) {
		x, i, r.found = numbers[0]>>1, 1, true
	}
	switch r.op {
	case opMin:
		for ; i < len(numbers) && !isDouble(numbers[i]); i++ {
			x = min(x, numbers[i]>>1)
		}
	case opMax:
		for ; i < len(numbers) && !isDouble(numbers[i]); i++ {
			x = max(x, numbers[i]>>1)
		}
	default: // the sum of two integers of 63 bits cannot overflow
		for ; i < len(numbers) && !isDouble(numbers[i]) && x^x<<1 >= 0; i++ {
			x += numbers[i] >> 1
		}
	}
	r.exact = x
	return numbers[i:]
}

// addDoubles takes doubles for as long as a double holds the result exactly, and returns the other
// numbers. It is much faster than core.Number.
func (r *accumulator) addDoubles(numbers []int64) []int64 {
	x, i := r.double, 0
	if !r.doubles && len(numbers) > 0 && isDouble(numbers[0]) {
		x, i, r.doubles = doubleOf(numbers[0]), 1, true
	}
	for op := r.op; i < len(numbers) && isDouble(numbers[i]); i++ {
		f := doubleOf(numbers[i])
		if op != opSum {
			if op == opMin && f < x || op == opMax && f > x {
				x = f
			}
		} else if sum := x + f; sum-x == f && sum-f == x {
			x = sum
		} else {
			break
		}
	}
	r.double = x
	return numbers[i:]
}

// endDoubles makes the result of addDoubles the result so far.
func (r *accumulator) endDoubles() {
	if r.doubles {
		r.add(core.NumberOfFloat(r.double))
		r.doubles = false
	}
}

// rejects reports whether a short decimal is worse than an earlier one. Doubles are enough to order those.
func (r *accumulator) rejects(f float64) bool {
	if r.op == opMin && f > r.bound || r.op == opMax && f < r.bound {
		return true
	}
	r.bound = f
	return false
}

func (r *accumulator) result() core.Number {
	if r.inexact {
		return r.number
	}
	return core.NumberOfInt(r.exact)
}

func (r *accumulator) add(x core.Number) {
	switch old := r.result(); {
	case !r.found:
	case r.op == opSum:
		x = old.Add(x)
	case r.op == opMin && !x.Less(old), r.op == opMax && !old.Less(x):
		return
	}
	r.number, r.found, r.inexact = x, true, true
}

func (a *view) replyArithmetic(w *resp.Writer, s span, op operation) {
	r := newAccumulator(op)
	a.eachNumber(s, r.addNumbers, r.addText)
	if r.endDoubles(); r.found {
		var buf [32]byte
		w.Bulk(r.result().Append(buf[:0]))
	} else {
		w.Null()
	}
}
