package slots

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWeightFindsGapsAndOverlaps(t *testing.T) {
	all := Weight(Range{0, Count - 1})
	for s := Slot(1); s < Count-1; s++ {
		require.Equal(t, all, Weight(Range{0, s})+Weight(Range{s + 1, Count - 1}))
		require.NotEqual(t, all, Weight(Range{0, s - 1})+Weight(Range{s + 1, Count - 1}))
		require.NotEqual(t, all, Weight(Range{0, s})+Weight(Range{s, Count - 1}))
	}
}
