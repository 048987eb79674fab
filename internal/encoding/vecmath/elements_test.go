package vecmath

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
)

func TestKernelsOfEveryElement(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for e := range Uint8 + 1 {
		// Small integers are exact in every type, and so are their sums.
		grow := func(vector *[]byte) float64 {
			n := random.IntN(256)
			if e != Uint8 {
				n -= 128
			}
			f := float64(n)
			var err error
			*vector, err = binary.Append(*vector, binary.NativeEndian, []any{float32(f), f, ToFloat16(f), ToBFloat16(f), int8(n), uint8(n)}[e])
			require.NoError(t, err)
			return f
		}
		var a, b []byte
		var dot, l2 float64
		for len(a) < 13*Block {
			x, y := grow(&a), grow(&b)
			dot += x * y
			l2 += (x - y) * (x - y)
			if len(a)%Block != 0 {
				continue
			}
			for _, k := range []Kernels{e.Kernels(), e.portable()} {
				require.Equal(t, dot, k.Dot.One(address(a), address(b), len(a)), e)
				require.Equal(t, l2, k.SquaredL2.One(address(a), address(b), len(a)), e)
			}
		}
	}
}

func TestLongestIntegerVectorsDoNotOverflow(t *testing.T) {
	const size = 32768
	of := func(b byte) []byte { return slices.Repeat([]byte{b}, size) }
	require.EqualValues(t, size*255*255, Uint8.Kernels().Dot.One(address(of(255)), address(of(255)), size))
	require.EqualValues(t, size*255*255, Int8.Kernels().SquaredL2.One(address(of(127)), address(of(128)), size))
}

func TestHalvesRoundToNearestEven(t *testing.T) {
	for _, c := range []struct {
		to            func(float64) uint16
		from          func(uint16) float32
		one, infinity uint16
	}{{ToFloat16, fromFloat16, 0x3c00, 0x7c00}, {ToBFloat16, fromBFloat16, 0x3f80, 0x7f80}} {
		require.Equal(t, c.one, c.to(1))
		require.Equal(t, c.infinity, c.to(math.MaxFloat32))
		for h := range c.infinity {
			f := float64(c.from(h))
			middle := (f + float64(c.from(h+1))) / 2
			if c.to(f) != h || c.to(-f) != h|0x8000 || c.to(middle) != h+h&1 {
				t.Fatalf("%#x is not converted correctly", h)
			}
		}
	}
}

func TestFourEqualsOne(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	var v [5]unsafe.Pointer
	for i := range v {
		vector := make([]byte, 9*Block)
		for j := range vector {
			vector[j] = byte(random.Uint32())&0xbf | 0x38 // finite in every type
		}
		v[i] = address(vector)
	}
	for e := range Uint8 + 1 {
		for _, k := range []Kernel{e.Kernels().Dot, e.Kernels().SquaredL2} {
			for size := Block; size <= 9*Block; size += Block {
				r0, r1, r2, r3 := k.Four(v[4], v[0], v[1], v[2], v[3], size)
				for i, r := range []float64{r0, r1, r2, r3} {
					require.Equal(t, k.One(v[4], v[i], size), r)
				}
			}
		}
	}
}
