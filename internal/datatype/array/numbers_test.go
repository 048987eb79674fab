package array

import (
	"math/rand/v2"
	"testing"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype"

	"github.com/stretchr/testify/require"
)

func TestShortcutsAgreeWithParsingEachElement(t *testing.T) {
	for seed := range 3 * valueKinds {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		h, step := newHost(t, 0), []uint64{1, 300, 1 << 50}[seed%3]
		for i := range uint64(600) {
			a := edit(datatype.Open(h))
			a.addRun(i*step, [][]byte{[]byte(randomValue(r, seed%valueKinds))})
			require.NoError(t, a.set())
			a.close()
		}
		a := h.view()
		for i := range 60 {
			s := span{lo: r.Uint64N(600 * step)}
			s.hi = s.lo + r.Uint64N(300*step)>>r.IntN(8)
			got, want := newAccumulator(operation(i%3)), newAccumulator(operation(i%3))
			a.eachNumber(s, got.addNumbers, got.addText)
			got.endDoubles()
			a.each(s, func(e *element) bool {
				if x, ok := parseNumber(e.bytes(new(digits))); ok {
					want.add(x)
				}
				return true
			})
			require.Equal(t, want.found, got.found)
			require.Equal(t, want.result(), got.result(), "seed %d, %v", seed, s)
		}
	}
}

func FuzzMayBeNumber(f *testing.F) {
	for _, text := range []string{"1.", ".5", "+INF", "infinity", "0xAb", "-0x.8p1", "1e5", "nan", ""} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		_, ok := core.ParseNumber(text)
		require.True(t, !ok || mayBeNumber(text))
	})
}
