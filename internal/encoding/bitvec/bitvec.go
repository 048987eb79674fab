package bitvec

import (
	"crypto/subtle"
	"encoding/binary"
	"math/bits"
)

// And sets dst to a & b. The sources are at least as long as dst.
func And(dst, a, b []byte) {
	n := combineBlocks(opAnd, dst, a, b)
	andWords(dst[n:], a[n:], b[n:])
}

// Or sets dst to a | b. The sources are at least as long as dst.
func Or(dst, a, b []byte) {
	n := combineBlocks(opOr, dst, a, b)
	orWords(dst[n:], a[n:], b[n:])
}

// AndNot sets dst to a &^ b. The sources are at least as long as dst.
func AndNot(dst, a, b []byte) {
	n := combineBlocks(opAndNot, dst, a, b)
	andNotWords(dst[n:], a[n:], b[n:])
}

// Xor sets dst to a ^ b. The sources are at least as long as dst.
func Xor(dst, a, b []byte) { subtle.XORBytes(dst, a[:len(dst)], b[:len(dst)]) }

// Not sets dst to ^a. The source is at least as long as dst.
func Not(dst, a []byte) {
	n := combineBlocks(opNot, dst, a, a)
	notWords(dst[n:], a[n:])
}

// Count returns the number of set bits in p.
func Count(p []byte) int64 {
	ones, n := countBlocks(p)
	return ones + countWords(p[n:])
}

// operation selects what combineBlocks computes.
type operation int

const (
	opAnd operation = iota
	opOr
	opAndNot
	opNot
)

func word(p []byte, i int) uint64 { return binary.NativeEndian.Uint64(p[i : i+8 : i+8]) }

func setWord(p []byte, i int, w uint64) { binary.NativeEndian.PutUint64(p[i:i+8:i+8], w) }

func andWords(dst, a, b []byte) {
	i := 0
	for ; i+8 <= len(dst); i += 8 {
		setWord(dst, i, word(a, i)&word(b, i))
	}
	for ; i < len(dst); i++ {
		dst[i] = a[i] & b[i]
	}
}

func orWords(dst, a, b []byte) {
	i := 0
	for ; i+8 <= len(dst); i += 8 {
		setWord(dst, i, word(a, i)|word(b, i))
	}
	for ; i < len(dst); i++ {
		dst[i] = a[i] | b[i]
	}
}

func andNotWords(dst, a, b []byte) {
	i := 0
	for ; i+8 <= len(dst); i += 8 {
		setWord(dst, i, word(a, i)&^word(b, i))
	}
	for ; i < len(dst); i++ {
		dst[i] = a[i] &^ b[i]
	}
}

func notWords(dst, a []byte) {
	i := 0
	for ; i+8 <= len(dst); i += 8 {
		setWord(dst, i, ^word(a, i))
	}
	for ; i < len(dst); i++ {
		dst[i] = ^a[i]
	}
}

func countWords(p []byte) (n int64) {
	for ; len(p) >= 32; p = p[32:] {
		n += int64(bits.OnesCount64(word(p, 0)) + bits.OnesCount64(word(p, 8)) +
			bits.OnesCount64(word(p, 16)) + bits.OnesCount64(word(p, 24)))
	}
	for ; len(p) >= 8; p = p[8:] {
		n += int64(bits.OnesCount64(word(p, 0)))
	}
	for _, b := range p {
		n += int64(bits.OnesCount8(b))
	}
	return n
}
