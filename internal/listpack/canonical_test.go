package listpack

import (
	"bytes"
	"encoding/binary"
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

// An integer of 16 to 32 bits is canonical only in its shortest form, and valid only with the right backlen.
func TestCanonicalWideIntegers(t *testing.T) {
	for _, text := range samples() {
		n, isInt := ParseInt([]byte(text))
		for width := 2; isInt && width <= 4; width++ {
			if n<<(64-8*width)>>(64-8*width) != n {
				continue
			}
			entry := binary.LittleEndian.AppendUint64([]byte{int16b + byte(width-2)}, uint64(n))[:1+width]
			entry = append(entry, byte(len(entry)))
			for _, rest := range [][]string{nil, {"eight more bytes"}} {
				lp := Splice(build(rest), HeaderSize, 0, entry, 1)
				_, same, ok := Canonical(lp, HeaderSize, 0)
				require.True(t, ok)
				require.Equal(t, len(entry) == IntEntrySize(n), same, "%d in %d bytes", n, width)
				lp[HeaderSize+len(entry)-1]++
				_, _, ok = Canonical(lp, HeaderSize, 0)
				require.False(t, ok)
			}
		}
		if isInt {
			require.Equal(t, n, Int(build([]string{text}), HeaderSize))
		}
	}
}
