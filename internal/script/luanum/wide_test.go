package luanum

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func precise(x float64) *big.Float { return new(big.Float).SetPrec(200).SetFloat64(x) }

// preciseExp sums the Taylor series at a fraction of x, and squares the result.
func preciseExp(x *big.Float) *big.Float {
	const halvings = 20
	x = precise(0).SetMantExp(x, -halvings)
	sum, term := precise(1), precise(1)
	for i := 1.0; i < 14; i++ {
		sum.Add(sum, term.Quo(term.Mul(term, x), precise(i)))
	}
	for range halvings {
		sum.Mul(sum, sum)
	}
	return sum
}

// preciseLog takes two Newton steps.
func preciseLog(x float64) *big.Float {
	log := precise(math.Log(x))
	for range 2 {
		quotient := precise(0).Quo(precise(x), preciseExp(log))
		log.Add(log, quotient.Sub(quotient, precise(1)))
	}
	return log
}

func requireRounded(t *testing.T, want *big.Float, got, limit float64, args ...any) {
	t.Helper()
	size := math.Abs(got)
	difference := precise(0).Sub(want, precise(got))
	ulps, _ := difference.Quo(difference, precise(math.Nextafter(size, math.Inf(1))-size)).Float64()
	require.LessOrEqual(t, math.Abs(ulps), limit, args)
}

func TestRoundingAgainstBigFloat(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(1, 2))
	for range 4000 {
		x := []float64{math.Ldexp(1+r.Float64(), r.IntN(2000)-1000), 0.5 + 1.5*r.Float64(), 1 + math.Ldexp(r.Float64()-0.5, -r.IntN(40)), float64(2 + r.IntN(1e6))}[r.IntN(4)]
		log, exponent := preciseLog(x), math.Ldexp(1400*r.Float64()-700, -r.IntN(2)*r.IntN(60))
		y := exponent / math.Log(x)
		requireRounded(t, log, Log(x), 0.501, "log", x)
		requireRounded(t, precise(0).Quo(log, preciseLog(10)), Log10(x), 0.501, "log10", x)
		requireRounded(t, preciseExp(precise(exponent)), Exp(exponent), 0.501, "exp", exponent)
		requireRounded(t, preciseExp(precise(0).Mul(log, precise(y))), Pow(x, y), 0.52, "pow", x, y)
	}
}

func TestExactPowers(t *testing.T) {
	for i := 1.0; i < 3000; i++ {
		require.Equal(t, i*i*i, Pow(i*i, 1.5))
		require.Equal(t, i/8, Pow(i/8, 1))
		require.Equal(t, 1.0, Pow(i/8, 0))
		require.Equal(t, 1.0, Pow(1, i/8))
	}
	for n := -300; n <= 300; n++ {
		require.Equal(t, float64(n), Log10(math.Pow10(n)))
		require.Equal(t, math.Ldexp(1, n), Pow(0.5, float64(-n)))
	}
}
