//go:build linux

package main

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// These are the critical values of the two-sided signed-rank test at 5%.
func TestCriticalRankSum(t *testing.T) {
	for n, want := range map[int]int{1: -1, minRounds - 1: -1, minRounds: 0, 7: 2, 8: 3, 10: 8, 12: 13, 20: 52, 30: 137} {
		require.Equal(t, want, criticalRankSum(n), "%d pairs", n)
	}
}

func TestPairedRatioOfKnownValues(t *testing.T) {
	// The ratios are 2^0 to 2^6, so the exponents of their means are 0, 0.5, 1, 1, ..., 5, 5, 5.5, 6.
	ratio, interval := pairedRatio([]float64{7, 10, 12, 8, 32, 32, 64}, []float64{7, 5, 3, 1, 2, 1, 1})
	require.Equal(t, 8.0, ratio)
	require.Equal(t, &Interval{2, 32}, interval)

	ratio, interval = pairedRatio(append(slices.Repeat([]float64{2}, 11), 1000), slices.Repeat([]float64{1}, 12))
	require.Equal(t, 2.0, ratio)
	require.Equal(t, &Interval{2, 2}, interval, "one outlier among twelve rounds changes nothing")

	for _, b := range [][]float64{{1, 1, 1, 1, 1, 0}, {1, 1}} {
		ratio, interval = pairedRatio(slices.Repeat([]float64{2}, 6), b)
		require.Equal(t, 2.0, ratio)
		require.Nil(t, interval)
	}
}

func TestIntervalCoversTheTrueRatio(t *testing.T) {
	testrun.Tier2(t)
	const trials, truth = 4000, 1.1
	var rng *rand.Rand
	for _, outliers := range []float64{0, 0.1} {
		noise := func() float64 {
			if rng.Float64() < outliers {
				return 1 + 3*rng.ExpFloat64()
			}
			return math.Exp(0.02 * rng.NormFloat64())
		}
		for rounds, exact := range map[int]float64{6: 0.969, 12: 0.958} {
			rng = rand.New(rand.NewPCG(1, uint64(rounds)))
			var covered, detected float64
			for range trials {
				var a, b []float64
				for range rounds {
					speed := 1 + rng.Float64() // of the machine, which both sides share
					a = append(a, truth*speed*noise())
					b = append(b, speed*noise())
				}
				_, interval := pairedRatio(a, b)
				if interval.Low <= truth && truth <= interval.High {
					covered++
				}
				if interval.Low > 1 {
					detected++
				}
			}
			require.InDelta(t, exact, covered/trials, 0.01, "%d rounds, outliers %v", rounds, outliers)
			if outliers == 0 {
				require.Greater(t, detected/trials, 0.99)
			}
		}
	}
}

func TestVerdictNeedsAnIntervalThatExcludesOne(t *testing.T) {
	for want, row := range map[string]Row{
		"2.00":                 {Ratio: 2, Less: true},
		"1.20 (1.00–1.30)":     {Ratio: 1.2, Less: true, Interval: &Interval{1, 1.3}},
		"**1.20** (1.10–1.30)": {Ratio: 1.2, Less: true, Interval: &Interval{1.1, 1.3}},
		"*1.20* (1.10–1.30)":   {Ratio: 1.2, Interval: &Interval{1.1, 1.3}},
		"*0.80* (0.70–0.90)":   {Ratio: 0.8, Less: true, Interval: &Interval{0.7, 0.9}},
		"*< 0.01*":             {Ratio: 0.002, Less: true, Interval: &Interval{0.001, 0.003}},
		"**0.80** (0.70–0.90)": {Ratio: 0.8, Interval: &Interval{0.7, 0.9}},
	} {
		require.Equal(t, want, ratioText(row))
	}
}

func TestAWinIsAgainstEveryOtherServer(t *testing.T) {
	row := Row{Less: true, Rounds: map[string][]float64{
		"ours": {2, 2, 2, 2, 2, 2}, "steady": {4, 4, 4, 4, 4, 4}, "noisy": {8, 8, 8, 8, 8, 1}}}
	row.estimate("ours")
	require.Equal(t, 0.5, row.Ratio)
	require.Equal(t, &Interval{0.5, 2}, row.Interval)
	require.Empty(t, row.verdict())
}
