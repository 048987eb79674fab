package geo

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestFastTrigMatchesSlow(t *testing.T) {
	testrun.Tier2(t)
	check := func(x float64) {
		if sin(x) != sine(x, 0).hi || cos(x) != sine(x, 1).hi || math.Abs(x) <= 1 && asin(x) != slowAsin(x) {
			t.Fatalf("the results differ at %v", x)
		}
	}
	for _, x := range []float64{0, 1, 0.999, maxSmall, maxKnot, math.Pi, math.Pi / 2, 5e-324, 100} {
		for _, near := range []float64{x, math.Nextafter(x, 0), math.Nextafter(x, 200)} {
			check(near)
			check(-near)
		}
	}
	r := rand.New(rand.NewPCG(4, 4))
	for range 100_000 {
		x := r.Float64()*2 - 1
		check(x * 3.5)
		check(math.Ldexp(x, -r.IntN(30)))
		check(float64(r.IntN(3))*math.Pi/2 + math.Ldexp(x, -r.IntN(50)))
	}
	for _, x := range []float64{math.NaN(), math.Inf(1)} {
		require.True(t, math.IsNaN(sin(x)) && math.IsNaN(cos(x)) && math.IsNaN(asin(x)))
	}
}

func TestFormatMatchesStrconv(t *testing.T) {
	testrun.Tier2(t)
	values := []float64{0, 0.03125, 0.09375, 0.99995, 9.99999, 180, 0x1p-11, 0x1p52, 0x1p52 - 0.5, math.Inf(1), math.NaN()}
	r := rand.New(rand.NewPCG(5, 5))
	for range 5000 {
		values = append(values, math.Ldexp(r.Float64(), r.IntN(70)-14), float64(r.IntN(1<<25))/(1<<18), float64(r.IntN(1000))/32)
	}
	for _, v := range values {
		for _, f := range []float64{v, -v} {
			require.Equal(t, strconv.FormatFloat(f, 'f', 4, 64), string(AppendDistance(nil, f)))
			require.Equal(t, "x"+strconv.FormatFloat(f, 'f', 17, 64), string(AppendDegrees([]byte("x"), f)))
		}
	}
}
