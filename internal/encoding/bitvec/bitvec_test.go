package bitvec

import (
	"bytes"
	"math/bits"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// eachInput calls f with unaligned random slices of all short lengths and one long one.
func eachInput(f func(a, b []byte)) {
	r := rand.New(rand.NewPCG(1, 2))
	random := func(n int) []byte {
		p := make([]byte, n+r.IntN(32))
		for i := range p {
			p[i] = byte(r.Uint32())
		}
		return p[len(p)-n:]
	}
	for n := range 300 {
		f(random(n), random(n))
	}
	f(random(200_001), random(200_001))
}

func TestOperations(t *testing.T) {
	for name, op := range map[string]struct {
		bytewise func(a, b byte) byte
		forms    []func(dst, a, b []byte)
	}{
		"and":    {func(a, b byte) byte { return a & b }, []func(dst, a, b []byte){And, andWords}},
		"or":     {func(a, b byte) byte { return a | b }, []func(dst, a, b []byte){Or, orWords}},
		"andnot": {func(a, b byte) byte { return a &^ b }, []func(dst, a, b []byte){AndNot, andNotWords}},
		"xor":    {func(a, b byte) byte { return a ^ b }, []func(dst, a, b []byte){Xor}},
		"not": {func(a, _ byte) byte { return ^a }, []func(dst, a, b []byte){
			func(dst, a, _ []byte) { Not(dst, a) }, func(dst, a, _ []byte) { notWords(dst, a) },
		}},
	} {
		eachInput(func(a, b []byte) {
			n := len(a)
			want := make([]byte, n+64) // the bytes after the destination must stay zero
			for i := range a {
				want[i] = op.bytewise(a[i], b[i])
			}
			for _, form := range op.forms {
				got := make([]byte, n+64)
				form(got[:n], a, b)
				require.True(t, bytes.Equal(want, got), "%s of %d bytes", name, n)
				copy(got, a)
				form(got[:n], got, b)
				require.True(t, bytes.Equal(want, got), "%s of %d bytes in place", name, n)
			}
		})
	}
}

func TestCount(t *testing.T) {
	eachInput(func(p, _ []byte) {
		want := int64(0)
		for _, b := range p {
			want += int64(bits.OnesCount8(b))
		}
		require.Equal(t, want, Count(p))
		require.Equal(t, want, countWords(p))
		require.EqualValues(t, 8*len(p), Count(bytes.Repeat([]byte{0xff}, len(p))))
	})
}
