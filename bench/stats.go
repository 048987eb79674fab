//go:build linux

package main

import (
	"math"
	"slices"
)

const (
	// confidence is the least probability that an interval contains the true ratio.
	confidence = 0.95
	// minRounds is the smallest sample for which the signed-rank test reaches that confidence.
	minRounds = 6
)

// Interval is a confidence interval of a ratio.
type Interval struct {
	Low  float64 `json:"low"`
	High float64 `json:"high"`
}

// pairedRatio estimates a/b from measurements of which a[i] and b[i] come from the same round.
//
// The result is the Hodges-Lehmann estimate of the log ratios, with the interval of the exact Wilcoxon signed-rank test.
// It assumes that the rounds are independent and the noise is symmetric, but not that it is normal. An outlier can widen
// the interval, but cannot make it exclude the other rounds.
//
// The interval is nil if there are fewer than minRounds pairs, or a measurement is missing or not positive.
func pairedRatio(a, b []float64) (float64, *Interval) {
	if len(a) == 0 || len(a) != len(b) || slices.Min(a) <= 0 || slices.Min(b) <= 0 {
		return median(a) / median(b), nil
	}
	var means []float64 // the geometric means of all pairs of ratios (Walsh averages)
	for i := range a {
		for j := range i + 1 {
			means = append(means, math.Sqrt(a[i]/b[i]*(a[j]/b[j])))
		}
	}
	slices.Sort(means)
	last := len(means) - 1
	ratio := math.Sqrt(means[last/2] * means[last-last/2])
	cut := criticalRankSum(len(a))
	if cut < 0 {
		return ratio, nil
	}
	return ratio, &Interval{Low: means[cut], High: means[last-cut]}
}

// criticalRankSum returns the two-sided critical value of the signed-rank test for n pairs, or -1 if n is too small.
func criticalRankSum(n int) int {
	// p[sum] is the probability that a random subset of the ranks has that sum.
	p := make([]float64, n*(n+1)/2+1)
	p[0] = 1
	for rank := 1; rank <= n; rank++ {
		for sum := len(p) - 1; sum >= 0; sum-- {
			p[sum] /= 2
			if sum >= rank {
				p[sum] += p[sum-rank] / 2
			}
		}
	}
	sum := 0
	for tail := p[0]; tail <= (1-confidence)/2; tail += p[sum] {
		sum++
	}
	return sum - 1
}

func median(vs []float64) float64 {
	vs = slices.Sorted(slices.Values(vs))
	if len(vs) == 0 {
		return 0
	}
	mid := len(vs) / 2
	if len(vs)%2 == 1 {
		return vs[mid]
	}
	return (vs[mid-1] + vs[mid]) / 2
}
