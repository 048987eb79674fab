package bitflip

import (
	"bytes"
	"iter"
)

// EveryBit yields a copy of content for each of its bits, with that bit flipped, and the offset of the changed byte.
func EveryBit(content []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for bit := range 8 * len(content) {
			if !yield(bit/8, flip(content, bit/8, bit%8)) {
				return
			}
		}
	}
}

// EveryByte is like EveryBit, but flips only one bit of each byte. It is for slower readers.
func EveryByte(content []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for offset := range content {
			if !yield(offset, flip(content, offset, offset%8)) {
				return
			}
		}
	}
}

func flip(content []byte, offset, bit int) []byte {
	damaged := bytes.Clone(content)
	damaged[offset] ^= 1 << bit
	return damaged
}
