package listpack

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestCanonicalEqualsValid(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(1, 2))
	const letters = "-0199999az"
	for range 20000 {
		lp, count := AppendEmpty(nil)[:HeaderSize], r.IntN(12)
		for range count {
			text := make([]byte, r.IntN([]int{4, 7, 70}[r.IntN(3)]))
			for i := range text {
				text[i] = letters[r.IntN(len(letters))]
			}
			lp = AppendEntry(lp, text)
		}
		lp = append(lp, end)
		FixHeader(lp, count)
		for range r.IntN(3) {
			lp[r.IntN(len(lp))] = []byte{byte(r.Uint32()), '1', '-', str6 | byte(r.IntN(64)), int13, 0}[r.IntN(6)]
		}
		n, same, ok := Canonical(lp, HeaderSize, 0)
		require.Equal(t, Valid(lp, true, nil), ok)
		if ok {
			elements := read(lp)
			require.Len(t, elements, n)
			require.Equal(t, bytes.Equal(build(elements), lp), same)
		}
	}
}
