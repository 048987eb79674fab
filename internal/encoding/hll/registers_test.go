package hll

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// randomRegisters are scattered or adjacent, with few or many different values.
func randomRegisters(r *rand.Rand) (registers [Registers]byte) {
	span, values := 1<<(4+r.IntN(11)), []int{1, 2, 5, 32, 63}[r.IntN(5)]
	start := r.IntN(2) * (Registers - span)
	for range r.IntN(1 << r.IntN(12)) {
		registers[start+r.IntN(span)] = byte(1 + r.IntN(values))
	}
	return registers
}

func TestRaiseAllMatchesRaise(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(5, 6))
	for range 300 {
		limit := []int{0, 300, 3000, 20000}[r.IntN(4)]
		want := AppendNew(nil)
		got := slices.Clone(want)
		var union, merged [Registers]byte
		for range 3 {
			registers := randomRegisters(r)
			var histogram [64]int
			for i, v := range registers {
				if v > 0 {
					want, _, _ = Raise(want, i, v, limit)
				}
				union[i] = max(union[i], v)
				histogram[union[i]]++
			}
			var ok bool
			got, ok = RaiseAll(got, &registers, limit)
			require.True(t, ok)
			Stale(want)
			Stale(got)
			require.Equal(t, want, got)

			require.True(t, Merge(&registers, got))
			require.True(t, Merge(&merged, got))
			require.True(t, registers == union && merged == union)
			n, ok := Count(got)
			require.True(t, ok)
			require.Equal(t, estimate(&histogram), n)
			require.Equal(t, n, CountRegisters(&union))
		}
	}
}

// TestDenseForms compares the portable functions and those for this CPU with single registers.
func TestDenseForms(t *testing.T) {
	r := rand.New(rand.NewPCG(9, 10))
	for _, values := range []int{1, 2, 20, 64} {
		var dense [DenseSize]byte
		var start, union [Registers]byte
		var histogram [64]int
		for i := range HeaderSize {
			dense[i] = 0xff
		}
		packed := dense
		for i := range start {
			v := byte(r.IntN(values))
			setDense(dense[HeaderSize:], i, v)
			start[i] = byte(r.IntN(values))
			union[i] = max(start[i], v)
			setDense(packed[HeaderSize:], i, union[i])
			histogram[union[i]]++
		}
		for _, merge := range []func(*[Registers]byte, *[DenseSize]byte){mergeDense, mergeWords} {
			got := start
			merge(&got, &dense)
			require.True(t, got == union)
		}
		for _, pack := range []func(*[DenseSize]byte, *[Registers]byte){packDense, packWords} {
			got := append(dense[:], "after"...)
			pack((*[DenseSize]byte)(got), &union)
			require.True(t, string(got) == string(packed[:])+"after")
		}
		require.Equal(t, histogram, histogramOf(&union))
		require.Equal(t, histogram, histogramOfWords(&union))
	}
}

// TestSeek compares seek with a walk over single runs, also in corrupt bytes.
func TestSeek(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	for range 5000 {
		b := AppendNew(nil)[:HeaderSize]
		alternating := r.IntN(3) * 4 // of nine runs, these are a long run of zeros and a value, as between few elements
		for range r.IntN(200) {
			if r.IntN(9) < alternating {
				b = appendValues(appendZeros(b, maxZeros+1+r.IntN(250)), 1+r.IntN(4), 1+byte(r.IntN(32)))
				continue
			}
			op := byte(r.Uint32())
			if op>>6 == 1 && r.IntN(10) > 0 {
				op &= 63
			} else if op>>6 == 1 {
				op &= 0x41
			}
			b = append(b, op)
		}
		i := r.IntN(3000)
		want, wantPrev, wantRun := firstRun, firstRun, run{}
		for want.at < len(b) {
			next := runAt(b[want.at:])
			if next.size == 0 || i < want.first+next.n {
				wantRun = next
				break
			}
			wantPrev, want = want, cursor{want.at + next.size, want.first + next.n}
		}
		found, prev, got := seek(b, firstRun, i)
		require.Equal(t, wantRun, got)
		require.Equal(t, [2]cursor{want, wantPrev}, [2]cursor{found, prev})
	}
}
