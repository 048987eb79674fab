//go:build !purego

package hll

import "golang.org/x/sys/cpu"

func mergeDense(registers *[Registers]byte, b *[DenseSize]byte) {
	if cpu.X86.HasAVX2 {
		mergeAVX2(registers, b)
	} else {
		mergeWords(registers, b)
	}
}

func packDense(b *[DenseSize]byte, registers *[Registers]byte) {
	if cpu.X86.HasAVX2 {
		packAVX2(b, registers)
	} else {
		packWords(b, registers)
	}
}

// histogramOf makes one pass for each value up to the largest, which is usually below 32.
func histogramOf(registers *[Registers]byte) (histogram [64]int) {
	if !cpu.X86.HasAVX2 {
		return histogramOfWords(registers)
	}
	for v, left := 0, Registers; v < len(histogram) && left > 0; v++ {
		histogram[v] = countEqualAVX2(registers, v)
		left -= histogram[v]
	}
	return histogram
}

//go:noescape
func mergeAVX2(registers *[Registers]byte, b *[DenseSize]byte)

//go:noescape
func packAVX2(b *[DenseSize]byte, registers *[Registers]byte)

//go:noescape
func countEqualAVX2(registers *[Registers]byte, v int) int
