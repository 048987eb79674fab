package topk

import (
	"math/bits"
	"sync/atomic"
)

// The results of this file are part of the AOF and replication formats, and must not change.

// decay decrements a count c with the probability base^c.
type decay struct {
	base   float64
	powers []float64 // the first results of power
}

// decays caches the powers for the first few bases that are used.
var decays [16]atomic.Pointer[decay]

func decayOf(base float64) decay {
	for i := range decays {
		d := decays[i].Load()
		if d == nil {
			d = &decay{base, make([]float64, 512)}
			for n := range d.powers {
				d.powers[n] = power(base, uint32(n))
			}
			decays[i].Store(d)
		}
		if d.base == base {
			return *d
		}
	}
	return decay{base: base}
}

// apply returns a bucket after the occurrences of another item, which takes it over if its count reaches 0.
func (d *decay) apply(b, other bucket, random *generator) bucket {
	var chance float64
	if b.count < uint32(len(d.powers)) {
		chance = d.powers[b.count]
	} else {
		chance = power(d.base, b.count)
	}
	for ; other.count > 0 && chance > 0; other.count-- {
		if other.count > manyTrials {
			if other.count -= failures(chance, other.count, random.next()); other.count == 0 {
				break
			}
		} else if random.next() >= chance {
			continue
		}
		if b.count--; b.count == 0 {
			return other
		}
		chance /= d.base
	}
	return b
}

// manyTrials is the increment above which failures is faster than one random number for each occurrence.
const manyTrials = 16

// failures turns a uniform random number into the number of failed trials before the first success, up to most.
func failures(chance float64, most uint32, uniform float64) (n uint32) {
	var allFail [32]float64 // the probability for 2^i trials
	size := bits.Len32(most)
	for i, p := 0, 1-chance; i < size && p > uniform; i, p = i+1, p*p {
		allFail[i] = p
	}
	for i, p := size-1, 1.0; i >= 0; i-- {
		if p*allFail[i] > uniform {
			p *= allFail[i]
			n |= 1 << i
		}
	}
	return min(n, most)
}

// power returns 0 for most results that are too small to matter. Unlike math.Pow, it is the same on all processors.
func power(base float64, exponent uint32) float64 {
	result := 1.0
	for ; exponent > 0; exponent >>= 1 {
		if base < 0x1p-53 {
			return 0
		}
		result *= [2]float64{1, base}[exponent&1] // a branch would be mispredicted
		base *= base
	}
	return result
}

// generator is SplitMix64.
type generator uint64

// next returns a number in [0, 1).
func (g *generator) next() float64 {
	*g += 0x9e3779b97f4a7c15
	z := uint64(*g)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return float64(int64((z^z>>31)>>11)) * 0x1p-53
}
