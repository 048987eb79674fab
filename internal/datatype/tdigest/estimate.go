package tdigest

import "math"

// The estimates assume that half of a centroid's weight lies on each side of its mean, and interpolate between
// neighbors. A centroid of weight 1 is an exact observation. The digest must not be empty.

// exact is the weight on one side of a centroid that takes no part in an interpolation.
func (c centroid) exact() float64 {
	if c.weight == 1 {
		return 0.5
	}
	return 0
}

func (d *digest) quantile(q float64) float64 {
	index := float64(q * d.weight)
	left, last := d.centroids[0], d.centroids[len(d.centroids)-1]
	switch {
	case len(d.centroids) == 1:
		return left.mean
	case index < 1:
		return d.min
	case index < left.weight/2:
		return blend(d.min, left.mean, (index-1)/(left.weight/2-1))
	case index >= d.weight-1:
		return d.max
	case d.weight-index <= last.weight/2:
		return blend(last.mean, d.max, 1-(d.weight-index-1)/(last.weight/2-1))
	}
	from := left.weight / 2
	for _, right := range d.centroids[1:] {
		to := from + (left.weight+right.weight)/2
		if to > index {
			return between(left.mean, right.mean, index-from-left.exact(), to-index-right.exact())
		}
		from, left = to, right
	}
	return d.max
}

// between interpolates at given distances from two means.
func between(low, high, fromLow, toHigh float64) float64 {
	switch {
	case fromLow < 0:
		return low
	case toHigh <= 0:
		return high
	}
	x := (float64(low*toHigh) + float64(high*fromLow)) / (fromLow + toHigh)
	if !isFinite(x) {
		return blend(low, high, fromLow/(fromLow+toHigh))
	}
	return max(low, min(high, x))
}

// cdf is the fraction of the observations below x, plus half of those equal to it.
func (d *digest) cdf(x float64) float64 {
	switch {
	case x < d.min:
		return 0
	case x > d.max:
		return 1
	}
	var below, equal float64
	left, right := centroid{mean: d.min}, centroid{mean: d.max}
	for _, c := range d.centroids {
		if c.mean > x {
			right = c
			break
		}
		if c.mean == x {
			equal += c.weight
		} else {
			below += c.weight
			left = c
		}
	}
	if equal > 0 {
		return (below + equal/2) / d.weight
	}
	spread := (left.weight+right.weight)/2 - left.exact() - right.exact()
	part := spread * (x - left.mean) / (right.mean - left.mean)
	if !isFinite(part) {
		part = spread / 2
	}
	return (below - left.weight/2 + left.exact() + part) / d.weight
}

func (d *digest) rank(x float64) float64 {
	if x < d.min {
		return -1
	}
	return math.Ceil(float64(d.cdf(x)*d.weight) - 0.5)
}

func (d *digest) reverseRank(x float64) float64 {
	if x > d.max {
		return -1
	}
	return d.weight - math.Round(d.cdf(x)*d.weight)
}

func (d *digest) byRank(rank float64) float64 {
	if rank >= d.weight {
		return math.Inf(1)
	}
	return d.quantile(rank / d.weight)
}

func (d *digest) byReverseRank(rank float64) float64 {
	switch {
	case rank >= d.weight:
		return math.Inf(-1)
	case rank == 0:
		return d.max
	}
	return d.quantile((d.weight - rank - 1) / d.weight)
}

// trimmedMean is the mean of the observations between two quantiles. It is NaN for an empty digest.
func (d *digest) trimmedMean(low, high float64) float64 {
	skip := math.Floor(d.weight * low)
	count := math.Ceil(d.weight*high) - skip
	sum, left := 0.0, count
	for _, c := range d.centroids {
		if skip >= c.weight {
			skip -= c.weight
			continue
		}
		weight := c.weight - skip
		if weight >= left {
			sum += float64(c.mean * left)
			break
		}
		sum += float64(c.mean * weight)
		left -= weight
		skip = 0
	}
	return sum / count
}
