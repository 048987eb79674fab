package chunk

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"unsafe"
)

// padding follows the bits of a Decoder, so that reading a sample needs only one bounds check.
const padding = MaxGrowth + 16

// batchSize is the number of samples that this package decodes at a time.
const batchSize = 128

// Decoder reads the samples of a chunk in order. A copy remembers the position until the next Reset or Load.
type Decoder struct {
	read  Head   // of the samples before the position
	count uint32 // of all samples
	data  []byte
}

// Reset moves to the start of a copy of c.
func (d *Decoder) Reset(c *Chunk) { d.start(&c.Head, c.appendWords(d.data[:0])) }

func (d *Decoder) start(h *Head, data []byte) {
	d.data, d.count = append(data, make([]byte, padding)...), h.Count
	d.read = New(h.Size, h.Uncompressed).Head
	d.read.First, d.read.FirstValue = h.First, h.FirstValue
}

// Left is the number of samples after the position.
func (d *Decoder) Left() int { return int(d.count - d.read.Count) }

// Read decodes up to len(times) samples and returns their number. It is 0 at the end, and for invalid bits.
func (d *Decoder) Read(times []int64, values []float64) int {
	h, n := &d.read, min(len(times), d.Left())
	if n == 0 {
		return 0
	}
	times, values = times[:n], values[:n]
	if h.Uncompressed {
		d.readPlain(times, values)
	} else {
		if h.Count == 0 {
			h.Last, h.LastValue = h.First, h.FirstValue
			times[0], values[0] = h.First, math.Float64frombits(h.FirstValue)
			times, values = times[1:], values[1:]
		}
		if !d.decompress(times, values) {
			return 0
		}
	}
	h.Count += uint32(n)
	return n
}

func (d *Decoder) readPlain(times []int64, values []float64) {
	h := &d.read
	data := d.data[h.Bits/8:]
	for i := range times {
		sample := (*[SampleSize]byte)(data[i*SampleSize:])
		times[i] = int64(binary.LittleEndian.Uint64(sample[:]))
		values[i] = math.Float64frombits(binary.LittleEndian.Uint64(sample[8:]))
	}
	if h.Count == 0 {
		h.First, h.FirstValue = times[0], math.Float64bits(values[0])
	}
	h.Last, h.LastValue = times[len(times)-1], math.Float64bits(values[len(times)-1])
	h.Bits += uint32(len(times)) * 8 * SampleSize
}

// peek returns at least 57 bits from a position.
func peek(data unsafe.Pointer, at uint) uint64 {
	return binary.LittleEndian.Uint64((*[8]byte)(unsafe.Add(data, at/8))[:]) >> (at % 8)
}

func peek64(data unsafe.Pointer, at uint) uint64 { return peek(data, at) | peek(data, at+8)<<8 }

func (d *Decoder) decompress(times []int64, values []float64) (valid bool) {
	h, data := &d.read, unsafe.Pointer(&d.data[0])
	at, end := uint(h.Bits), 8*uint(len(d.data)-padding)
	width := uint(64 - h.Leading - h.Trailing)
	mask := lowBits(width)
	values = values[:len(times)]
	for i := range times {
		if at >= end {
			return false
		}
		next := peek(data, at)
		if next&1 == 0 {
			next >>= 1
			at++
		} else if ones := uint(bits.TrailingZeros64(^next)); ones < longestPrefix {
			n := uint(changeWidths[ones])
			used := ones + 1 + n
			h.Interval += int64(next<<(-used%64)) >> (-n % 64)
			next >>= used % 64
			at += used
		} else {
			h.Interval += int64(peek64(data, at+longestPrefix))
			at += longestPrefix + 64
			next = peek(data, at)
		}
		h.Last += h.Interval
		times[i] = h.Last

		at++
		if next&1 != 0 {
			at++
			if next&2 != 0 {
				h.Leading, width = uint8(next>>2&maxLeading), uint(next>>7&63)+1
				if uint(h.Leading)+width > 64 {
					return false
				}
				h.Trailing, mask = 64-h.Leading-uint8(width), math.MaxUint64>>(-width%64)
				at += windowBits
			}
			h.LastValue ^= peek64(data, at) & mask << (h.Trailing % 64)
			at += width
		}
		values[i] = math.Float64frombits(h.LastValue)
	}
	h.Bits = uint32(at)
	return true
}

// SkipBefore skips the samples before t.
func (d *Decoder) SkipBefore(t int64) {
	var times [batchSize]int64
	var values [batchSize]float64
	for d.Left() > 0 {
		start := d.read
		if n := d.Read(times[:], values[:]); times[n-1] >= t {
			before, _ := slices.BinarySearch(times[:n], t)
			d.read = start
			d.Read(times[:before], values[:])
			return
		}
	}
}

// consumed returns the chunk of the samples before the position. Its words belong to d.
func (d *Decoder) consumed() Chunk {
	if d.read.Count == 0 {
		return New(d.read.Size, d.read.Uncompressed)
	}
	n := d.read.WordBytes()
	c := Chunk{d.read, d.data[:n:n]}
	c.lastWord = binary.LittleEndian.Uint64(d.data[n:]) & lowBits(uint(c.Bits)-8*uint(n))
	return c
}

// Load validates the untrusted bytes of a chunk from an RDB file. Of h it uses Count and Uncompressed,
// and for a compressed chunk Bits, First and FirstValue. The result is valid until d is used again.
func (d *Decoder) Load(h Head, data []byte) (c Chunk, valid bool) {
	used := uint64(h.Bits)
	if h.Uncompressed {
		used = uint64(h.Count) * 8 * SampleSize
	}
	if len(data) > MaxSize || used > 8*uint64(len(data)) {
		return c, false
	}
	h.Size = uint32(max(len(data)+7, 8) &^ 7)
	d.start(&h, append(d.data[:0], data[:(used+7)/8]...))
	var times [batchSize]int64
	var values [batchSize]float64
	for last := int64(-1); d.Left() > 0; {
		n := d.Read(times[:], values[:])
		if n == 0 {
			return c, false
		}
		for _, t := range times[:n] {
			if t <= last {
				return c, false
			}
			last = t
		}
	}
	return d.consumed(), uint64(d.read.Bits) == used
}
