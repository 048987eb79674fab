package coldcopy

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// Copy has the result of the built-in copy for every alignment and overlap, and changes nothing else.
func TestCopy(t *testing.T) {
	testrun.Tier2(t)
	original := make([]byte, 3<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(original)
	check := func(to, from, n int) {
		area := original[:max(to, from)+n+128]
		want, got := bytes.Clone(area), bytes.Clone(area)
		copy(want[to:], want[from:from+n])
		Copy(got[to:], got[from:from+n])
		require.True(t, bytes.Equal(want, got), "%d bytes from %d to %d", n, from, to)
	}
	for to := range 65 {
		for _, extra := range []int{0, 1, 63} {
			check(to, 2*MinSize+to%7, MinSize+extra)
		}
	}
	check(5, 5<<18, 1<<20+1<<17+7)
	for _, n := range []int{0, 1, MinSize - 1, MinSize, 1<<20 - 1, 1 << 20} {
		for _, distance := range []int{0, 8, 64, max(n-1, 0), n, n + 1} {
			check(3, 3+distance, n)
			check(3+distance, 3, n)
		}
	}
}

func TestCopyStopsAtTheEndOfTheDestination(t *testing.T) {
	area, src := make([]byte, 2*MinSize), bytes.Repeat([]byte{1}, 2*MinSize)
	Copy(area[:MinSize], src)
	require.Equal(t, MinSize, bytes.Count(area, []byte{1}))
}
