package bloom

import (
	"math"

	"clusternode/internal/datatype"
	"clusternode/object"
)

// Type is the Bloom filter.
var Type = &datatype.Type{
	Name: "MBbloom--", FlatName: "raw", TreesName: "raw",
	Trees: []*object.Shape{pagesShape},
	Formats: []datatype.Format{
		{Module: "MBbloom--", Version: 4, Read: readRedis, Write: writeRedis},
		{Module: "bloomfltr", Version: 1, Read: readValkey, Write: writeValkey},
	},
	FormatOf: func(v datatype.Value) int {
		if view(v).isValkey() {
			return 1
		}
		return 0
	},
	Rewrite: rewrite,
	Digest:  digest,
}

// digest leaves out what does not affect the behavior of a filter, and what depends on the rounding of logarithms.
func digest(d datatype.Digest, v datatype.Value) {
	f := view(v)
	b := le.AppendUint32(nil, f.options())
	if f.scales() {
		b = le.AppendUint32(b, f.expansion())
	}
	rate := f.last().errorRate
	if f.isValkey() {
		p := f.valkey()
		b, rate = append(le.AppendUint64(b, math.Float64bits(p.tightening)), p.seed[:]...), p.errorRate
	}
	d.Mix(le.AppendUint64(b, math.Float64bits(rate)))
	for first, s := range f.subs() {
		b = b[:0]
		for _, n := range [...]uint64{s.bits, s.items, s.capacity, uint64(s.hashes)} {
			b = le.AppendUint64(b, n)
		}
		d.Mix(b)
		for page := range pagesOf(s) {
			d.Mix(f.page(first + page))
		}
	}
}

// writeBitmap writes one string: a prefix and the bitmap of a sub-filter.
func (f *filter) writeBitmap(w datatype.Writer, prefix []byte, first int, s sub) (more bool) {
	if pagesOf(s) == 1 { // it may be compressed
		return w.Bytes(append(prefix, f.page(first)...))
	}
	w.Begin(len(prefix) + int(s.bytes))
	more = w.Piece(prefix)
	for page := 0; more && page < pagesOf(s); page++ {
		more = w.Piece(f.page(first + page))
	}
	return more
}

// fields reads until the first error.
type fields struct{ datatype.Fields }

// uint32 reads a number of at most 32 bits.
func (f *fields) uint32() uint32 {
	n := f.Uint()
	f.Require(n <= math.MaxUint32, "a parameter is too large")
	return uint32(n)
}

func (f *fields) count() int {
	n := f.Uint()
	f.Require(n >= 1 && n <= maxFilters, "invalid number of sub-filters")
	return int(min(n, maxFilters))
}

func (f *fields) check(err error) {
	if err != nil {
		f.Require(false, err.Error())
	}
}

// add validates a sub-filter and stores its bitmap.
func (f *fields) add(n *builder, s sub, bitmap []byte) {
	if f.check(s.check()); f.Err == nil {
		f.Err = n.add(s, bitmap)
	}
}

func writeRedis(w datatype.Writer, v datatype.Value) {
	f := view(v)
	w.Uint(f.items())
	w.Uint(uint64(f.count()))
	w.Uint(uint64(f.options()))
	w.Uint(uint64(f.expansion()))
	for first, s := range f.subs() {
		w.Uint(s.capacity)
		w.Double(s.errorRate)
		w.Uint(uint64(s.hashes))
		w.Double(s.bitsPerItem)
		w.Uint(s.bits)
		w.Uint(0)
		if !f.writeBitmap(w, nil, first, s) {
			return
		}
		w.Uint(s.items)
	}
}

func readRedis(r datatype.Reader, b datatype.Body) error {
	in := &fields{datatype.Fields{Reader: r, Name: "Bloom filter"}}
	items := in.Uint()
	n := builder{body: b, count: in.count()}
	l := newLayout(in.uint32(), in.uint32(), nil)
	if in.Require(!l.isValkey(), "unsupported options"); in.Err == nil {
		in.check(l.checkParams())
	}
	for i := 0; i < n.count && in.Err == nil; i++ {
		s := sub{capacity: in.Uint(), errorRate: in.Double(), hashes: in.uint32(), bitsPerItem: in.Double(), bits: in.Uint()}
		in.Require(in.Uint() == 0, errPowerOfTwo.Error())
		bitmap := in.Bytes()
		s.bytes = uint64(len(bitmap))
		in.add(&n, s, bitmap)
		s.items = in.Uint()
		in.check(s.check())
		l = l.with(s)
	}
	in.Require(items == l.items(), "the item counts of the sub-filters do not add up")
	return n.finish(l, in.Err)
}

// In Valkey's format, a bitmap has a head: version 1 | bytes 8 | hashes 4 | seed 32.
const (
	bitmapVersion  = 1
	bitmapHeadSize = 13 + seedSize
)

func writeValkey(w datatype.Writer, v datatype.Value) {
	f := view(v)
	p := f.valkey()
	w.Uint(uint64(f.count()))
	if f.scales() {
		w.Uint(uint64(f.expansion()))
	} else {
		w.Uint(0)
	}
	w.Double(p.errorRate)
	w.Double(p.tightening)
	if p.randomSeed {
		w.Uint(1)
	} else {
		w.Uint(0)
	}
	left := f.count()
	for first, s := range f.subs() {
		w.Uint(s.capacity)
		if left--; left == 0 { // the others are full
			w.Uint(s.items)
		}
		head := append(le.AppendUint32(le.AppendUint64([]byte{bitmapVersion}, s.bytes), s.hashes), p.seed[:]...)
		if !f.writeBitmap(w, head, first, s) {
			return
		}
	}
}

func readValkey(r datatype.Reader, b datatype.Body) error {
	in := &fields{datatype.Fields{Reader: r, Name: "Bloom filter"}}
	n := builder{body: b, count: in.count()}
	options, expansion := uint32(optionsRedis), in.uint32()
	if expansion == 0 {
		options |= optionNonScaling
	}
	p := valkeyParams{errorRate: in.Double(), tightening: in.Double(), randomSeed: in.Uint() != 0}
	var l layout
	for i := 0; i < n.count && in.Err == nil; i++ {
		s := sub{capacity: in.Uint(), errorRate: p.rateOf(i)}
		if s.items = s.capacity; i == n.count-1 {
			s.items = in.Uint()
			in.Require(s.items <= s.capacity, "more items than the capacity")
		}
		data := in.Bytes()
		if in.Require(len(data) > bitmapHeadSize && data[0] == bitmapVersion, "invalid bitmap"); in.Err != nil {
			break
		}
		seed, bitmap := [seedSize]byte(data[13:]), data[bitmapHeadSize:]
		if i == 0 {
			p.seed = seed
			l = newLayout(options, expansion, &p)
			in.check(l.checkParams())
		}
		s.bytes, s.bits, s.hashes = uint64(len(bitmap)), 8*uint64(len(bitmap)), le.Uint32(data[9:])
		in.Require(le.Uint64(data[1:]) == s.bytes && seed == p.seed, "invalid bitmap")
		in.add(&n, s, bitmap)
		l = l.with(s)
	}
	return n.finish(l, in.Err)
}
