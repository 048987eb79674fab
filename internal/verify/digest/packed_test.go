package digest

import (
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
