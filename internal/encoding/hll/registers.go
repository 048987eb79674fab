package hll

import (
	"encoding/binary"
	"math/bits"
)

// The functions here work on words of eight registers, one in each byte. In the dense
// encoding, these take six bytes.
const (
	eachByte  = 0x0101010101010101
	groups    = Registers / 8
	groupSize = 6
)

// denseGroup reads group g of a dense HyperLogLog. The load starts two bytes early, which
// the header allows, so that it does not pass the end.
func denseGroup(b *[DenseSize]byte, g int) uint64 {
	w := binary.LittleEndian.Uint64(b[HeaderSize-2+g*groupSize:])
	w = w>>16&0xffffff | w>>40<<32
	w = w&0x00000fff00000fff | w<<4&0x0fff00000fff0000
	return w&0x003f003f003f003f | w<<2&0x3f003f003f003f00
}

func setDenseGroup(b *[DenseSize]byte, g int, w uint64) {
	w = w&0x003f003f003f003f | w&0x3f003f003f003f00>>2
	w = w&0x00000fff00000fff | w&0x0fff00000fff0000>>4
	w = w&0xffffff | w>>32<<24
	binary.LittleEndian.PutUint32(b[HeaderSize+g*groupSize:], uint32(w))
	binary.LittleEndian.PutUint16(b[HeaderSize+g*groupSize+4:], uint16(w>>32))
}

func group(registers *[Registers]byte, g int) uint64 {
	return binary.LittleEndian.Uint64(registers[g*8:])
}

// maxBytes is the maximum of each pair of bytes, which are below 128.
func maxBytes(a, b uint64) uint64 {
	diff := (a | 0x80*eachByte) - b
	aWins := diff & (0x80 * eachByte)
	return b + diff&(aWins-aWins>>7)
}

// mergeWords is the portable form of mergeDense.
func mergeWords(registers *[Registers]byte, b *[DenseSize]byte) {
	for g := range groups {
		binary.LittleEndian.PutUint64(registers[g*8:], maxBytes(group(registers, g), denseGroup(b, g)))
	}
}

// packWords is the portable form of packDense, which overwrites the registers of b.
func packWords(b *[DenseSize]byte, registers *[Registers]byte) {
	for g := range groups {
		setDenseGroup(b, g, group(registers, g))
	}
}

// Merge raises the registers to those of the bytes and reports whether these are sound.
func Merge(registers *[Registers]byte, b []byte) bool {
	if IsDense(b) {
		mergeDense(registers, (*[DenseSize]byte)(b))
		return true
	}
	i := 0
	for at := HeaderSize; at < len(b); {
		r := runAt(b[at:])
		if r.size == 0 || i+r.n > Registers {
			return false
		}
		for j := i; r.v > 0 && j < i+r.n; j++ {
			registers[j] = max(registers[j], r.v)
		}
		i += r.n
		at += r.size
	}
	return i == Registers
}

// RaiseAll has the result of Raise for each register that is not zero, in ascending
// order, except that the caller must mark the count as stale. It may merge b into the registers.
func RaiseAll(b []byte, registers *[Registers]byte, limit int) (out []byte, ok bool) {
	from := firstRun
	for g := 0; g < groups && !IsDense(b); g++ {
		for w := group(registers, g); w != 0 && !IsDense(b); {
			at := bits.TrailingZeros64(w) / 8
			w &^= 0xff << (at * 8)
			if b, _, ok = raiseSparse(b, &from, g*8+at, registers[g*8+at], limit); !ok {
				return b, false
			}
		}
	}
	if IsDense(b) {
		mergeDense(registers, (*[DenseSize]byte)(b))
		packDense((*[DenseSize]byte)(b), registers)
	}
	return b, true
}

// histogramOfWords is the portable form of histogramOf, which counts the registers of each value.
func histogramOfWords(registers *[Registers]byte) [64]int {
	// Each byte of a word has its own counters, so that increments of a frequent value
	// do not wait for each other.
	var t [8][64]uint32
	for g := range groups {
		if w := group(registers, g); w != 0 {
			t[0][w&63]++
			t[1][w>>8&63]++
			t[2][w>>16&63]++
			t[3][w>>24&63]++
			t[4][w>>32&63]++
			t[5][w>>40&63]++
			t[6][w>>48&63]++
			t[7][w>>56&63]++
		}
	}
	histogram := [64]int{0: Registers}
	for v := 1; v < len(histogram); v++ {
		for i := range t {
			histogram[v] += int(t[i][v])
		}
		histogram[0] -= histogram[v]
	}
	return histogram
}

// Count estimates how many elements were added; ok is false if the bytes are
// corrupt.
func Count(b []byte) (n uint64, ok bool) {
	if IsDense(b) {
		return countDense((*[DenseSize]byte)(b)), true
	}
	histogram := [64]int{0: Registers}
	covered, set := 0, 0
	for at := HeaderSize; at < len(b); {
		r := runAt(b[at:])
		if covered += r.n; r.size == 0 || covered > Registers {
			return 0, false
		}
		if r.v > 0 {
			histogram[r.v&63] += r.n
			set += r.n
		}
		at += r.size
	}
	histogram[0] -= set
	return estimate(&histogram), covered == Registers
}

// countDense is not inlined, so that counting a sparse value needs no large stack frame.
//
//go:noinline
func countDense(b *[DenseSize]byte) uint64 {
	var registers [Registers]byte
	mergeDense(&registers, b)
	return CountRegisters(&registers)
}

// CountRegisters is Count of registers that Merge has filled.
func CountRegisters(registers *[Registers]byte) uint64 {
	histogram := histogramOf(registers)
	return estimate(&histogram)
}
