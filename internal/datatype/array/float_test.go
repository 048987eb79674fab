package array

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"clusternode/internal/testing/testrun"
)

func TestSplitDecimalAgainstARegexp(t *testing.T) {
	const alphabet = "00112233445566778899....-/:\x00\x1e\xb1"
	decimal, r := regexp.MustCompile(`^-?([0-9]+)\.([0-9]+)$`), rand.New(rand.NewPCG(1, 2))
	for range 100_000 {
		text := make([]byte, r.IntN(12))
		for i := range text {
			text[i] = alphabet[r.IntN(len(alphabet))]
		}
		mantissa, decimals, ok := splitDecimal(text)
		parts := decimal.FindStringSubmatch(string(text))
		if ok != (parts != nil) {
			t.Fatalf("%q: ok is %v", text, ok)
		}
		if !ok {
			continue
		}
		if want, _ := strconv.ParseUint(strings.Join(parts[1:], ""), 10, 64); mantissa != want || decimals != len(parts[2]) {
			t.Fatalf("%q gives %d and %d", text, mantissa, decimals)
		}
	}
}

func TestElementsKeepTheirText(t *testing.T) {
	testrun.Tier2(t)
	texts := strings.Fields("0.0 -0.0 0.5 -0.5 0.03125 0.00390625 0.001953125 10.0 1.50 01.5 -9999999999999.5 99999999999999.5 " +
		"4611686018427387903 4611686018427387904 -4611686018427387904 -4611686018427387905 -9223372036854775808")
	r := rand.New(rand.NewPCG(3, 4))
	for range 50_000 {
		texts = append(texts, strconv.FormatFloat(float64(int64(r.Uint64())>>r.IntN(64))/float64(int(1)<<r.IntN(12)), 'f', r.IntN(11)-1, 64))
	}
	for _, text := range texts {
		e := newElement(0, []byte(text))
		if got := e.bytes(new(digits)); string(got) != text {
			t.Fatalf("%s became %s", text, got)
		}
		if want, _ := strconv.ParseFloat(text, 64); isDouble(e.number) && doubleOf(e.number) != want {
			t.Fatalf("%s became %v", text, doubleOf(e.number))
		}
	}
}
