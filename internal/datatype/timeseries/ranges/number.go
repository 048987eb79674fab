package ranges

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
)

// appendValue formats a value for RESP2, with the fewest digits that identify it. A value has an
// exponent if it is below 1, or above 2^52 and would need zeros after its digits.
func appendValue(b []byte, v float64) []byte {
	if math.IsNaN(v) {
		return append(b, "NaN"...)
	}
	if math.Signbit(v) {
		b, v = append(b, '-'), -v
	}
	switch {
	case math.IsInf(v, 0):
		return append(b, "Infinity"...)
	case v <= 1<<52 && v == float64(int64(v)):
		return appendUint(b, uint64(v))
	case v >= 1 && v < 1e9 && float64(millionths(v))/1e6 == v: // no two numbers of 15 digits share a double
		n := uint64(millionths(v))
		fraction := digits(n % 1e6 * 100)
		return appendDigits(append(appendUint(b, n/1e6), '.'), fraction, 8-bits.LeadingZeros64(fraction)/8)
	case v >= 1 && v < 1e17:
		if plain := strconv.AppendFloat(b, v, 'f', -1, 64); plain[len(plain)-1] != '0' {
			return plain
		}
	}
	b = strconv.AppendFloat(b, v, 'E', -1, 64)
	switch sign := bytes.LastIndexByte(b, 'E') + 1; {
	case b[sign] == '+':
		return append(b[:sign], b[sign+1:]...)
	case b[sign+1] == '0':
		return append(b[:sign+1], b[sign+2])
	}
	return b
}

func millionths(v float64) int64 { return int64(v*1e6 + 0.5) }

// appendUint is strconv.AppendUint, but converts eight digits at a time. It may overwrite unused capacity.
func appendUint(b []byte, n uint64) []byte {
	if n >= 1e8 {
		return appendDigits(appendUint(b, n/1e8), digits(n%1e8), 8)
	}
	d := digits(n)
	zeros := min(bits.TrailingZeros64(d)/8, 7)
	return appendDigits(b, d>>(8*zeros), 8-zeros)
}

// digits returns the eight digits of a number, the first in the lowest byte. It divides both halves
// by 100 with one multiplication, and then all quarters by 10.
func digits(n uint64) uint64 {
	halves := n/1e4 | n%1e4<<32
	hundreds := halves * 10486 >> 20 & 0x7f_0000007f
	quarters := hundreds | (halves-100*hundreds)<<16
	tens := quarters * 103 >> 10 & 0xf_000f_000f_000f
	return tens | (quarters-10*tens)<<8
}

func appendDigits(b []byte, digits uint64, count int) []byte {
	return binary.LittleEndian.AppendUint64(b, digits|0x30303030_30303030)[:len(b)+count]
}
