package core

import (
	"bytes"
	"math"
	"math/big"
	"math/bits"
	"strconv"

	"clusternode/internal/encoding/longdouble"
)

// Number is C's long double, for the commands of registered types that compute as Redis does.
type Number struct {
	v   longdouble.Float
	nan bool
}

// ParseNumber reads what INCRBYFLOAT reads, and infinities.
func ParseNumber(text []byte) (Number, bool) {
	v, ok := longdouble.Parse(text)
	return Number{v: v}, ok
}

// NumberOfInt converts an integer exactly.
func NumberOfInt(n int64) Number { return exactNumber(uint64(max(n, -n)), 0, n < 0) }

// NumberOfFloat converts a finite double exactly.
func NumberOfFloat(f float64) Number {
	fraction, exp := math.Frexp(math.Abs(f))
	return exactNumber(uint64(fraction*(1<<53)), exp-53, math.Signbit(f))
}

// NumberOfDecimal is what ParseNumber reads for digits that are not all 0, of which 1 to 27 follow the point.
func NumberOfDecimal(digits uint64, decimals int, negative bool) Number {
	v := longdouble.Quotient(digits, longdouble.PowersOf5[decimals], -decimals)
	v.Negative = negative
	return Number{v: v}
}

func exactNumber(mant uint64, exp int, negative bool) Number {
	if mant == 0 {
		return Number{v: longdouble.Float{Negative: negative}}
	}
	n := bits.LeadingZeros64(mant)
	return Number{v: longdouble.Float{Mant: mant << n, Exp: exp - n, Negative: negative}}
}

// Add returns the rounded sum.
func (x Number) Add(y Number) Number {
	switch {
	case x.nan || y.nan || x.v.Infinite && y.v.Infinite && x.v.Negative != y.v.Negative:
		return Number{nan: true}
	case x.v.Infinite:
		return x
	case y.v.Infinite:
		return y
	}
	sum, ok := x.v.Add(y.v)
	if sum.Mant == 0 {
		sum.Negative = x.v.Negative && y.v.Negative
	}
	sum.Infinite = !ok && sum.Exp > 0
	return Number{v: sum}
}

// Less reports whether x < y.
func (x Number) Less(y Number) bool { return !x.nan && !y.nan && x.v.Less(y.v) }

// Int truncates x. It reports false if that is not an int64.
func (x Number) Int() (int64, bool) {
	if x.nan || x.v.Infinite || x.v.Mant != 0 && x.v.Exp >= 0 {
		return math.MinInt64, x == NumberOfInt(math.MinInt64)
	}
	n := int64(x.v.Mant >> max(-x.v.Exp, 0))
	if x.v.Negative {
		n = -n
	}
	return n, true
}

// Append appends x with 17 significant digits, as "%.17Lg" does.
func (x Number) Append(b []byte) []byte {
	if x.nan {
		return append(b, "nan"...)
	}
	if x.v.Negative {
		b, x.v.Negative = append(b, '-'), false
	}
	if x.v.Infinite {
		return append(b, "inf"...)
	}
	if x.v.Mant == 0 {
		return append(b, '0')
	}
	if shift := -x.v.Exp; shift > 0 && shift < 64 && x.v.Mant>>shift < 1e17-1 {
		return appendFixed(b, x.v.Mant>>shift, x.v.Mant<<(64-shift))
	}
	f := new(big.Float).SetUint64(x.v.Mant)
	return f.SetMantExp(f, x.v.Exp).Append(b, 'g', 17)
}

// appendFixed is Append for whole + fraction/2^64, where whole has 1 to 17 digits, even after rounding.
func appendFixed(b []byte, whole, fraction uint64) []byte {
	scale := uint64(1)
	for n := whole; n < 1e16; n *= 10 {
		scale *= 10
	}
	decimals, rest := bits.Mul64(fraction, scale)
	if rest > 1<<63 || rest == 1<<63 && (whole*scale+decimals)&1 != 0 {
		if decimals++; decimals == scale {
			whole, decimals = whole+1, 0
		}
	}
	if b = strconv.AppendUint(b, whole, 10); decimals == 0 {
		return b
	}
	point := len(b)
	b = strconv.AppendUint(b, scale+decimals, 10) // the leading 1 keeps the zeros behind it
	b[point] = '.'
	return bytes.TrimRight(b, "0")
}
