package luanum

import "math"

// Go's powers and logarithms are less exact than C's, and scripts notice when
// they round: math.floor(math.log10(1000)) would be 2. The functions in this
// file compute with the extra precision of wide.go and round once.

// maxExponent is an x for which e^x overflows and e^-x underflows.
const maxExponent = 750

func isPositiveFinite(x float64) bool { return x > 0 && x <= math.MaxFloat64 }

// Exp returns e^x.
func Exp(x float64) float64 {
	if math.Abs(x) < maxExponent {
		return wide{high: x}.exp()
	}
	return math.Exp(x)
}

// Log returns the natural logarithm.
func Log(x float64) float64 {
	if isPositiveFinite(x) {
		return wideLog(x).high
	}
	return math.Log(x)
}

// Log10 returns the decimal logarithm.
func Log10(x float64) float64 {
	if isPositiveFinite(x) {
		return wideLog(x).mul(wideLog10E).high
	}
	return math.Log(x)
}

// Pow returns x^y, correctly rounded in all but rare cases.
func Pow(x, y float64) float64 {
	if y == 2 {
		return x * x
	}
	if isPositiveFinite(x) && y != 0.5 && (y != math.Trunc(y) || x != math.Trunc(x)) { // needs no estimate
		if exponent := wideLog(x).mul(wide{high: y}); math.Abs(exponent.high) < 700 {
			return exponent.exp()
		}
	}
	estimate := math.Pow(x, y)
	size := math.Abs(estimate)
	exact := y == 0 || y == 0.5 || math.Abs(x) == 1 ||
		y == math.Trunc(y) && (x == 2 || y > 0 && x == math.Trunc(x) && size < 1<<53)
	if exact || !isPositiveFinite(size) {
		return SignNaN(estimate, x, y)
	}
	return math.Copysign(wideLog(math.Abs(x)).mul(wide{high: y}).exp(), estimate)
}

// NegativeNaN is the result of most invalid operations in Redis on x86-64.
// The sign is visible: it prints as "-nan".
var NegativeNaN = math.Float64frombits(0xFFF8 << 48)

// SignNaN returns the result of an operation on x and y. If that is NaN, it has
// the sign that it has in Redis.
func SignNaN(result, x, y float64) float64 {
	switch {
	case !math.IsNaN(result):
		return result
	case math.IsNaN(x):
		return x
	case math.IsNaN(y):
		return y
	}
	return NegativeNaN
}
