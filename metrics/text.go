package metrics

import (
	"math/bits"
	"slices"
	"strconv"
)

var powersOfTen = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

// appendInt is strconv.AppendInt in base 10, without its copy from a buffer.
func appendInt(b []byte, n int64) []byte {
	if uint64(n) < 10 {
		return append(b, '0'+byte(n))
	}
	if n < 0 {
		return strconv.AppendInt(b, n, 10)
	}
	u := uint64(n)
	digits := bits.Len64(u) * 1233 >> 12 // 1233/4096 is about log10(2)
	if u >= powersOfTen[digits] {
		digits++
	}
	b = slices.Grow(b, digits)[:len(b)+digits]
	for to := b[len(b)-digits:]; len(to) > 0; to = to[:len(to)-1] {
		to[len(to)-1], u = '0'+byte(u%10), u/10
	}
	return b
}

// special marks the bytes that may be escaped or replaced in a value or in the name of a row.
var special = func() (table [256]bool) {
	for c := range table {
		table[c] = c < ' ' || c > '~' || c == ',' || c == '=' || c == '#' || c == ':'
	}
	return table
}()

// plain reports whether text has no special byte.
func plain(text string) bool {
	for i := range len(text) {
		if special[text[i]] {
			return false
		}
	}
	return true
}
