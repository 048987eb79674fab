package digest

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/listpack"
)

func FuzzPackedElementsHashLikeTheirText(f *testing.F) {
	for _, text := range []string{"", "0", "-0", "007", "+1", "9223372036854775808", strings.Repeat("x", 64), strings.Repeat("1", 5000)} {
		f.Add(text)
	}
	for bits := range 64 {
		f.Add(strconv.FormatInt(1<<bits-1, 10))
		f.Add(strconv.FormatInt(-1<<bits, 10))
	}
	f.Fuzz(func(t *testing.T, text string) {
		entry := listpack.AppendEntry(nil, []byte(text))
		for _, rest := range []string{"\xff", "more elements\xff"} {
			hash, next := hashAt(append(entry, rest...), 0)
			require.Equal(t, hashText([]byte(text)), hash)
			require.Equal(t, len(entry), next)
		}
	})
}

func FuzzScoresParseLikeParseFloat(f *testing.F) {
	for _, text := range []string{"", ".", "0.1", "-0.1", "1.", ".5", "1.2.3", "1e3", "inf", "12", "999999999.999999", "9007199254740.993", ".000000000000003"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := scoreOf(listpack.Value{S: []byte(text)})
		if want, err := strconv.ParseFloat(text, 64); err == nil {
			require.Equal(t, math.Float64bits(want), math.Float64bits(got))
		}
	})
}
