package geo

import (
	"math"
	"math/bits"
	"strconv"
)

// AppendDistance appends f with four decimals.
func AppendDistance(dst []byte, f float64) []byte { return appendFixed(dst, f, 4, 1e4) }

// AppendDegrees appends f with 17 decimals.
func AppendDegrees(dst []byte, f float64) []byte { return appendFixed(dst, f, 17, 1e17) }

// appendFixed is strconv.AppendFloat in the format 'f', which is slow for more than 18
// digits. scale is 10^decimals.
func appendFixed(dst []byte, f float64, decimals int, scale uint64) []byte {
	a := math.Abs(f)
	if !(a >= 0x1p-11 && a < 0x1p52) { // the fraction or the integer would not fit in 64 bits
		return strconv.AppendFloat(dst, f, 'f', decimals, 64)
	}
	raw := math.Float64bits(a)
	mantissa, point := raw&(1<<52-1)|1<<52, 1075-raw>>52
	whole := mantissa >> point
	fraction, rest := bits.Mul64(mantissa<<(64-point), scale)
	if rest > 1<<63 || rest == 1<<63 && fraction&1 == 1 {
		if fraction++; fraction == scale {
			whole, fraction = whole+1, 0
		}
	}
	if f < 0 {
		dst = append(dst, '-')
	}
	dst = strconv.AppendUint(dst, whole, 10)
	at := len(dst)
	dst = strconv.AppendUint(dst, scale+fraction, 10) // the leading 1 preserves zeros
	dst[at] = '.'
	return dst
}
