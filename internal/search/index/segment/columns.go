package segment

import (
	"encoding/binary"
	"math"
	"math/bits"
)

var le = binary.LittleEndian

// intColumn stores element i as its distance from base + i*step, in width bytes. Constants, and the
// offsets of values of equal size, therefore need no memory.
type intColumn struct {
	data             []byte
	width            uint
	mask, base, step uint64
}

var noData [8]byte

func (c *intColumn) at(i uint32) uint64 {
	offset := uint(i) * c.width
	return le.Uint64(c.data[offset:offset+8])&c.mask + c.base + uint64(i)*c.step
}

// add appends to a column of a buffer.
func (c *intColumn) add(v uint64) {
	c.data = le.AppendUint64(c.data, v)
	c.width, c.mask = 8, math.MaxUint64
}

func sealInts(s *storage, values []uint64, step uint64, counter *int64) (c intColumn, err error) {
	low, high := int64(math.MaxInt64), int64(math.MinInt64)
	for i, v := range values {
		distance := int64(v - uint64(i)*step)
		low, high = min(low, distance), max(high, distance)
	}
	width := uint(bits.Len64(uint64(high-low))+7) / 8
	c = intColumn{data: noData[:], width: width, mask: 1<<(8*width) - 1, base: uint64(low), step: step}
	if width == 0 {
		return c, nil
	}
	if c.data, err = allocate[byte](s, len(values)*int(width), counter); err != nil {
		return c, err
	}
	for i, v := range values {
		offset := uint(i) * width
		le.PutUint64(c.data[offset:offset+8], v-uint64(i)*step-c.base)
	}
	return c, nil
}

// blobColumn stores a byte string for each document.
type blobColumn struct {
	offsets intColumn
	data    []byte
}

func (c *blobColumn) at(i uint32) []byte { return c.data[c.offsets.at(i):c.offsets.at(i+1)] }

// add appends to a column of a buffer.
func (c *blobColumn) add(v []byte) {
	if c.offsets.data == nil {
		c.offsets.add(0)
	}
	c.data = append(c.data, v...)
	c.offsets.add(uint64(len(c.data)))
}

func (c *blobColumn) heapBytes() int64 { return heapBytes(c.data) + heapBytes(c.offsets.data) }

// Value is what a column has for one field of a document. It is empty if there is no value. NUMERIC
// has numbers, GEO has pairs of longitude and latitude, VECTOR has references, and the others one string.
type Value []byte

// AppendNumber adds a number.
func (v Value) AppendNumber(n float64) Value { return le.AppendUint64(v, math.Float64bits(n)) }

// Numbers returns the count of numbers.
func (v Value) Numbers() int { return len(v) / 8 }

// Number returns the number at a position.
func (v Value) Number(i int) float64 { return math.Float64frombits(le.Uint64(v[8*i:])) }

// AppendRef adds the reference of a vector.
func (v Value) AppendRef(ref uint32) Value { return le.AppendUint32(v, ref) }

// Refs returns the count of references.
func (v Value) Refs() int { return len(v) / 4 }

// Ref returns the reference at a position.
func (v Value) Ref(i int) uint32 { return le.Uint32(v[4*i:]) }

// StartText makes the value an empty string, to which bytes may be appended.
func (v Value) StartText() Value { return append(v[:0], 0) }

// Text returns the string.
func (v Value) Text() []byte { return v[1:] }

// FieldDigests has a hash of each field of a document.
type FieldDigests []byte

// Append adds the digest of the next field.
func (d FieldDigests) Append(digest uint64) FieldDigests { return le.AppendUint64(d, digest) }

// Of returns the digest of a field, or 0 if the schema has gained the field since.
func (d FieldDigests) Of(field int) uint64 {
	if 8*field >= len(d) {
		return 0
	}
	return le.Uint64(d[8*field:])
}
