package cms

import (
	"math"
	"slices"
	"unsafe"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/resp"
)

var errOverflow error = errtext.Wording("CMS: MERGE overflow")

// source is a term of a weighted sum.
type source struct {
	matrix
	weight int64
}

func mergeCost(c *core.Ctx) int64 {
	v, ok := sketch.Peek(c, 0, Type)
	if !ok {
		return 0
	}
	m := view(v)
	return int64(m.size()) * int64(len(c.Keys))
}

// parseMerge reads the arguments from numkeys on. It returns sources that have only their weights.
func parseMerge(args [][]byte) ([]source, error) {
	n, ok := resp.ParseInt(args[0])
	args = args[1:]
	weights := slices.IndexFunc(args, func(arg []byte) bool { return sketch.Is(arg, "weights") })
	switch {
	case !ok:
		return nil, errtext.Wording("CMS: invalid numkeys")
	case n < 1:
		return nil, errtext.Wording("CMS: Number of keys must be positive")
	case weights < 0 && n == int64(len(args)):
		return slices.Repeat([]source{{weight: 1}}, len(args)), nil
	case weights < 0:
		return nil, errtext.Wording("CMS: wrong number of keys")
	case n != int64(weights) || len(args) != 2*weights+1:
		return nil, errtext.Wording("CMS: wrong number of keys/weights")
	}
	sources := make([]source, n)
	for i, arg := range args[n+1:] {
		if sources[i].weight, ok = resp.ParseInt(arg); !ok {
			return nil, errtext.Wording("CMS: invalid weight value")
		}
	}
	return sources, nil
}

func merge(c *core.Ctx) {
	sources, err := parseMerge(c.Args[2:])
	if err != nil {
		sketch.Fail(c, err)
		return
	}
	b, ok := sketch.Open(c, Type, errMissing)
	if !ok {
		return
	}
	m := view(sketch.ValueOf(b))
	for i := range sources {
		v, ok := sketch.Read(c, 1+i, Type, errMissing)
		if !ok {
			return
		}
		s := &sources[i]
		s.matrix = view(v)
		if s.width() != m.width() || s.depth() != m.depth() {
			c.W.Error("CMS: width/depth is not equal")
			return
		}
	}
	if err := m.setSum(sources); err != nil {
		sketch.Fail(c, err)
		return
	}
	sketch.Done(c)
}

// setSum changes nothing if it fails. m may be among the sources.
func (m *matrix) setSum(sources []source) error {
	var total int64
	for i := range sources {
		var ok bool
		if total, ok = addProduct(total, int64(sources[i].total()), sources[i].weight); !ok {
			return errOverflow
		}
	}
	small := m.sumsAreSmall(sources)
	if total < 0 || !small && !m.sumCounters(sources, false) {
		return errOverflow
	}
	if err := m.Own(0, m.size()); err != nil {
		return err
	}
	if small {
		m.sumPairs(sources)
	} else {
		m.sumCounters(sources, true)
	}
	m.setTotal(uint64(total))
	return nil
}

// sumsAreSmall reports whether the counters come in pairs, and no partial sum can leave the range of a counter.
func (m *matrix) sumsAreSmall(sources []source) bool {
	size := m.size()
	if size%pairSize != 0 {
		return false
	}
	var bound uint64
	for i := range sources {
		s := &sources[i]
		var bits uint64
		for at := 0; at < size; {
			span := s.Span(at, size-at)
			bits |= union(pairsIn(span))
			at += len(span)
		}
		bound += uint64(uint32(bits|bits>>32)) * uint64(s.weight)
		if uint64(s.weight) > math.MaxUint32 || bound > math.MaxUint32 {
			return false
		}
	}
	return true
}

// pair is two counters, which one 64-bit operation handles together.
type pair [pairSize]byte

const pairSize = 2 * counterSize

func (p *pair) get() uint64 { return le.Uint64(p[:]) }

func pairsIn(b []byte) []pair { return unsafe.Slice((*pair)(unsafe.Pointer(&b[0])), len(b)/pairSize) }

func union(pairs []pair) (bits uint64) {
	for ; len(pairs) >= 4; pairs = pairs[4:] {
		bits |= pairs[0].get() | pairs[1].get() | pairs[2].get() | pairs[3].get()
	}
	for i := range pairs {
		bits |= pairs[i].get()
	}
	return bits
}

// sumPairs stores the sums. It requires sumsAreSmall.
func (m *matrix) sumPairs(sources []source) {
	var buffer [4 << 10]byte
	for at, size := 0, m.size(); at < size; at += len(buffer) {
		sums := buffer[:min(len(buffer), size-at)]
		clear(sums)
		for i := range sources {
			for done := 0; done < len(sums); {
				span := sources[i].Span(at+done, len(sums)-done)
				addPairs(pairsIn(sums[done:]), pairsIn(span), uint64(sources[i].weight))
				done += len(span)
			}
		}
		m.Put(at, sums)
	}
}

func addPairs(sums, terms []pair, weight uint64) {
	sums = sums[:len(terms)]
	for i := range terms {
		le.PutUint64(sums[i][:], sums[i].get()+terms[i].get()*weight)
	}
}

// sumCounters reports whether all sums fit in a counter, and optionally stores them.
func (m *matrix) sumCounters(sources []source, store bool) bool {
	var buffer [512]int64
	for at, size := 0, m.size(); at < size; {
		out := m.Span(at, min(size-at, len(buffer)*counterSize))
		sums := buffer[:len(out)/counterSize]
		clear(sums)
		for i := range sources {
			if !accumulate(sums, sources[i].Bytes(at, len(out)), sources[i].weight) {
				return false
			}
		}
		for i, sum := range sums {
			if store {
				le.PutUint32(out[i*counterSize:], uint32(sum))
			} else if uint64(sum) > math.MaxUint32 {
				return false
			}
		}
		at += len(out)
	}
	return true
}

// accumulate adds weighted counters to sums, and reports false after an overflow.
func accumulate(sums []int64, counters []byte, weight int64) bool {
	large := weight != int64(int32(weight)) // otherwise no product overflows
	for i := 0; i < len(sums) && len(counters) >= counterSize; i++ {
		n := int64(le.Uint32(counters))
		product := n * weight
		sum := sums[i] + product
		if (sum^product)&(sum^sums[i]) < 0 || large && product/weight != n {
			return false
		}
		sums[i], counters = sum, counters[counterSize:]
	}
	return true
}

// addProduct returns sum + n*weight, and reports false after an overflow.
func addProduct(sum, n, weight int64) (int64, bool) {
	product := n * weight
	result := sum + product
	return result, (weight == 0 || n >= 0 && product/weight == n) && (result < sum) == (product < 0)
}
