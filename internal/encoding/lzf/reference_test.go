package lzf

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// compressBytewise makes the choices of Compress one byte at a time.
func compressBytewise(src []byte, limit int) (dst []byte, ok bool) {
	seen := map[uint32]int{}
	from, i, end := 0, 0, len(src)-2
	used := func() int { return len(dst) + 1 + i - from }
	for i < end {
		last := seen[hash(three(src, i))]
		seen[hash(three(src, i))] = i
		if last == 0 || i-last > maxBack || three(src, last) != three(src, i) {
			if used() >= limit {
				return nil, false
			}
			if i++; i-from == maxLiteral {
				dst, from = appendLiterals(dst, src[from:i]), i
			}
			continue
		}
		if room := limit - used(); room <= 4 && (i > from || room <= 3) {
			return nil, false
		}
		n, most := 3, min(end-i, maxRepeat)
		for (n < most || most > 16 && n < 19) && src[i+n] == src[last+n] {
			n++
		}
		dst = appendRepeat(appendLiterals(dst, src[from:i]), n, i-last)
		i += n
		from = i
		for at := i - 2; at < i && i < end; at++ {
			seen[hash(three(src, at))] = at
		}
	}
	if used()+3 > limit {
		return nil, false
	}
	for ; from < len(src); from += maxLiteral {
		dst = appendLiterals(dst, src[from:min(from+maxLiteral, len(src))])
	}
	return dst, true
}

func TestAgainstBytewise(t *testing.T) {
	testrun.Tier2(t)
	var c Compressor
	r := rand.New(rand.NewPCG(3, 4))
	for round := range 1500 {
		size := minInput + r.IntN(600)
		if round%50 == 0 {
			size = 2*stepSize + r.IntN(100)
		}
		src := make([]byte, size)
		letters, noise := 1<<r.IntN(9), 1<<r.IntN(10)
		period := []int{1, 2, 17, maxBack, maxBack + 1}[r.IntN(5)]
		for i := range src {
			if src[i] = byte(r.IntN(letters)); i >= period && r.IntN(noise) > 0 {
				src[i] = src[i-period]
			}
		}
		whole, _ := compressBytewise(src, 1<<20)
		for _, limit := range []int{1 << 20, size - 4, len(whole) - 2 + r.IntN(8)} {
			want, wantOK := compressBytewise(src, limit)
			got, ok := c.Compress(nil, src, limit)
			require.Equal(t, wantOK, ok, "round %d", round)
			require.True(t, bytes.Equal(want, got), "round %d", round)
		}
		back, err := Decompress(nil, whole, size)
		require.NoError(t, err)
		require.True(t, bytes.Equal(src, back), "round %d", round)
	}
}

func appendRepeat(dst []byte, n, back int) []byte {
	o := back - 1
	if n-2 < 7 {
		dst = append(dst, byte((n-2)<<5|o>>8))
	} else {
		dst = append(dst, byte(7<<5|o>>8), byte(n-2-7))
	}
	return append(dst, byte(o))
}
