package lzf

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMeasurerAgreesWithDecompress(t *testing.T) {
	text := slices.Concat([]byte("a literal, and a literal again"), make([]byte, 700), []byte("the end"))
	valid, ok := new(Compressor).Compress(nil, text, len(text))
	require.True(t, ok)
	compare := func(src []byte) {
		_, want := Decompress(nil, src, len(text))
		for _, pieceSize := range []int{1, 7, len(valid)} {
			var m Measurer
			for piece := range slices.Chunk(src, pieceSize) {
				m.Add(piece)
			}
			require.Equal(t, want, m.End(uint64(len(text))), "%x", src)
		}
	}
	compare(valid)
	for i := range valid {
		compare(valid[:i])
		for bit := range 8 {
			damaged := bytes.Clone(valid)
			damaged[i] ^= 1 << bit
			compare(damaged)
		}
	}
}
