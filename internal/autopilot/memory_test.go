package autopilot

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestCompressedSlotsNeedTheirPlainSizeWithoutCompression(t *testing.T) {
	for _, targetCompresses := range []bool{false, true} {
		s := formed(t, 2, 0, "ab")
		s.limitMemory(false, &[slots.Count]int{1: 30 << 20, 8193: 30 << 20})
		for i := range s.Nodes {
			s.Nodes[i].Compresses, s.Nodes[i].Saved = targetCompresses, 60<<20
		}
		s.scale(t, 1, 0)
		_, waitsFor := Preview(s)
		if targetCompresses {
			require.Empty(t, waitsFor)
		} else {
			require.Contains(t, waitsFor, "Raise maxmemory")
		}
	}
}
