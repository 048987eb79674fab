package digest

import (
	"encoding/binary"
	"strconv"

	"clusternode/internal/listpack"
)

// The first bytes of a listpack's integers of 16, 24, 32 and 64 bits.
const firstWideInt, lastWideInt = 0xF1, 0xF4

var wideIntBytes = [...]int{2, 3, 4, 8}

// hashAt hashes an element of a listpack, and returns the position after it. BGSAVE copies a listpack without decoding
// it, so the common elements have fast paths.
func hashAt(lp []byte, pos int) (hash uint64, next int) {
	first := lp[pos]
	if n, ok := listpack.ShortString(first); ok {
		return hashText(lp[pos+1 : pos+1+n]), pos + n + 2
	}
	if first >= firstWideInt && first <= lastWideInt && pos+9 <= len(lp) {
		size := wideIntBytes[first-firstWideInt]
		unused := uint(64-8*size) & 63
		return hashInt(int64(binary.LittleEndian.Uint64(lp[pos+1:])) << unused >> unused), pos + size + 2
	}
	if n, next, ok := listpack.CanonicalInt(lp, pos); ok {
		return hashInt(n), next
	}
	return hashPacked(listpack.Get(lp, pos)), pos + listpack.Size(lp, pos)
}

// powersOfTen are exact, and so is any integer with fewer digits than there are powers.
var powersOfTen = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15}

// scoreOf parses the score of a sorted set in a listpack.
func scoreOf(v listpack.Value) float64 {
	if v.IsInt {
		return float64(v.N)
	}
	if score, ok := shortDecimal(v.S); ok {
		return score
	}
	score, _ := strconv.ParseFloat(string(v.S), 64) // a sorted set has only valid scores
	return score
}

// shortDecimal parses a number such as 12.5. The quotient of two exact numbers is rounded as ParseFloat rounds.
func shortDecimal(text []byte) (f float64, ok bool) {
	if len(text) > len(powersOfTen) {
		return 0, false
	}
	var digits int64
	point := -1
	for i, c := range text {
		switch {
		case c-'0' <= 9:
			digits = 10*digits + int64(c-'0')
		case c == '.' && point < 0:
			point = i
		default:
			return 0, false
		}
	}
	if point < 0 {
		return 0, false
	}
	return float64(digits) / powersOfTen[len(text)-1-point], true
}
