package document

import (
	"math"
	"slices"
	"strconv"
)

// Precision is a floating-point format in which Redis packs arrays of floats.
type Precision struct {
	Name        string
	digits      int // binary digits of the significand
	minExponent int // of the smallest normal number, as math.Frexp returns it
	max         float64
}

// The formats of JSON.SET's FPHA option.
var (
	FP16 = &Precision{"FP16", 11, -13, 65504}
	BF16 = &Precision{"BF16", 8, -125, 0x1.fep127}
	FP32 = &Precision{"FP32", 24, -125, math.MaxFloat32}
	FP64 = &Precision{"FP64", 53, -1021, math.MaxFloat64}

	Precisions = []*Precision{FP16, BF16, FP32, FP64}
)

// Narrowest returns the first format that holds all the floats exactly.
func Narrowest(floats []float64) *Precision {
	for _, p := range []*Precision{FP16, BF16, FP32} {
		if !slices.ContainsFunc(floats, func(f float64) bool { return math.Abs(f) > p.max || p.round(f) != f }) {
			return p
		}
	}
	return FP64
}

// round returns the nearest number of the format, which may exceed its range.
func (p *Precision) round(f float64) float64 {
	_, exponent := math.Frexp(f)
	shift := p.digits - max(exponent, p.minExponent)
	return math.Ldexp(math.RoundToEven(math.Ldexp(f, shift)), -shift)
}

// Shorten returns the decimal that Redis prints for a number of the format in an array. It rounds to that number.
func (p *Precision) Shorten(f float64) float64 {
	switch {
	case p == FP32:
		short, _ := strconv.ParseFloat(strconv.FormatFloat(f, 'e', -1, 32), 64)
		return short
	case p == FP64 || f == math.Trunc(f):
		return f
	}
	away := math.Nextafter(f, 2*f) // a tie rounds away from zero
	for decimals := range 5 {
		if short, _ := strconv.ParseFloat(strconv.FormatFloat(away, 'e', decimals, 64), 64); p.round(short) == f {
			return short
		}
	}
	return f
}

// appendOriginal appends a number of the format as release 0.3.0 did.
func (p *Precision) appendOriginal(b []byte, f float64) Value {
	if p == FP64 {
		return AppendFloat(b, f, 64)
	}
	return AppendFloat(b, f, 32)
}
