package decimal

import (
	"math"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var syntax = regexp.MustCompile(`^-?[0-9]+(\.[0-9]*)?$`)

func check(t *testing.T, text string) {
	got, ok := Parse(text)
	if !ok {
		digits := len(strings.NewReplacer("-", "", ".", "").Replace(text))
		require.False(t, syntax.MatchString(text) && digits <= maxDigits, "%q was declined", text)
		return
	}
	want, err := strconv.ParseFloat(text, 64)
	if err != nil || math.Float64bits(want) != math.Float64bits(got) {
		t.Fatalf("%q: got %v, want %v (%v)", text, got, want, err)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"", "-", "-0", "0.", ".5", "1.2.3", "1e5", "1e+", "1.5e+1x", "0e-27",
		"+1", "1 ", "9999999999999999999",
		"18446744073709551616", "9007199254740993", "9007199254740992.5",
		"0.000000000000000001", "-4503599627370497.5"} {
		f.Add(text)
	}
	f.Fuzz(check)
}

func TestRoundsAsStrconv(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for range 200_000 {
		digits := strconv.FormatUint(rng.Uint64N(1e19)>>rng.IntN(16), 10)
		point := 1 + rng.IntN(len(digits))
		check(t, digits[:point]+"."+digits[point:])
		check(t, digits[:1]+"."+digits[1:]+"e"+[]string{"+", "-"}[rng.IntN(2)]+strconv.Itoa(rng.IntN(30)))
		// Between 2^52 and 2^53, the halves are ties.
		tie := strconv.FormatUint(1<<52+rng.Uint64N(1<<52), 10)
		check(t, tie+[]string{".5", ".500", ".499", ".501"}[rng.IntN(4)])
	}
}
