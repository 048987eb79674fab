package postings

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// Padding is the number of bytes that must be readable after a list, because values are read by
// loading 64 bits.
const Padding = 8

var le = binary.LittleEndian

func packedSize(n int, width uint) int { return int((uint(n)*width + 7) / 8) }

// pack appends values with the least width that fits all of them.
func pack(dst []byte, values []uint32) (_ []byte, width uint) {
	var all uint32
	for _, v := range values {
		all |= v
	}
	if all == 0 {
		return dst, 0
	}
	width = uint(bits.Len32(all))
	var pending uint64
	var used uint
	for _, v := range values {
		pending |= uint64(v) << (used & 63)
		if used += width; used >= 32 {
			dst = le.AppendUint32(dst, uint32(pending))
			pending >>= 32
			used -= 32
		}
	}
	for range (used + 7) / 8 {
		dst = append(dst, byte(pending))
		pending >>= 8
	}
	return dst, width
}

// load returns at least 57 bits from a bit offset.
func load(src []byte, bit uint) uint64 { return le.Uint64(src[bit/8:bit/8+8]) >> (bit % 8) }

// unpackSums fills dst with an ascending sequence. Each element exceeds the previous one by a packed
// value plus one.
func unpackSums(dst []uint32, src []byte, width uint, previous uint32) {
	width &= 31
	mask, bit := uint32(1)<<width-1, uint(0)
	// This check covers all loads below, which are the innermost loop of queries.
	start := unsafe.Pointer(unsafe.SliceData(src[:packedSize(len(dst), width)+Padding]))
	next := func(values uint) uint64 {
		word := le.Uint64((*[8]byte)(unsafe.Add(start, bit/8))[:]) >> (bit % 8)
		bit += values * width
		return word
	}
	four := func(out *[4]uint32, word uint64) uint64 {
		a := previous + (uint32(word)&mask + 1)
		word >>= width
		b := a + (uint32(word)&mask + 1)
		word >>= width
		c := b + (uint32(word)&mask + 1)
		word >>= width
		previous = c + (uint32(word)&mask + 1)
		out[0], out[1], out[2], out[3] = a, b, c, previous
		return word >> width
	}
	for ; width <= 8 && len(dst) >= 8; dst = dst[8:] {
		four((*[4]uint32)(dst[4:8]), four((*[4]uint32)(dst), next(8)))
	}
	for ; width <= 16 && len(dst) >= 4; dst = dst[4:] {
		four((*[4]uint32)(dst), next(4))
	}
	for i := range dst {
		previous += uint32(next(1))&mask + 1
		dst[i] = previous
	}
}
