package luanum

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"clusternode/internal/encoding/decimal"
)

// Format converts f to a string as Lua does, with C's "%.14g".
func Format(f float64) string {
	var buf [24]byte
	return string(Append(buf[:0], f))
}

// Append appends Format(f) to dst.
func Append(dst []byte, f float64) []byte {
	if math.Signbit(f) {
		dst, f = append(dst, '-'), -f
	}
	switch {
	case f < 1e14 && f == float64(int64(f)):
		return strconv.AppendInt(dst, int64(f), 10)
	case math.IsNaN(f):
		return append(dst, "nan"...)
	case math.IsInf(f, 0):
		return append(dst, "inf"...)
	}
	return strconv.AppendFloat(dst, f, 'g', 14, 64)
}

// Parse converts s to a number as Lua does. It accepts the syntax of C's
// strtod with white space around it, and ignores everything from a NUL byte on.
func Parse(s string) (float64, bool) {
	if f, ok := decimal.Parse(s); ok {
		return f, true
	}
	s, negative := cutSign(trimSpace(BeforeNUL(s)))
	f, ok := parseMagnitude(s)
	if negative {
		f = math.Copysign(f, -1)
	}
	return f, ok
}

func parseMagnitude(s string) (float64, bool) {
	switch {
	case s == "":
		return 0, false
	case strings.EqualFold(s, "inf"), strings.EqualFold(s, "infinity"):
		return math.Inf(1), true
	case spellsNaN(s):
		return math.NaN(), true
	case !isDigit(s[0]) && s[0] != '.', strings.Contains(s, "_"):
		return 0, false
	case hasHexPrefix(s) && !strings.ContainsAny(s, "pP"):
		s += "p0" // Go requires the exponent.
	}
	f, err := strconv.ParseFloat(s, 64)
	return f, err == nil || errors.Is(err, strconv.ErrRange)
}

// spellsNaN reports whether s is "nan" or "nan(payload)".
func spellsNaN(s string) bool {
	if len(s) < 3 || !strings.EqualFold(s[:3], "nan") {
		return false
	}
	for i := 4; i < len(s)-1; i++ {
		if !isDigit(s[i]) && !isLetter(s[i]) && s[i] != '_' {
			return false
		}
	}
	return len(s) == 3 || s[3] == '(' && s[len(s)-1] == ')'
}

// ParseInBase is tonumber with a base other than 10. Like C's strtoul, it wraps
// negative numbers around and saturates on overflow.
func ParseInBase(s string, base int) (float64, bool) {
	s, negative := cutSign(trimSpace(BeforeNUL(s)))
	if base == 16 && hasHexPrefix(s) {
		s = s[2:]
	}
	for i := range len(s) { // ParseUint stops checking when it overflows.
		if c := s[i]; !(isDigit(c) && int(c-'0') < base || isLetter(c) && int(c|0x20-'a')+10 < base) {
			return 0, false
		}
	}
	n, err := strconv.ParseUint(s, base, 64)
	if negative && err == nil {
		n = -n
	}
	return float64(n), s != ""
}

func cutSign(s string) (rest string, negative bool) {
	if s != "" && (s[0] == '-' || s[0] == '+') {
		return s[1:], s[0] == '-'
	}
	return s, false
}

// BeforeNUL returns the part of s that a C function would see.
func BeforeNUL(s string) string {
	if i := strings.IndexByte(s, 0); i >= 0 {
		return s[:i]
	}
	return s
}

func trimSpace(s string) string  { return strings.Trim(s, " \t\n\v\f\r") }
func hasHexPrefix(s string) bool { return len(s) > 2 && s[0] == '0' && s[1]|0x20 == 'x' }
func isDigit(c byte) bool        { return c-'0' < 10 }
func isLetter(c byte) bool       { return c|0x20-'a' < 26 }

// ToInt64 truncates f. On every platform, NaN and numbers out of range give
// math.MinInt64, as they do in Redis on x86-64.
func ToInt64(f float64) int64 {
	if f >= -(1<<63) && f < 1<<63 {
		return int64(f)
	}
	return math.MinInt64
}
