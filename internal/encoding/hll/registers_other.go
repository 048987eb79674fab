//go:build !amd64 || purego

package hll

func mergeDense(registers *[Registers]byte, b *[DenseSize]byte) { mergeWords(registers, b) }

func packDense(b *[DenseSize]byte, registers *[Registers]byte) { packWords(b, registers) }

func histogramOf(registers *[Registers]byte) [64]int { return histogramOfWords(registers) }
