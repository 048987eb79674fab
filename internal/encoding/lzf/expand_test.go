package lzf

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// expandBytewise is the format's definition.
func expandBytewise(src []byte) (out []byte, ok bool) {
	for len(src) > 1 {
		control := int(src[0])
		if src = src[1:]; control < maxLiteral {
			if control >= len(src) {
				return out, false
			}
			out, src = append(out, src[:control+1]...), src[control+1:]
			continue
		}
		length := control>>5 + 2
		if length == 9 {
			length, src = length+int(src[0]), src[1:]
		}
		if len(src) == 0 || control&31<<8+int(src[0]) >= len(out) {
			return out, false
		}
		for range length {
			out = append(out, out[len(out)-1-control&31<<8-int(src[0])])
		}
		src = src[1:]
	}
	return out, len(src) == 0
}

func TestDecompressAgainstBytewise(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		var src []byte
		for size, runs := 0, r.IntN(200); runs > 0; runs-- {
			n := 1 + r.IntN(maxLiteral)
			if size == 0 || r.IntN(2) == 0 {
				src = append(src, byte(n-1))
				for range n {
					src = append(src, byte(r.Uint32()))
				}
			} else {
				n = 3 + r.IntN([]int{20, maxRepeat - 2}[r.IntN(2)])
				src = appendRepeat(src, n, 1+r.IntN(min(size, []int{20, maxBack}[r.IntN(2)])))
			}
			size += n
		}
		if len(src) > 0 && r.IntN(2) == 0 {
			src[r.IntN(len(src))] = byte(r.Uint32())
		}
		want, ok := expandBytewise(src)
		got, err := Decompress(nil, src, len(want))
		require.Equal(t, ok, err == nil)
		require.True(t, !ok || bytes.Equal(want, got))
		_, err = Decompress(nil, src, len(want)+1+r.IntN(1000))
		require.Error(t, err)

		// Nothing is written outside the output, even if it is too short.
		const margin = 2 * maxRepeat
		size := len(want) - r.IntN(2)*r.IntN(len(want)+1)
		guarded := bytes.Repeat([]byte{0xA5}, margin+size+margin)
		require.Equal(t, ok && size == len(want), expand(guarded[margin:margin+size], src))
		require.Equal(t, 2*margin, bytes.Count(guarded[:margin], []byte{0xA5})+bytes.Count(guarded[margin+size:], []byte{0xA5}))
	}
}
