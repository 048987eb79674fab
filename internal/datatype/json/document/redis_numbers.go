package document

import (
	"bytes"
	"math"
	"math/big"
	"strconv"
)

// parseLikeRedis returns the float that Redis reads from a valid number. Redis converts the leading digits and the
// power of ten separately, so its result can differ from the nearest float in the last bits.
func parseLikeRedis(text []byte) float64 {
	if text[0] == '-' {
		return -parseLikeRedis(text[1:])
	}
	var exponent int64
	if at := bytes.IndexAny(text, "eE"); at >= 0 {
		exponent, _ = strconv.ParseInt(string(text[at+1:]), 10, 32) // saturates
		text = text[:at]
	}
	var significand uint64
	take := func(digits []byte) (n int64) {
		for _, c := range digits {
			if significand > (math.MaxUint64-uint64(c-'0'))/10 {
				break
			}
			significand = significand*10 + uint64(c-'0')
			n++
		}
		return n
	}
	whole, fraction, _ := bytes.Cut(text, []byte("."))
	exponent += int64(len(whole)) - take(whole)
	exponent -= take(fraction)
	f := float64(significand)
	for ; exponent < -308 && f != 0; exponent += 308 {
		f /= 1e308
	}
	switch {
	case f == 0:
		return 0
	case exponent < 0:
		return f / powerOfTen(-exponent)
	}
	return f * powerOfTen(exponent)
}

// powerOfTen is correctly rounded, which math.Pow10 is not for large n.
func powerOfTen(n int64) float64 {
	f, _ := strconv.ParseFloat("1e"+strconv.FormatInt(n, 10), 64) // an error gives an infinity
	return f
}

// roundedPower returns the float nearest to x**y, as the C library nearly always does. math.Pow is less accurate.
func (d *Doc) roundedPower(x, y float64) float64 {
	estimate := math.Pow(x, y)
	if estimate == 0 || x == 0 || math.Abs(x) == 1 || math.IsInf(estimate, 0) || math.IsNaN(estimate) {
		return estimate
	}
	const bits = 128
	number := func(f float64) *big.Float { return new(big.Float).SetPrec(bits).SetFloat64(math.Abs(f)) }
	result, square, root := number(1), number(x), number(x)
	whole, fraction := math.Modf(math.Abs(y))
	for n := uint64(whole); n > 0; n >>= 1 { // it fits, because the estimate is finite and not 0
		if d.Spend(10); n&1 != 0 {
			result.Mul(result, square)
		}
		square.Mul(square, square)
	}
	for i := 0; i < bits && fraction != 0; i++ {
		d.Spend(100)
		root.Sqrt(root)
		if fraction *= 2; fraction >= 1 {
			result.Mul(result, root)
			fraction--
		}
	}
	if y < 0 {
		result.Quo(number(1), result)
	}
	f, _ := result.Float64()
	return math.Copysign(f, estimate)
}
