package vecmath

import "math"

// ToFloat16 rounds to the nearest IEEE 754 half-precision number. Overflow and NaN become infinite.
func ToFloat16(f float64) uint16 { return toHalf(f, 10, -14) }

// ToBFloat16 rounds to the nearest bfloat16. Overflow and NaN become infinite.
func ToBFloat16(f float64) uint16 { return toHalf(f, 7, -126) }

func toHalf(f float64, fractionBits, minExponent int) uint16 {
	sign := uint16(math.Float64bits(f)>>48) & 0x8000
	exponent := max(math.Ilogb(f), minExponent)
	if maxExponent := 1 - minExponent; exponent > maxExponent {
		return sign | 0x7fff>>fractionBits<<fractionBits
	}
	// The leading bit of the significand, and a carry from rounding, add to the exponent.
	significand := math.RoundToEven(math.Ldexp(math.Abs(f), fractionBits-exponent))
	return sign | (uint16(exponent-minExponent)<<fractionBits + uint16(significand))
}

// fromFloat16 converts a finite number. The factor is the difference between the exponents' biases.
func fromFloat16(h uint16) float32 {
	return math.Float32frombits(uint32(h&0x8000)<<16|uint32(h&0x7fff)<<13) * 0x1p112
}

func fromBFloat16(h uint16) float32 { return math.Float32frombits(uint32(h) << 16) }
