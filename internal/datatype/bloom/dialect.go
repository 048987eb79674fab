package bloom

import (
	"math"
	"math/bits"

	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/hll"
)

var (
	errFull     error = errtext.Wording("ERR non scaling filter is full")
	errTooLarge error = errtext.Wording("ERR the Bloom filter would exceed its size limit: 4096 sub-filters of 4 GiB each")
	errNoRate   error = errtext.Wording("ERR the Bloom filter cannot grow: the error rate of the next sub-filter would be 0")
)

// params describe a new filter.
type params struct {
	capacity  uint64
	errorRate float64
	expansion uint32        // 0: it does not scale
	valkey    *valkeyParams // nil: Redis' dialect
}

// maxErrorRate replaces higher error rates in Redis' dialect.
const maxErrorRate = 0.25

// layout returns the layout of an empty filter.
func (p params) layout() (layout, error) {
	options, rate := uint32(optionsRedis), p.errorRate
	if p.expansion == 0 {
		options |= optionNonScaling
	} else if p.valkey == nil {
		rate /= 2 // the rates of all sub-filters add up to the requested one
	}
	l := newLayout(options, p.expansion, p.valkey)
	s, err := l.sized(p.capacity, rate)
	if err != nil {
		return nil, err
	}
	return l.with(s), nil
}

// next returns the sub-filter to append when the last one is full.
func (l layout) next() (sub, error) {
	if !l.scales() {
		return sub{}, errFull
	}
	last := l.last()
	overflow, capacity := bits.Mul64(last.capacity, uint64(l.expansion()))
	if overflow != 0 || capacity > maxCount || l.count() == maxFilters {
		return sub{}, errTooLarge
	}
	if l.isValkey() {
		return l.sized(capacity, l.valkey().rateOf(l.count()))
	}
	return l.sized(capacity, last.errorRate/2)
}

// rateOf is the error rate of sub-filter i.
func (v valkeyParams) rateOf(i int) float64 { return v.errorRate * math.Pow(v.tightening, float64(i)) }

// ln2Squared has the digits that reproduce the dumps of Redis.
const ln2Squared = 0.480453013918201

// sized returns an empty sub-filter in the dialect of l.
func (l layout) sized(capacity uint64, rate float64) (sub, error) {
	if rate < 0x1p-1022 { // subnormal
		return sub{}, errNoRate
	}
	s, n := sub{capacity: capacity, errorRate: rate}, float64(capacity)
	var size, hashes float64
	if l.isValkey() {
		ln2 := float64(math.Ln2) // not a constant, so that its square is rounded as in Valkey
		size = math.Ceil(n * math.Log(rate) / (-8 * (ln2 * ln2)))
		hashes = math.Round(size * 8 / n * ln2)
	} else {
		s.bitsPerItem = -math.Log(rate) / ln2Squared
		size = math.Ceil(max(math.Trunc(n*s.bitsPerItem), 1)/64) * 8
		hashes = math.Ceil(math.Ln2 * s.bitsPerItem)
	}
	if size > maxBitmap {
		return sub{}, errTooLarge
	}
	s.bytes, s.bits, s.hashes = uint64(size), uint64(size)*8, uint32(max(hashes, 1))
	return s, nil
}

// probes are the two hashes of an item, from which its bits in every sub-filter follow.
type probes struct {
	a, b   uint64
	valkey bool
}

func (l layout) probesOf(item []byte) probes {
	if l.isValkey() {
		seed := l[len(l)-seedSize:]
		return probes{sipHash13(seed[:16], item), sipHash13(seed[16:], item), true}
	}
	a := hll.Murmur64A(item, 0xc6a4a7935bd1e995)
	return probes{a: a, b: hll.Murmur64A(item, a)}
}

// bit is the position of probe i in a bitmap of so many bits.
func (p probes) bit(i uint32, bits uint64) uint64 {
	const largestPrime = 1<<64 - 59
	h := p.a + uint64(i)*p.b
	if p.valkey && i == 1 {
		h = p.b
	} else if p.valkey && i > 1 {
		h %= largestPrime
	}
	return h % bits
}
